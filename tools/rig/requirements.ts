// What some tests need and not every machine has. Each constant is the reason to skip them here,
// or undefined. `.ci/stages/portable` runs the files that use them on a machine that has none of it.

import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createServer } from 'node:net';

/** The `openssl` of macOS is LibreSSL, which lacks options that the tests use. */
export const NO_OPENSSL = opensslMajor() >= 3 ? undefined : 'needs OpenSSL 3 or later on the PATH';
export const NO_GIT = spawnSync('git', ['--version']).status === 0 ? undefined : 'needs git';
export const NO_CERTBOT = isOnPath('certbot') ? undefined : 'needs certbot';
export const NO_CERTUTIL = isOnPath('certutil') ? undefined : 'needs certutil, from NSS';
export const NO_PS = isOnPath('ps') ? undefined : 'needs ps';
export const NO_PROC = existsSync('/proc/stat') ? undefined : 'needs the /proc of Linux';
export const NO_IPV6 = (await canListenOn('::1')) ? undefined : 'needs IPv6 on loopback';
/** Probes an address that is unlikely to have been added by hand. */
export const NO_LOOPBACK_RANGE = (await canListenOn('127.0.0.213'))
  ? undefined
  : 'needs all of 127.0.0.0/8 on loopback';

function isOnPath(program: string): boolean {
  return (process.env['PATH'] ?? '').split(':').some((path) => existsSync(`${path}/${program}`));
}

function opensslMajor(): number {
  const { stdout } = spawnSync('openssl', ['version'], { encoding: 'utf8' });
  return Number(/^OpenSSL (\d+)/.exec(stdout ?? '')?.[1] ?? 0);
}

function canListenOn(address: string): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer().once('error', () => resolve(false));
    server.listen(0, address, () => server.close(() => resolve(true)));
  });
}
