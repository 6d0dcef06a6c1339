// A health check that passes while a node can serve a CRL, even if it cannot issue.

import type { RequestListener } from 'node:http';
import { caUrl } from '../../../core/features/ca/paths.ts';
import type { WebResponse } from '../../../core/lib/web.ts';
import type { Config } from '../../config/config.ts';
import { renderPage, withHealth } from '../../http/health.ts';
import { send } from '../../http/server.ts';
import type { Engine } from '../../node/engine.ts';

/** A query, so that a node without this check reports its readiness. */
export const CRL_HEALTH = '/readyz?for=crl';

const SERVING = { status: 200, type: 'text/plain', body: 'serving CRLs\n' };

/** Like `withHealth`, with this check added. */
export function withCrlHealth(
  { ca }: Config,
  engine: Engine,
  next: RequestListener,
): RequestListener {
  const rest = withHealth(engine, next);
  // Not async: the server catches only the exceptions that a listener throws synchronously.
  return (message, reply) => {
    if (message.url !== CRL_HEALTH || engine.unreadyReason === undefined)
      return rest(message, reply);
    const open = new Set<() => void>();
    reply.once('close', () => {
      for (const abandon of open) abandon();
    });
    const statuses: (number | undefined)[] = [];
    const collect = (response: WebResponse | undefined): void => {
      if (statuses.push(response?.status) < ca.length) return;
      if (statuses.includes(200))
        send(
          message,
          reply,
          renderPage(message.method, () => SERVING),
        );
      else rest(message, reply);
    };
    for (const { id } of ca) {
      const request = { method: 'GET', target: caUrl('', 'crl-of', id), contentType: '', body: '' };
      open.add(engine.answer(request, collect));
    }
  };
}
