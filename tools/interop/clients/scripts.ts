// Command-line clients that write challenge responses into a directory and then exit.
// Invariant: each trusts the certificate of its visit and nothing else.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { succeed } from '../program.ts';
import { type Client, overWebroot, requestByOpenssl, type Visit } from './visit.ts';

export const SCRIPT_CLIENTS: readonly Client[] = [
  {
    title: 'acme-tiny',
    programs: ['acme-tiny', 'openssl'],
    obtain: overWebroot(acmeTiny),
  },
  {
    title: 'dehydrated',
    programs: ['dehydrated', 'openssl', 'curl'],
    obtain: overWebroot(dehydrated),
  },
  { title: 'uacme', programs: ['uacme', 'unshare'], obtain: overWebroot(uacme) },
  { title: 'acmetool', programs: ['acmetool'], obtain: overWebroot(acmetool) },
];

async function acmeTiny(visit: Visit, webroot: string): Promise<string> {
  const { home, directoryUrl, trustFile } = visit;
  const { account, csr } = await requestByOpenssl(visit);
  const chain = join(home, 'chain.pem');
  const order = ['--account-key', account, '--csr', csr, '--acme-dir', webroot, '--disable-check'];
  const command = ['acme-tiny', ...order, '--directory-url', directoryUrl];
  // What it prints is the certificate.
  const shell = ['-c', 'out=$1; shift; exec "$@" > "$out"', 'sh', chain, ...command];
  await succeed('sh', shell, { SSL_CERT_FILE: trustFile });
  return chain;
}

async function dehydrated(visit: Visit, webroot: string): Promise<string> {
  const { home, name, directoryUrl, trustFile } = visit;
  const config = join(home, 'config');
  const settings = {
    CA: directoryUrl,
    BASEDIR: home,
    WELLKNOWN: webroot,
    KEY_ALGO: 'prime256v1',
    KEYSIZE: '2048',
  };
  const lines = Object.entries(settings).map(([key, value]) => `${key}=${JSON.stringify(value)}\n`);
  writeFileSync(config, lines.join(''));
  const environment = { CURL_CA_BUNDLE: trustFile, HOME: home };
  await succeed('dehydrated', ['-f', config, '--register', '--accept-terms'], environment);
  await succeed('dehydrated', ['-f', config, '--cron', '--domain', name], environment);
  return join(home, 'certs', name, 'fullchain.pem');
}

/** It has no trust store setting, so it gets a file system in which the host trusts the CA. */
async function uacme(visit: Visit, webroot: string): Promise<string> {
  const { home, name, directoryUrl, trustFile } = visit;
  const hook = join(home, 'hook');
  // METHOD TYPE IDENT TOKEN AUTH
  const text = `#!/bin/sh\n[ "$2" = http-01 ] || exit 1\n[ "$1" != begin ] || printf %s "$5" > "${webroot}/$4"\n`;
  writeFileSync(hook, text, { mode: 0o755 });
  const trusting = 'mount --bind "$1" /etc/ssl/certs/ca-certificates.crt; shift; exec "$@"';
  const run = (...command: readonly string[]): Promise<string> => {
    const options = ['--confdir', home, '--acme-url', directoryUrl, '--yes', '--type', 'EC'];
    const inside = ['uacme', ...options, '--hook', hook, ...command];
    return succeed('unshare', ['--mount', 'sh', '-ec', trusting, 'sh', trustFile, ...inside]);
  };
  await run('new');
  await run('issue', name);
  return join(home, name, 'cert.pem');
}

async function acmetool(visit: Visit, webroot: string): Promise<string> {
  const { home, name, directoryUrl, trustFile } = visit;
  const state = join(home, 'state');
  mkdirSync(join(state, 'conf'), { recursive: true });
  const challenge = { 'webroot-paths': [webroot], 'http-self-test': false };
  const request = { provider: directoryUrl, key: { type: 'ecdsa' }, challenge };
  // YAML has room for JSON.
  writeFileSync(join(state, 'conf', 'target'), JSON.stringify({ request }));
  const responses = { 'acme-enter-email': 'admin@example.test' };
  writeFileSync(join(state, 'conf', 'responses'), JSON.stringify(responses));
  const options = ['--state', state, '--hooks', join(home, 'hooks'), '--batch'];
  await succeed('acmetool', [...options, 'want', name], { SSL_CERT_FILE: trustFile });
  return join(state, 'live', name, 'fullchain');
}
