// A replaced disk can undo a challenge that was started, or an email reply that was accepted. The
// client would then poll in vain for minutes, so it responds again, as its user would.

import { idOf } from './exchange-metadata.ts';
import type { FlowContext } from './flow.ts';

/** Whether the pending authorization has lost a write since the last call. If so, replies again. */
export function repeatsLostResponse({ world, internet, flow: { memory } }: FlowContext): boolean {
  const id = idOf(memory.authorizations![memory.at ?? 0]);
  const lost = world.ledger
    .writesOf({ kind: 'authorization', id })
    .findLast(({ isLost }) => isLost);
  if (!world.excused('lost-disk', lost !== undefined && lost !== memory.lostWrite)) return false;
  memory.lostWrite = lost;
  internet.post.reply(id);
  return true;
}
