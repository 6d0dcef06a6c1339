// The HTTP edge of the core: turns requests into WebRequests, and abandons those whose client has
// disconnected.

import type { IncomingMessage, RequestListener } from 'node:http';
import { limitsAddresses } from '../../../../core/features/acme/orders/rules.ts';
import type { Policy } from '../../../../core/features/acme/policy.ts';
import type { BodyError, WebRequest } from '../../../../core/lib/web.ts';
import { isDisconnected } from '../../../api/caller.ts';
import type { Config } from '../../../config/config.ts';
import { clientAddress, describeSender, rateLimitKey } from '../../../http/client-address.ts';
import { HTTP_LIMITS, type Observer, readBody, STOPPED, send } from '../../../http/server.ts';
import type { RequestHandler } from '../../../node/engine.ts';
import { negotiateChainFormat } from '../../issuance-log/chain-format.ts';
import { nearMiss } from '../welcome/near-miss.ts';

export interface EdgeOptions {
  readonly maxBodyBytes: number;
  readonly client?: (message: IncomingMessage) => RequestOrigin;
}

type RequestOrigin = Pick<WebRequest, 'client' | 'sender'>;

/** A request listener in front of the core. */
export function edge(
  options: EdgeOptions,
  answerer: RequestHandler,
  observe: Observer,
): RequestListener {
  return (message, reply) => {
    const startedMs = performance.now();
    readBody(message, options.maxBodyBytes, (body) => {
      if (reply.destroyed || isDisconnected(message)) return;
      const web = toWebRequest(message, body, options.client?.(message));
      let isOpen = true;
      const abandon = answerer(web, (answer = STOPPED) => {
        isOpen = false;
        const request = { message, target: web.target, body };
        observe(request, answer, (performance.now() - startedMs) / 1000);
        const page = answer.status === 404 && answer.route === 'none' && nearMiss(message);
        send(message, reply, page || negotiateChainFormat(message.headers.accept, answer));
      });
      if (isOpen) reply.once('close', abandon);
    });
  };
}

/** Tells the core who sent a request, as far as the configuration calls for it. */
export function describeClient(
  message: IncomingMessage,
  config: Config,
  policy: Pick<Policy, 'rules'>,
): RequestOrigin {
  const address = limitsAddresses(policy) && clientAddress(message, config.server.trustedProxies);
  const sender = describeSender(message, config);
  return { ...(address && { client: rateLimitKey(address) }), ...(sender && { sender }) };
}

function toWebRequest(
  message: IncomingMessage,
  body: string | BodyError,
  client: RequestOrigin | undefined,
): WebRequest {
  const target = message.url ?? '/';
  const contentType = message.headers['content-type'] ?? '';
  return {
    method: message.method ?? 'GET',
    target: target.length > HTTP_LIMITS.targetLength ? '/' : target,
    contentType: contentType.split(';', 1)[0]!.trim().toLowerCase(),
    body,
    ...client,
  };
}
