// Polls a peer that cannot call this node for its sync requests, and returns the responses. The
// peer's side and the diagram are in reverse-sync.ts.
// Invariant: only a peer that has invited it is polled, with one poll at a time. Any failure ends
// the polling until the next invitation.

import { assert } from '../../lib/assert.ts';
import { isJsonObject, type Json, type JsonObject } from '../../lib/json.ts';
import type { Ended } from '../exchanges.ts';
import type { SyncCall, SyncRequest } from './peer-calls.ts';
import type { HostPorts } from './ports.ts';

type Serve = (request: SyncRequest, ended: Ended<{ readonly answer: Json }>) => void;

export class ReversePoller {
  readonly #ports: Pick<HostPorts, 'call'>;
  readonly #serve: Serve;
  readonly #polled = new Set<string>();
  #isStopped = false;

  constructor(ports: Pick<HostPorts, 'call'>, serve: Serve) {
    this.#ports = ports;
    this.#serve = serve;
  }

  /** Starts polling if the response to our sync request has an invitation. */
  accept(call: SyncCall, page: unknown): void {
    if (!invites(page) || this.#polled.has(call.peer)) return;
    this.#polled.add(call.peer);
    this.#poll(call, null, null);
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** A poll travels as a sync request. Its `push` is our response to the peer's sync `id`. */
  #poll(call: SyncCall, id: Json, response: Json | null): void {
    if (this.#isStopped) return;
    const { peer } = call;
    assert(this.#polled.has(peer), 'a peer must have invited a poll');
    this.#ports.call(
      { ...call, ask: { reverse: id }, push: response, isBrief: true },
      (outcome) => {
        const page = 'answer' in outcome ? outcome.answer : undefined;
        if (!invites(page)) {
          this.#polled.delete(peer);
          return;
        }
        const { id = null, ask, push = null } = page;
        if (ask === undefined) this.#poll(call, null, null);
        else
          this.#serve(
            { kind: 'sync-request', from: peer, ask, push, isReversed: true },
            (served) => {
              if (typeof served === 'string') this.#polled.delete(peer);
              else this.#poll(call, id, served.answer);
            },
          );
      },
    );
  }
}

function invites(page: unknown): page is JsonObject {
  return isJsonObject(page) && page['reverse'] === true;
}
