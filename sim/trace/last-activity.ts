// Remembers the latest activity of each node and client, so that a liveness violation can point at
// the place where one got stuck. Messages in transit do not count as activity.

import type { Stuck } from '../check/checker.ts';
import type { Observation } from '../world/observation.ts';

/** The subject of a reason such as "client 0 is still at …" or "n2 is down", but not of a pair. */
const SUBJECT = /^(?:client (\d+)|n(\d+))\b(?! and n\d)/;

export class LastActivity {
  readonly #nodes: Omit<Stuck, 'who'>[] = [];
  readonly #clients: Omit<Stuck, 'who'>[] = [];

  /** `event` is the observation's number, as in `--trace`. */
  observe(seen: Observation, event: number): void {
    switch (seen.kind) {
      case 'call':
      case 'reply':
      case 'note':
        if (seen.client >= 0) this.#clients[seen.client] = { event, atUs: seen.atUs };
        return;
      case 'start':
      case 'step':
      case 'crash':
      case 'stop':
        this.#nodes[seen.node] = { event, atUs: seen.atUs };
        return;
      default:
    }
  }

  /** The client or node that a reason for not settling is about, if it names one that has acted. */
  stuckIn(reason: string): Stuck | undefined {
    const [who, client, node] = SUBJECT.exec(reason) ?? [];
    if (who === undefined) return undefined;
    const last = client === undefined ? this.#nodes[Number(node)] : this.#clients[Number(client)];
    return last && { ...last, who };
  }
}
