// The client connections of one simulated process: requests that came in and wait for their answer.
// Invariant: a request is answered once, hung up once, or broken by the end of the process.

import type { WebResponse } from '../../core/contract/effect.ts';
import type { Command, Input, Via, WebRequest } from '../../core/contract/input.ts';
import { stream } from '../lib/prng.ts';
import type { Endpoint } from '../plan/plan.ts';
import type { Environment } from './environment.ts';
import type { Content } from './message.ts';

const ENTROPY = stream('node.entropy');
/** Starts of one node whose entropy is kept apart. */
const MAX_BOOTS = 65_536;

export type Answer = (response: WebResponse) => void;

interface Open {
  readonly client: Endpoint;
  readonly call: number;
  readonly web?: WebRequest;
}

export class Connections {
  readonly #env: Environment;
  readonly #index: number;
  readonly #entity: number;
  readonly #open = new Map<number, Open>();
  /** Commands of this process itself, and requests that other nodes have handed on. */
  readonly #own = new Map<number, { readonly answered: Answer; readonly web?: WebRequest }>();
  #requests = 0;

  constructor(env: Environment, index: number, boot: number) {
    this.#env = env;
    this.#index = index;
    this.#entity = index * MAX_BOOTS + boot;
  }

  /** A request as the core gets it. */
  accept(client: Endpoint, { call, web }: Extract<Content, { kind: 'request' }>): Input {
    const request = ++this.#requests;
    this.#open.set(request, { client, call, web });
    return { kind: 'request', request, web, entropy: this.#entropy(request) };
  }

  /** A request that another node hands on, as the core gets it. */
  take(web: WebRequest, via: Via, answered: Answer): Input {
    const request = ++this.#requests;
    this.#own.set(request, { answered, web });
    return { kind: 'request', request, web, entropy: this.#entropy(request), via };
  }

  /** A request that has no answer yet, as its client made it. */
  requestOf(request: number): WebRequest | undefined {
    return (this.#open.get(request) ?? this.#own.get(request))?.web;
  }

  #entropy(request: number): Uint8Array {
    return this.#env.draws.bytes(32, ENTROPY, this.#entity, request);
  }

  /** What an operator wants, as the core gets it. */
  obey(client: Endpoint, { call, command }: Extract<Content, { kind: 'command' }>): Input {
    const request = ++this.#requests;
    this.#open.set(request, { client, call });
    return { kind: 'command', request, command };
  }

  /** What this process itself wants of its core. */
  administer(command: Command, answered: Answer): Input {
    const request = ++this.#requests;
    this.#own.set(request, { answered });
    return { kind: 'command', request, command };
  }

  /** An operator who waits for something that is more than a command; what answers him. */
  keep(client: Endpoint, { call }: Extract<Content, { kind: 'rotate' }>): Answer {
    const request = ++this.#requests;
    this.#open.set(request, { client, call });
    return (response) => this.respond(request, response);
  }

  /** The client has closed; what the core has to hear of it. */
  hangUp(call: number): readonly Input[] {
    const requests = [...this.#open].filter(([, open]) => open.call === call);
    return requests.map(([request]) => {
      this.#open.delete(request);
      return { kind: 'abandon', request };
    });
  }

  respond(request: number, response: WebResponse): void {
    const own = this.#own.get(request);
    if (own !== undefined) {
      this.#own.delete(request);
      own.answered(response);
      return;
    }
    const open = this.#open.get(request);
    if (open === undefined) return;
    this.#open.delete(request);
    const { client, call } = open;
    this.#env.network.send(this.#index, client, { kind: 'response', call, response });
  }

  /** The process has died: all its connections break. */
  end(): void {
    for (const { client, call } of this.#open.values()) {
      this.#env.network.send(this.#index, client, { kind: 'reset', call, refused: false });
    }
    this.#open.clear();
    this.#own.clear();
  }
}
