// A node whose CA has certificates with chosen end dates, and what its clients receive.
// Invariant: these clients verify nothing, because OpenSSL does not follow the test's clock.

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect, type DetailedPeerCertificate } from 'node:tls';
import { fromPem, toPem } from '../../../io/pki/pem.ts';
import {
  type Certificate,
  parseCertificate,
  signCertificate,
} from '../../../io/pki/x509/certificate.ts';
import { basicConstraintsCa, basicConstraintsLeaf } from '../../../io/pki/x509/extensions.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { encodeName } from '../../../io/pki/x509/name.ts';
import { freeStablePort } from '../../../tools/rig/ports.ts';
import { positiveSerial } from '../../ca/profile.ts';
import { configAt } from '../../cli/testing/node-directory.ts';
import type { FileNode } from '../../features/cluster/testing/file-node.ts';
import { withEst } from '../../features/enrollment/testing/device.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { START_MS, setClock } from '../../testing/clock.ts';
import { singleNode } from '../../testing/fixes.ts';
import { BASE_URL } from '../../testing/installation.ts';
import { type Member, standInValidator } from '../../testing/member.ts';

export const LATER_MS: number = Date.UTC(2070, 0, 1);
export const UNVERIFIED = { rejectUnauthorized: false } as const;

const keys = new Map<string, ReturnType<typeof generateCaKey>>();

export function keyOf(name: string): ReturnType<typeof generateCaKey> {
  if (!keys.has(name)) keys.set(name, generateCaKey('ec:P-256', randomBytes));
  return keys.get(name)!;
}

/** Certificates of one name share their key. All are CAs, except those named `client`. */
export function certify(
  name: string,
  by: string,
  notAfterMs = LATER_MS,
  notBeforeMs = 0,
): Certificate {
  const plan = {
    serial: positiveSerial(randomBytes(16)),
    issuer: encodeName({ commonName: by }),
    subject: encodeName({ commonName: name }),
    notBeforeMs,
    notAfterMs,
    spki: keyOf(name).publicKey.spki,
    extensions: [name === 'client' ? basicConstraintsLeaf() : basicConstraintsCa()],
  };
  return parseCertificate(signCertificate(plan, keyOf(by)));
}

export function pemOf(...certificates: readonly Certificate[]): string {
  return certificates.map(({ der }) => toPem('CERTIFICATE', der)).join('');
}

export function certificatesInPem(pem: string): Certificate[] {
  return fromPem(pem).map(({ der }) => parseCertificate(der));
}

/** Starts at `START_MS`, with the keys of `issuing` and `root`. `settings` continues `[[ca]]`. */
export async function startWith(certFile: string, settings = ''): Promise<FileNode> {
  setClock(START_MS);
  // The EST client reads root.pem, but the node must know only its cert_file.
  const node = await withEst(await singleNode(`root_cert_file = "none.pem"\n${settings}`));
  const port = await freeStablePort();
  node.edit((text) => `ca_listen_addr = "127.0.0.1:${port}"\n${text}`);
  mkdirSync(join(node.data, 'ca'), { recursive: true, mode: 0o700 });
  const files = {
    cert: certFile,
    root: certFile,
    key: keyOf('issuing').toPem(),
    'root-key': keyOf('root').toPem(),
  };
  for (const [name, pem] of Object.entries(files))
    writeFileSync(join(node.data, `ca/${name}.pem`), pem, { mode: 0o600 });
  node.checks = [];
  node.validator = standInValidator();
  return node.start();
}

/** Sets the clock, and runs the check that a server runs every second. */
export async function advance(node: FileNode, atMs: number): Promise<void> {
  setClock(atMs);
  await node.server.caWatch.refresh();
}

/** From the listener for CA files. */
export async function download(node: FileNode, path: string) {
  const response = await fetch(`http://${configAt(node.file).caListenAddr}/${path}`);
  const { status, headers } = response;
  return { status, headers, body: Buffer.from(await response.arrayBuffer()) };
}

/** Orders a certificate. `chain` downloads it again, with a suffix such as `/alternate`. */
export async function order(node: FileNode) {
  const [client, at] = [new AcmeClient(), () => node.server as unknown as Member];
  await client.register(at());
  const { url, pem } = await client.certificate(at, 'a.example.com');
  const chain = async (suffix: string) => (await client.post(at(), url + suffix)).body;
  const identifiers = [{ type: 'dns', value: 'b.example.com' }];
  const newOrder = async () =>
    (await client.post(at(), `${BASE_URL}/acme/new-order`, { identifiers })).body;
  return { leaf: certificatesInPem(pem)[0]!, chain, newOrder };
}

/** The chain that each TLS listener presents, by the listener's name. */
export async function handshakes(node: FileNode): Promise<Map<string, Certificate[]>> {
  const { listenAddr: acme, estListenAddr: est, admin } = configAt(node.file);
  const chains = new Map<string, Certificate[]>();
  for (const [name, address] of Object.entries({ acme, est, admin: admin.listenAddr })) {
    const socket = connect({
      host: '127.0.0.1',
      port: Number(address!.split(':')[1]),
      ...UNVERIFIED,
    });
    await once(socket, 'secureConnect');
    const chain = new Set<DetailedPeerCertificate>([socket.getPeerCertificate(true)]);
    for (const { issuerCertificate } of chain) if (issuerCertificate) chain.add(issuerCertificate);
    await once(socket.end('GET /readyz HTTP/1.0\r\n\r\n').resume(), 'close');
    chains.set(
      name,
      [...chain].map(({ raw }) => parseCertificate(raw)),
    );
  }
  return chains;
}
