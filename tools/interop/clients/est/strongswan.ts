// EST with strongSwan's `pki`, which has a TLS stack of its own.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { succeed } from '../../program.ts';
import { type Call, type EstProgram, urlOf } from './client.ts';

/** Without this plugin, `pki` has no elliptic curves. */
const OPENSSL_PLUGIN = '/usr/lib/ipsec/plugins/libstrongswan-openssl.so';

export const STRONGSWAN: EstProgram = {
  title: 'strongSwan',
  programs: ['pki', OPENSSL_PLUGIN],
  open: () => ({
    caCertificates,
    enroll: (call, csrFile, login) => {
      return pki('--est', call, 'simpleenroll', ['--in', csrFile, '--userpass', login]);
    },
    renew: (call, csrFile, { certificateFile, keyFile }) => {
      const credential = ['--cert', certificateFile, '--key', keyFile];
      return pki('--est', call, 'simplereenroll', ['--in', csrFile, ...credential]);
    },
  }),
};

/** `pki` writes a file for each certificate that it could verify. */
async function caCertificates(call: Call): Promise<string> {
  const { directory } = call;
  await pki('--estca', call, 'cacerts', ['--caout', join(directory, 'ca.pem')]);
  return readdirSync(directory)
    .map((name) => readFileSync(join(directory, name)))
    .join('');
}

function pki(
  command: string,
  call: Call,
  operation: string,
  args: readonly string[],
): Promise<string> {
  // Version 5.9.8 has no option for a label, and appends its own path. That then becomes a query.
  const url = call.label === undefined ? `https://${call.server}` : `${urlOf(call, operation)}?`;
  const trust = call.trustFiles.flatMap((file) => ['--cacert', file]);
  return succeed('pki', [command, '--url', url, ...trust, '--outform', 'pem', ...args]);
}
