// EST with curl, and OpenSSL for the encodings.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { succeed } from '../../program.ts';
import { type Call, type EstProgram, urlOf } from './client.ts';

export const CURL: EstProgram = {
  title: 'curl',
  programs: ['curl', 'openssl'],
  open: () => ({
    caCertificates: (call) => request(call, 'cacerts', []),
    enroll: (call, csrFile, login) => post(call, 'simpleenroll', csrFile, ['--user', login]),
    renew: (call, csrFile, { certificateFile, keyFile }) => {
      return post(call, 'simplereenroll', csrFile, ['--cert', certificateFile, '--key', keyFile]);
    },
  }),
};

/** Returns the certificate and then the CAs, in PEM. */
export async function enrollWithToken(call: Call, csrFile: string, token: string): Promise<string> {
  const credential = ['--header', `Authorization: Bearer ${token}`];
  const certificate = await post(call, 'simpleenroll', csrFile, credential);
  return certificate + (await request(call, 'cacerts', []));
}

async function post(
  call: Call,
  operation: string,
  csrFile: string,
  credential: readonly string[],
): Promise<string> {
  const body = join(call.directory, 'request.b64');
  await succeed('openssl', ['base64', '-in', csrFile, '-out', body]);
  const content = ['--header', 'Content-Type: application/pkcs10', '--data-binary', `@${body}`];
  return request(call, operation, [...credential, ...content]);
}

async function request(call: Call, operation: string, args: readonly string[]): Promise<string> {
  const file = (name: string): string => join(call.directory, name);
  writeFileSync(file('trust.pem'), call.trustFiles.map((each) => readFileSync(each)).join(''));
  const options = ['-sS', '--fail-with-body', '--cacert', file('trust.pem')];
  const body = await succeed('curl', [...options, ...args, urlOf(call, operation)]);
  writeFileSync(file('response.b64'), body);
  const der = file('response.der');
  await succeed('openssl', ['base64', '-d', '-in', file('response.b64'), '-out', der]);
  return succeed('openssl', ['pkcs7', '-inform', 'DER', '-in', der, '-print_certs']);
}
