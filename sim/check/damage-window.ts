// The time in which damage to a disk can make digests differ: until its rows are whole on all disks,
// the scrubs have corrected the stored digests, and the messages from that time have been handled.

import { SECOND } from '../lib/clock.ts';
import type { Message } from '../world/message.ts';
import type { Observation } from '../world/observation.ts';
import type { NodeView, WorldView } from '../world/world.ts';

/** A running node sends a delta that it has built, or merges one that has arrived, within this. */
const HANDLING_US = 60 * SECOND;

export class DamageWindow {
  #endUs = -Infinity;
  /** The messages that were sent during the damage. A duplicate can arrive at any later time. */
  readonly #stale = new WeakSet<Message>();
  /** The damaged keys that may be unrepaired. Only a disk replacement can add to them. */
  #suspects: string[] = [];

  isOpenAt(atUs: number): boolean {
    return atUs <= this.#endUs;
  }

  observe(seen: Observation, { ledger, nodes }: WorldView): void {
    if (ledger.damagedKeys.size === 0) return;
    if (seen.kind === 'disk') this.#suspects = [...ledger.damagedKeys];
    while (this.#suspects.length > 0 && !ledger.isUnrepaired(this.#suspects.at(-1)!))
      this.#suspects.pop();
    const { atUs } = seen;
    if (seen.kind === 'delivered' && this.#stale.has(seen.message))
      this.#endUs = Math.max(this.#endUs, atUs + HANDLING_US);
    const isDamaged =
      this.#suspects.length > 0 ||
      (this.isOpenAt(atUs) && nodes.some((node) => lags(node, ledger.mayBeDamaged(node.index))));
    this.#endUs = isDamaged ? Infinity : Math.min(this.#endUs, atUs + HANDLING_US);
    if (isDamaged && seen.kind === 'sent') this.#stale.add(seen.message);
  }
}

/** Whether a node may still hold a message from the time of the damage, or a wrong digest. */
function lags({ isPaused, isStalled, isUp, node }: NodeView, wasDamaged: boolean): boolean {
  if (isPaused || isStalled) return true;
  return wasDamaged && (!isUp || Boolean(node?.context.replica.scrub));
}
