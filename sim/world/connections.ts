// The connections of clients and operators to one simulated process.
// Invariant: each one ends once: with a response, a hang-up, or a reset when the process dies.

import type { Via, WebRequest, WebResponse } from '../../core/lib/web.ts';
import type { Answered, Host } from '../../core/runtime/host/host.ts';
import { stream } from '../lib/prng.ts';
import type { Endpoint } from '../plan/plan.ts';
import type { Environment } from './environment.ts';
import type { Command, SimApp } from './types.ts';

const ENTROPY = stream('node.entropy');
/** How many starts of one node get distinct entropy. */
const MAX_BOOTS = 65_536;

export class Connections {
  readonly #env: Environment;
  readonly #index: number;
  readonly #entity: number;
  readonly #host: Host<SimApp, Command>;
  /** By request number. A forwarded request has no `call`. */
  readonly #open = new Map<number, { readonly web: WebRequest; readonly call?: number }>();

  constructor(env: Environment, index: number, boot: number, host: Host<SimApp, Command>) {
    this.#env = env;
    this.#index = index;
    this.#entity = index * MAX_BOOTS + boot;
    this.#host = host;
  }

  /** Sends the response to a call, or resets its connection if there is none. */
  responder(client: Endpoint, call: number): Answered<WebResponse> {
    return (response) => {
      const reset = { kind: 'reset', call, refused: false } as const;
      const content = response ? ({ kind: 'response', call, response } as const) : reset;
      this.#env.network.send(this.#index, client, content);
    };
  }

  refuse(client: Endpoint, call: number): void {
    this.#env.network.send(this.#index, client, { kind: 'reset', call, refused: true });
  }

  /** Accepts a request from a client's `call`, or `via` a peer. */
  accept(
    web: WebRequest,
    answered: Answered<WebResponse>,
    source: { call: number } | { via: Via },
  ): void {
    const request = this.#host.open((response) => {
      this.#open.delete(request);
      answered(response);
    });
    this.#open.set(request, { web, ...source });
    const entropy = this.#env.draws.bytes(32, ENTROPY, this.#entity, request);
    this.#host.submit({ kind: 'request', request, web, entropy, ...('via' in source && source) });
  }

  /** An unanswered request, as the object that its client created. */
  requestOf(request: number): WebRequest | undefined {
    return this.#open.get(request)?.web;
  }

  /** The network may have duplicated the call, so it can have several requests. */
  hangUp(call: number): void {
    for (const [request, open] of this.#open) {
      if (open.call !== call) continue;
      this.#open.delete(request);
      this.#host.abandon(request);
    }
  }
}
