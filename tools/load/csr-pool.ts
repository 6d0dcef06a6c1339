// Certificate requests that are prepared ahead, so that a benchmark does not measure key generation.
// Invariant: no name is used twice, so no server can reuse an authorization.

import type { CertificateRequest } from '../rig/acme-client.ts';
import { makeCsr } from '../rig/csr.ts';

export interface NamedRequest extends CertificateRequest {
  readonly name: string;
}

export class CsrPool {
  readonly #ready: NamedRequest[] = [];
  readonly #prefix: string;
  #createdCount = 0;

  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  /** Tops the pool up to `count`. Each entry costs a key pair and a signature. */
  fill(count: number): void {
    while (this.#ready.length < count) this.#ready.push(requestFor(this.#nextName()));
  }

  take(): NamedRequest {
    return this.#ready.pop() ?? requestFor(this.#nextName());
  }

  #nextName(): string {
    return `${this.#prefix}${++this.#createdCount}.bench.test`;
  }
}

export function requestFor(name: string): NamedRequest {
  const order = { identifiers: [{ type: 'dns', value: name }] };
  return { name, order, csr: Buffer.from(makeCsr(name)).toString('base64url') };
}
