// A visit is one run of a client: the name to certify, where it finds the CA, and what it may use.
// Invariant: a client touches only its home and the ports of its visit.

import { createReadStream, mkdirSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { succeed } from '../program.ts';

export interface Visit {
  readonly directoryUrl: string;
  /** The certificate that the client has to trust to talk to the CA. */
  readonly trustFile: string;
  readonly name: string;
  /** An existing empty directory. */
  readonly home: string;
  /** Where the name has to answer http-01 and tls-alpn-01. */
  readonly httpPort: number;
  readonly tlsAlpnPort: number;
}

export interface Client {
  /** Written as at the start of a sentence. */
  readonly title: string;
  readonly programs: readonly string[];
  /** Obtains a certificate, and returns the file with its chain, leaf first. */
  readonly obtain: (visit: Visit) => Promise<string>;
}

const CHALLENGES = '/.well-known/acme-challenge/';

/** Writes an account key and a CSR, for clients that do not generate their own. */
export async function requestByOpenssl({
  home,
  name,
}: Visit): Promise<{ readonly account: string; readonly csr: string }> {
  const account = join(home, 'account.key');
  const csr = join(home, 'site.csr');
  await succeed('openssl', ['genrsa', '-out', account, '2048']);
  await succeed('openssl', [
    ...['req', '-new', '-newkey', 'rsa:2048', '-nodes', '-keyout', join(home, 'site.key')],
    ...['-out', csr, '-subj', '/', '-addext', `subjectAltName=DNS:${name}`],
  ]);
  return { account, csr };
}

/** For clients that write challenge responses into a webroot. */
export function overWebroot(
  obtain: (visit: Visit, webroot: string) => Promise<string>,
): Client['obtain'] {
  return async (visit) => {
    const webroot = join(visit.home, 'webroot');
    mkdirSync(webroot);
    const server = createServer(({ url = '' }, response) => {
      const token = url.startsWith(CHALLENGES) ? url.slice(CHALLENGES.length) : '';
      const file = createReadStream(join(webroot, token.replace(/[^A-Za-z0-9_-]/g, '_')));
      file.on('error', () => response.writeHead(404).end());
      file.pipe(response);
    });
    await new Promise<void>((resolve) => server.listen(visit.httpPort, '127.0.0.1', resolve));
    try {
      return await obtain(visit, webroot);
    } finally {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    }
  };
}
