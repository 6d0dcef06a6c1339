// A company's PKI, run with the openssl command: it certifies CAs, and verifies chains as a client.
// Invariant: it shares no code with the product, so its verdicts are independent.

import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export interface CertifyOptions {
  /** The name of the issuer. Default: self-signed. */
  readonly by?: string;
  /** Default: 1,000, less one for each CA above. With equal days, a parent may end a second earlier. */
  readonly days?: number;
  /** Lines of an OpenSSL extension section. They override the defaults of the same name. */
  readonly extensions?: readonly string[];
  /** A CSR file to certify. Default: a new key, saved as NAME.key. */
  readonly csr?: string;
  readonly serial?: string;
}

const CA_EXTENSIONS = [
  'basicConstraints=critical,CA:TRUE',
  'keyUsage=critical,digitalSignature,keyCertSign,cRLSign',
  'subjectKeyIdentifier=hash',
  'authorityKeyIdentifier=keyid',
];

export class OpensslPki {
  readonly directory: string;
  /** How many CAs are above each certificate, by name. */
  readonly #depths = new Map<string, number>();

  constructor(directory: string) {
    this.directory = directory;
    mkdirSync(directory, { recursive: true });
  }

  path(file: string): string {
    return join(this.directory, file);
  }

  /** Creates the CA certificate NAME.pem, and returns its PEM. */
  certify(name: string, options: CertifyOptions = {}): string {
    const { by, extensions = [], csr = `${name}.csr`, serial } = options;
    const depth = by === undefined ? 0 : (this.#depths.get(by) ?? 0) + 1;
    const days = options.days ?? 1000 - depth;
    this.#depths.set(name, depth);
    if (options.csr === undefined) {
      const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];
      const subject = ['-subj', `/C=CH/O=Example/CN=${name}`];
      this.run('req', '-new', ...key, '-keyout', `${name}.key`, ...subject, '-out', csr);
    }
    writeFileSync(this.path('extensions'), [...CA_EXTENSIONS, ...extensions, ''].join('\n'));
    this.run(
      ...['x509', '-req', '-in', csr, '-days', `${days}`, '-extfile', 'extensions'],
      ...(by === undefined ? ['-key', `${name}.key`] : ['-CA', `${by}.pem`, '-CAkey', `${by}.key`]),
      ...(serial === undefined ? [] : ['-set_serial', serial]),
      ...['-out', `${name}.pem`],
    );
    return readFileSync(this.path(`${name}.pem`), 'utf8');
  }

  /** Why a client that trusts only `root` rejects `chain`, leaf first; undefined if it does not. */
  rejection(chain: string, root: string, ...flags: readonly string[]): string | undefined {
    writeFileSync(this.path('verified.pem'), chain);
    writeFileSync(this.path('trusted.pem'), root);
    const { ok, output } = this.#spawn([
      ...['verify', '-x509_strict', '-policy_check', '-policy', 'anyPolicy', ...flags],
      ...['-trusted', 'trusted.pem', '-untrusted', 'verified.pem', 'verified.pem'],
    ]);
    return ok ? undefined : (/lookup: (.*)/.exec(output)?.[1] ?? output);
  }

  /** Runs openssl and returns its output. Throws if it fails. */
  run(...parameters: readonly string[]): string {
    const { ok, output } = this.#spawn(parameters);
    if (ok) return output;
    throw new Error(`openssl ${parameters.join(' ')}\n${output}`);
  }

  #spawn(parameters: readonly string[]): { ok: boolean; output: string } {
    const options = { cwd: this.directory, encoding: 'utf8' } as const;
    const { status, stdout, stderr, error } = spawnSync('openssl', parameters, options);
    return { ok: status === 0, output: error?.message ?? stdout + stderr };
  }
}
