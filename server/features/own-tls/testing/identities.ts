// Throwaway CAs, and the certificates that the servers in tests of outgoing TLS present.

import { writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { ipToBytes } from '../../../../core/lib/names/ip-address.ts';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import type { TlsIdentity } from '../../../http/tls.ts';
import { der } from '../../acme/validate/testing/certificate.ts';
import { certified, type Holder, root } from '../../acme/validate/testing/device.ts';

/** 0.0.0.0 reaches a server on 127.0.0.1, but does not count as loopback. */
export const HOSTS = ['localhost', '127.0.0.1', '0.0.0.0'] as const;

const SUBJECT_ALT_NAME = '2.5.29.17';
const VALIDITY = { notBeforeMs: Date.now() - 9 * DAY_MS, notAfterMs: Date.now() + DAY_MS };
const directory = tempDir();

export class TestCa {
  readonly pem: string;
  readonly file: string;
  readonly #root: Holder;

  constructor(name: string) {
    this.#root = root({ name, ...VALIDITY });
    this.pem = toPem('CERTIFICATE', this.#root.der);
    this.file = saved(`${name}.pem`, this.pem);
  }

  issue(hosts: readonly string[] = HOSTS, notAfterMs = VALIDITY.notAfterMs): TlsIdentity {
    const names = hosts.map((host) => {
      return isIP(host) ? der(0x87, ipToBytes(host)!) : der(0x82, Buffer.from(host));
    });
    const extensions = new Map([[SUBJECT_ALT_NAME, der(0x30, ...names)]]);
    const leaf = certified(this.#root, { ...VALIDITY, notAfterMs, extensions });
    const key = leaf.privateKey.export({ type: 'pkcs8', format: 'pem' }) as string;
    return { cert: toPem('CERTIFICATE', leaf.der), key };
  }
}

/** In the system trust store, between `installSystemCa` and its undoing. */
export const SYSTEM_CA: TestCa = new TestCa('system');
/** For settings that name a CA file. */
export const FILE_CA: TestCa = new TestCa('file');
const UNKNOWN_CA = new TestCa('unknown');

const client = UNKNOWN_CA.issue(['client.test']);
export const CLIENT_CERT_FILE: string = saved('client.crt', client.cert);
export const CLIENT_KEY_FILE: string = saved('client.key', client.key);

/** The server that a client must accept if it trusts `ca`, and those that it must not. */
export function serversOf(ca: TestCa) {
  return {
    valid: ca.issue(),
    'wrong name': ca.issue(['other.test', '192.0.2.1']),
    expired: ca.issue(HOSTS, Date.now() - DAY_MS),
    'unknown CA': UNKNOWN_CA.issue(),
    'no TLS': undefined,
  };
}

/** Returns the function that undoes it. */
export function installSystemCa(): () => void {
  const before = process.env['SSL_CERT_FILE'];
  process.env['SSL_CERT_FILE'] = SYSTEM_CA.file;
  return () => {
    if (before === undefined) delete process.env['SSL_CERT_FILE'];
    else process.env['SSL_CERT_FILE'] = before;
  };
}

function saved(name: string, text: string): string {
  const file = join(directory, name);
  writeFileSync(file, text, { mode: 0o600 });
  return file;
}
