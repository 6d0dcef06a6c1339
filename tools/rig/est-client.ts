// The EST client of the tests and benchmarks (RFC 7030 §4.2).
// Invariant: like a device, it opens a new TLS connection for each request, and resumes no session.
// Only `requestEst` verifies the server's certificate.

import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { type RequestOptions, request } from 'node:https';
import { text } from 'node:stream/consumers';
import { contextTag, TAG } from '../../io/pki/der.ts';
import { readChildren, readDer } from '../../io/pki/der-reader.ts';
import { runAkamu } from './akamu-command.ts';
import type { AkamuProcess } from './akamu-process.ts';
import { unexpected } from './session.ts';
import { SigningKey } from './signing-key.ts';
import type { Token } from './token-issuer.ts';

export interface EabKey {
  readonly kid: string;
  readonly secret: string;
}

/** The hostname and the subject of a CSR. */
export interface CsrNames {
  readonly name: string;
  readonly commonName?: string;
}

/** A certificate with its key. */
export interface Renewable extends CsrNames {
  readonly key: Pick<SigningKey, 'toPem'>;
  readonly certificate: X509Certificate;
}

export interface Enrolled extends Renewable {
  readonly key: SigningKey;
}

export interface EnrollOptions extends Pick<CsrNames, 'commonName'> {
  readonly profile?: string;
}

type EstServer = Pick<AkamuProcess, 'estPort'>;

/** Only catches a hang. */
const TIMEOUT_MS = 60_000;

/** Creates a shared EAB key for all names below a domain. */
export async function createFleetKey(node: AkamuProcess, domain: string): Promise<EabKey> {
  const args = ['eab', 'create', '--shared', '--grant', `*.${domain}`, '--json'];
  return JSON.parse(await runAkamu([...args, '--config', node.configFile], node.directory));
}

/** Rejects with the status and the reason of a refusal. */
export function enroll(
  node: EstServer,
  name: string,
  eab: EabKey,
  { profile, ...subject }: EnrollOptions = {},
): Promise<Enrolled> {
  const operation = profile === undefined ? 'simpleenroll' : `${profile}/simpleenroll`;
  return post(node, operation, { name, ...subject }, { auth: `${eab.kid}:${eab.secret}` });
}

/** Rejects as `enroll` does. */
export function enrollWithToken(node: EstServer, { profile, jwt, name }: Token): Promise<Enrolled> {
  const headers = { Authorization: `Bearer ${jwt}` };
  return post(node, `${profile}/simpleenroll`, { name }, { headers });
}

/** Renews with a new key. Rejects as `enroll` does. */
export function renew(
  node: EstServer,
  { key, certificate, ...names }: Renewable,
): Promise<Enrolled> {
  return post(node, 'simplereenroll', names, { cert: certificate.toString(), key: key.toPem() });
}

async function post(
  { estPort }: EstServer,
  operation: string,
  { name, commonName }: CsrNames,
  credential: RequestOptions,
): Promise<Enrolled> {
  if (estPort === undefined) throw new Error('the node must have the option hasEst');
  const key = new SigningKey();
  const subject = commonName === undefined ? {} : { commonName };
  const options = { ...credential, host: '127.0.0.1', port: estPort, rejectUnauthorized: false };
  const csr = key.csr([{ type: 'dns', value: name }], subject);
  const [certificate] = await requestEst(operation, options, csr);
  return { name, ...subject, key, certificate: certificate! };
}

/** Posts the CSR, which is in base64url, or else sends a GET. Rejects as `enroll` does. */
export async function requestEst(
  operation: string,
  options: RequestOptions,
  csr?: string,
): Promise<readonly X509Certificate[]> {
  const sent = request({
    ...options,
    path: `/.well-known/est/${operation}`,
    method: csr === undefined ? 'GET' : 'POST',
    headers: { ...options.headers, ...(csr && { 'Content-Type': 'application/pkcs10' }) },
    agent: false,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  sent.end(csr && Buffer.from(csr, 'base64url').toString('base64'));
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  const reply = { status: response.statusCode!, body: await text(response) };
  if (reply.status !== 200) throw unexpected(operation, reply);
  return certificatesIn(Buffer.from(reply.body, 'base64'));
}

/** The certificates of a CMS message (RFC 5652 §5.1). */
function certificatesIn(der: Uint8Array): readonly X509Certificate[] {
  const [, content] = readChildren(readDer(der, TAG.sequence, 'ContentInfo'), 'ContentInfo');
  const fields = readChildren(readDer(content!.content, TAG.sequence, 'SignedData'), 'SignedData');
  const certificates = fields.find(({ tag }) => tag === contextTag(0, 'constructed'));
  return readChildren(certificates!, 'CertificateSet').map(
    ({ bytes }) => new X509Certificate(bytes),
  );
}
