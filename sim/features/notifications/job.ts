// The notification job, run with made-up readings. As in the server, a failure is left to the next run.

import type { Reading } from '../../../core/features/notifications/due.ts';
import type { ValueOf } from '../../../core/modules.ts';
import { bodyOf } from '../../check/response-body.ts';
import type { Operator } from '../operator.ts';

const CHANNEL = 'webhook';
/** Values on both sides of each threshold. */
const OUTAGES: readonly Reading[] = [null, { lastedMs: 299_999 }, { lastedMs: 300_000 }];

export function notify(operator: Operator, node: number, pick: number): void {
  const { world } = operator;
  const atMs = world.nodes[node]!.now().wallMs;
  const grown = { atMs, staleBeforeMs: atMs - 60_000 };
  const growing: readonly Reading[] = [grown, { lastedMs: 0 }, { lastedMs: 0 }, null];
  const readings: { readonly [id: string]: Reading } = {
    log: OUTAGES[pick % OUTAGES.length] ?? null,
    disk: growing[pick % growing.length] ?? null,
    fault: pick % 5 < 2 ? {} : null,
  };
  const note = (what: 'told' | 'over', names: readonly string[]): void => {
    if (names.length === 0) return;
    world.note(`notifications ${what}: ${names.join(', ')}`, { node });
    const ids = names.map((id) => `${CHANNEL}/${id}`);
    operator.command(node, {
      kind: 'note-notices',
      ids,
      what,
      atMs: world.nodes[node]!.now().wallMs,
    });
  };
  operator.command(node, { kind: 'due-notices', way: CHANNEL, readings, unsaved: {} }, (reply) => {
    if (reply?.kind !== 'response' || reply.response.status !== 200) return;
    const { due, over } = bodyOf(reply.response) as ValueOf<'due-notices'>;
    const sent = due.map(({ id }) => id);
    note('told', sent);
    note('over', over);
  });
}
