// Counts what clients achieved and what became of messages, from the observations of a run.

import { bodyOf } from '../check/response-body.ts';
import type { WorkloadName } from '../plan/plan.ts';
import type { Observation, Reply } from '../world/observation.ts';
import { countText, numberText } from './layout.ts';

/** An ACME client's note at the end of a flow, such as `renew 3: done, …`. */
const FLOW_END = /^[a-z-]+ \d+: (done|refused|lost),/;
/** A key-value client's note about a successful request. */
const KV_SUCCESS = /^kv-(put|get|delete|lease) /;

export class Tally {
  readonly #counts = new Map<string, number>();
  /** The orders that a client has seen as valid. */
  readonly #issued = new Set<string>();

  observe(seen: Observation): void {
    switch (seen.kind) {
      case 'sent':
        this.#count('sent');
        if (seen.message.content.kind === 'command') this.#count('command');
        return;
      case 'dropped':
        this.#count(`dropped ${seen.why}`);
        return;
      case 'reply':
        this.#reply(seen.reply);
        return;
      case 'note': {
        const outcome = (FLOW_END.exec(seen.text) ?? KV_SUCCESS.exec(seen.text))?.[1];
        if (outcome !== undefined) this.#count(outcome);
      }
    }
  }

  /** What the clients achieved, as a list of phrases. */
  clients(workload: WorkloadName): readonly string[] {
    return workload === 'kv' ? this.#kvClients() : this.#acmeClients();
  }

  messages(): readonly string[] {
    return [
      countText(this.#of('sent'), 'message'),
      ...this.#unlessZero('dropped lost', 'lost'),
      ...this.#unlessZero('dropped damaged', 'corrupted'),
      ...this.#unlessZero('dropped cut', 'cut off'),
    ];
  }

  #acmeClients(): readonly string[] {
    return [
      `${countText(this.#issued.size, 'certificate')} issued`,
      ...this.#unlessZero('revoked', 'revoked'),
      `${countText(this.#of('done'), 'operation')} done`,
      ...this.#unlessZero('refused', 'rejected'),
      ...this.#unlessZero('lost', 'abandoned'),
    ];
  }

  #kvClients(): readonly string[] {
    const operations = ['put', 'get', 'delete', 'lease'];
    const done = operations.reduce((sum, name) => sum + this.#of(name), 0);
    const [first, ...rest] = operations.map((name) => {
      return countText(this.#of(name), name === 'lease' ? 'lease poll' : name);
    });
    const requests = countText(this.#of('command'), 'request');
    return [`${numberText(done)} of ${requests} succeeded: ${first}`, ...rest];
  }

  #reply(reply: Reply): void {
    if (reply.kind !== 'response') return;
    const { response } = reply;
    if (response.route === 'revoke-cert' && response.status === 200) this.#count('revoked');
    const { status, finalize } = bodyOf(response);
    if (status === 'valid' && typeof finalize === 'string') this.#issued.add(finalize);
  }

  #unlessZero(name: string, text: string): readonly string[] {
    return this.#of(name) === 0 ? [] : [`${numberText(this.#of(name))} ${text}`];
  }

  #of(name: string): number {
    return this.#counts.get(name) ?? 0;
  }

  #count(name: string): void {
    this.#counts.set(name, this.#of(name) + 1);
  }
}
