// lego as an operator uses it: one directory, one server.
// Invariant: it trusts only the certificate it is told to and touches only its own directory.

import { join } from 'node:path';
import type { AkamuProcess } from '../../rig/akamu-process.ts';
import type { Issued } from '../checks/openssl.ts';
import type { Fixture } from '../fixture/fixture.ts';
import { fail, succeed } from '../program.ts';

/** Global options that select the challenge type. */
export type Proof = 'http-01' | 'tls-alpn-01' | 'dns-01';

export class Lego {
  readonly #fixture: Fixture;
  readonly #akamu: AkamuProcess;
  readonly #home: string;

  /** `name` tells installations on one fixture apart. */
  constructor(fixture: Fixture, akamu: AkamuProcess, name = 'lego') {
    this.#fixture = fixture;
    this.#akamu = akamu;
    this.#home = fixture.path(name);
  }

  /** Runs a lego command (its own options last) that must succeed, and returns its output. */
  run(
    names: readonly string[],
    proof: Proof,
    globals: readonly string[],
    ...command: readonly string[]
  ): Promise<string> {
    return succeed('lego', this.#arguments(names, proof, globals, command), this.#environment());
  }

  /** Runs a lego command that has to fail for the given reason. */
  refuses(
    why: RegExp,
    names: readonly string[],
    proof: Proof,
    globals: readonly string[],
    ...command: readonly string[]
  ): Promise<void> {
    return fail(why, 'lego', this.#arguments(names, proof, globals, command), this.#environment());
  }

  /** The current certificate, which lego names after its first name. */
  issued(firstName: string): Issued {
    const file = `${firstName.replace('*', '_').replaceAll(':', '-')}.crt`;
    return { chainFile: join(this.#home, 'certificates', file), akamu: this.#akamu };
  }

  #arguments(
    names: readonly string[],
    proof: Proof,
    globals: readonly string[],
    command: readonly string[],
  ): string[] {
    return [
      ...['--server', this.#akamu.directoryUrl, '--path', this.#home, '--accept-tos'],
      ...['--email', 'operator@example.test', ...this.#proof(proof), ...globals],
      ...names.flatMap((name) => ['--domains', name]),
      ...command,
    ];
  }

  #proof(proof: Proof): string[] {
    switch (proof) {
      case 'http-01':
        return ['--http', '--http.port', `:${this.#fixture.httpPort}`];
      case 'tls-alpn-01':
        return ['--tls', '--tls.port', `:${this.#fixture.tlsAlpnPort}`];
      case 'dns-01': {
        const resolvers = ['--dns.resolvers', this.#fixture.dnsApi.dnsAddress, '--dns.disable-cp'];
        return ['--dns', 'httpreq', ...resolvers];
      }
    }
  }

  #environment(): Record<string, string> {
    return {
      HOME: this.#home,
      LEGO_CA_CERTIFICATES: this.#akamu.trustFile,
      HTTPREQ_ENDPOINT: this.#fixture.dnsApi.url,
      HTTPREQ_POLLING_INTERVAL: '1',
      HTTPREQ_PROPAGATION_TIMEOUT: '60',
    };
  }
}
