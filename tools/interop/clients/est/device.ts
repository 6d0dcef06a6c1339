// A device that uses an EST client: its trusted CAs, its key and its certificate.
// Invariant: it learns of CAs only from `cacerts`, and each request for a certificate has a new key.

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { AkamuProcess } from '../../../rig/akamu-process.ts';
import type { EabKey } from '../../../rig/est-client.ts';
import { succeed } from '../../program.ts';
import type { Call, EstClient, Identity } from './client.ts';

export interface DeviceOptions {
  readonly client: EstClient;
  readonly name: string;
  readonly home: string;
  /** The only CA that it trusts at first. */
  readonly rootFile: string;
  readonly label?: string | undefined;
  /** Default: P-256. */
  readonly hasRsaKey?: boolean;
}

const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
const P_256 = ['ec', '-pkeyopt', 'ec_paramgen_curve:P-256'];

export class Device {
  readonly #options: DeviceOptions;
  /** From the last `cacerts`. */
  #caFiles: readonly string[] = [];
  #identity: Identity | undefined;

  constructor(options: DeviceOptions) {
    this.#options = options;
    mkdirSync(options.home);
  }

  get certificate(): X509Certificate {
    return new X509Certificate(readFileSync(this.#identity!.certificateFile));
  }

  /** Forgets the CAs of any earlier response first. */
  async fetchCas(node: AkamuProcess): Promise<readonly X509Certificate[]> {
    this.#caFiles = [];
    const call = this.#call(node);
    this.#caFiles = save(await this.#options.client.caCertificates(call), call.directory);
    return this.#caFiles.map((file) => new X509Certificate(readFileSync(file)));
  }

  enroll(node: AkamuProcess, { kid, secret }: EabKey): Promise<void> {
    const { client } = this.#options;
    return this.#obtain(node, (call, csrFile) => client.enroll(call, csrFile, `${kid}:${secret}`));
  }

  renew(node: AkamuProcess): Promise<void> {
    const { client } = this.#options;
    return this.#obtain(node, (call, csrFile) => client.renew(call, csrFile, this.#identity!));
  }

  /** OpenSSL must find a chain to this root among the certificates from `cacerts`. */
  async verify(rootFile: string): Promise<void> {
    await succeed('openssl', [
      ...['verify', '-x509_strict', '-trusted', rootFile],
      ...this.#caFiles.flatMap((file) => ['-untrusted', file]),
      ...['-verify_hostname', this.#options.name, this.#identity!.certificateFile],
    ]);
  }

  async #obtain(
    node: AkamuProcess,
    send: (call: Call, csrFile: string) => Promise<string>,
  ): Promise<void> {
    const { name, hasRsaKey } = this.#options;
    const call = this.#call(node);
    const keyFile = join(call.directory, 'key.pem');
    const csrFile = join(call.directory, 'request.der');
    await succeed('openssl', [
      ...['req', '-new', '-newkey', ...(hasRsaKey ? ['rsa:2048'] : P_256), '-nodes'],
      ...['-subj', `/CN=${name}`, '-addext', `subjectAltName=DNS:${name}`],
      ...['-keyout', keyFile, '-outform', 'DER', '-out', csrFile],
    ]);
    const [certificateFile] = save(await send(call, csrFile), call.directory);
    if (certificateFile === undefined) throw new Error('the response must have a certificate');
    this.#identity = { certificateFile, keyFile };
    if (!this.certificate.checkPrivateKey(createPrivateKey(readFileSync(keyFile)))) {
      throw new Error("the certificate must have the CSR's key");
    }
  }

  #call({ estPort }: AkamuProcess): Call {
    const { home, label, rootFile } = this.#options;
    const directory = mkdtempSync(join(home, 'call-'));
    const trustFiles = [rootFile, ...this.#caFiles];
    return { server: `localhost:${estPort}`, label, trustFiles, directory };
  }
}

/** Writes each certificate in a program's output to a file of its own. */
function save(output: string, directory: string): readonly string[] {
  return (output.match(PEM_CERTIFICATE) ?? []).map((pem, index) => {
    const file = join(directory, `certificate-${index}.pem`);
    writeFileSync(file, `${pem}\n`);
    return file;
  });
}
