// A fake local server with an issuance log, as auditors see it: the public log endpoints and the
// admin API. The test controls its certificates and its log.

import { writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { toBase64 } from '../../../../core/lib/bytes.ts';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import { done } from '../../../../core/runtime/result.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { parseCertificate, signCertificate } from '../../../../io/pki/x509/certificate.ts';
import { subjectAltName } from '../../../../io/pki/x509/extensions.ts';
import { generateCaKey } from '../../../../io/pki/x509/keys.ts';
import { encodeName } from '../../../../io/pki/x509/name.ts';
import { MemoryStore } from '../../../../io/store/memory.ts';
import { ReaderOnDemand } from '../../../../io/store/reader.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { rendered } from '../../../api/answer.ts';
import { RELEASE_PARAMETER } from '../../../api/release.ts';
import type { RouteRequest } from '../../../api/route.ts';
import { createRouter } from '../../../api/router.ts';
import { readQuery } from '../../../api/shape.ts';
import { send } from '../../../http/server.ts';
import { ROUTES } from '../../../routes.ts';
import { certificateSource } from '../../certificates/queries/issued.ts';
import { entryOf } from '../certificate-proof.ts';
import { withLog } from '../endpoints.ts';
import { ServedLog } from './served-log.ts';

const NO_SEARCHES = new ReaderOnDemand('sqlite', () =>
  Promise.reject(new Error('this node has no SQL')),
);

const key = generateCaKey('ec:P-256', (length) => new Uint8Array(length));

/** A certificate of a private CA, some days old. */
export function certificate(serial: number, ...names: readonly string[]): Uint8Array {
  return certificateFrom(Date.now() - 3 * DAY_MS, serial, ...names);
}

export function certificateFrom(
  notBeforeMs: number,
  serial: number,
  ...names: readonly string[]
): Uint8Array {
  const list = names.map((value) => ({ type: 'dns', value }) as const);
  const plan = {
    serial: Uint8Array.of(serial),
    issuer: encodeName({ commonName: 'Test CA' }),
    subject: encodeName({}),
    notBeforeMs,
    notAfterMs: notBeforeMs + 90 * DAY_MS,
    spki: key.publicKey.spki,
    extensions: [subjectAltName(list, 'critical')],
  };
  return signCertificate(plan, key);
}

export class LogNode {
  readonly folder: string = tempDir();
  readonly served = new ServedLog();
  readonly store = new MemoryStore(SCHEMA);
  url = '';
  /** Why the log is stalled. */
  stopped: string | null = null;
  #servers: readonly Server[] = [];

  static async start(): Promise<LogNode> {
    const node = new LogNode();
    const open = createServer(
      withLog(
        () => node.served.view,
        () => {},
        (_, reply) => reply.writeHead(404).end(),
      ),
    );
    const admin = createServer((message, reply) => {
      const { pathname, searchParams } = new URL(message.url!, 'http://admin');
      const [found] = createRouter(ROUTES)(pathname);
      if (found === undefined) return void reply.writeHead(404).end();
      const { route, params } = found;
      searchParams.delete(RELEASE_PARAMETER);
      const request = {
        params: Object.fromEntries(params),
        query: readQuery(route.query, searchParams),
        node: {
          records: node.store,
          log: node.served.view.reader,
          command: async () => done({ stopped: node.stopped }),
        },
        server: { cosigners: () => [], certificates: certificateSource(NO_SEARCHES) },
      } as unknown as RouteRequest;
      void route.run(request).then((answer) => send(message, reply, rendered(answer!)));
    });
    node.#servers = [open, admin];
    const ports = await Promise.all(node.#servers.map(listen));
    node.url = `http://127.0.0.1:${ports[0]}`;
    node.write('akamu.toml', `[admin]\nlisten_addr = "127.0.0.1:${ports[1]}"\n`);
    node.write('anchor.pem', node.served.log.anchorPem);
    return node;
  }

  /** Writes a file in the test's folder and returns its path. */
  write(name: string, content: string): string {
    const path = join(this.folder, name);
    writeFileSync(path, content);
    return path;
  }

  pem(name: string, der: Uint8Array): string {
    return this.write(name, toPem('CERTIFICATE', der));
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  /** Adds certificates to the node and, unless `isLogged` is false, to its log. */
  async issue(certificates: readonly Uint8Array[], isLogged = true): Promise<void> {
    const known = certificates.map((der) => ({ der, serial: parseCertificate(der).serial }));
    const records = known.map(({ der, serial }): StoredRecord => {
      const { notBeforeMs } = parseCertificate(der);
      const made = { value: { der: toBase64(der), notBeforeMs }, stamp: 0, origin: 'o' };
      return { kind: 'certificate', id: serial, fields: { made }, dot: { origin: 'o', seq: 1 } };
    });
    await this.store.commit({ records, forget: [], meta: new Map() });
    if (!isLogged) return;
    const logged = known.map(({ der, serial }) => ({ serial, entry: entryOf(der) }));
    this.served.appendLogged(logged).sign();
  }

  async stop(): Promise<void> {
    await Promise.all(
      this.#servers.map((server) => {
        server.closeAllConnections();
        return new Promise((done) => server.close(done));
      }),
    );
  }
}

function listen(server: Server): Promise<number> {
  return new Promise((resolve) => {
    server.listen(0, '127.0.0.1', () => resolve((server.address() as AddressInfo).port));
  });
}
