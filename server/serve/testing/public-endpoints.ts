// A request for every public endpoint, with what it depends on and what it returns.

import { hash } from 'node:crypto';
import { CA_PATHS } from '../../../core/features/ca/paths.ts';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { nullValue, octetString, sequence, unsignedInteger } from '../../../io/pki/der.ts';
import { encodedOid } from '../../../io/pki/x509/oids.ts';
import { SigningKey } from '../../../tools/rig/signing-key.ts';
import { createKey, Device } from '../../features/enrollment/testing/device.ts';
import { begin } from '../../features/enrollment/testing/person.ts';
import { Account, BASE, newName } from './account.ts';
import type { Listener, Reply, Site } from './site.ts';
import { summarize } from './summary.ts';

export type Need =
  /** A running core, although the response is not about any record. */
  | 'core'
  | 'records'
  /** The issuance log's rows, which are served around the core. */
  | 'log'
  | 'commit'
  /** The response says that something does not exist in the whole cluster. */
  | 'every peer'
  | 'signer'
  /** A CRL or an OCSP responder's certificate, which the node keeps in memory. */
  | 'earlier signature'
  | 'dns'
  | 'provider';

export type Protocol = 'acme' | 'ocsp' | 'est' | 'login' | 'log' | 'health' | 'page';
export type Send = () => Promise<Reply>;

export interface Endpoint {
  /** The route, and after a colon what sets this request apart. */
  readonly name: string;
  readonly protocol: Protocol;
  readonly needs: readonly Need[];
  /** The `summary` of a healthy node's response. */
  readonly works: string;
  /** Runs on a healthy node. A request that needs a commit can succeed only once. */
  readonly prepare: () => Promise<Send>;
}

const UNKNOWN = '0123456789abcdef';

/** Fills the site's node with certificates. `summary` says what a response means to a client. */
export async function publicEndpoints(site: Site) {
  const endpoints: Endpoint[] = [];
  const group = (protocol: Protocol, ...common: Need[]) => {
    return (name: string, works: string, prepare: Endpoint['prepare'], ...more: Need[]) => {
      endpoints.push({ name, protocol, needs: [...common, ...more], works, prepare });
    };
  };
  const get = (listener: Listener, path: string, headers = {}) => {
    return async () => () => site.send(listener, path.replace(BASE, ''), { headers });
  };

  const account = await new Account(site).register();
  const post = (url: string, payload?: () => object) => async () => () =>
    account.post(url, payload?.());
  const [good, revoked] = [await account.issue(), await account.issue()];
  await revoked.revoke();
  const end = new Date(Date.now() + 30 * DAY_MS).toISOString();
  const renewal = { 'end-date': end, lifetime: 864_000, 'allow-certificate-get': true };
  const star = await account.issue({ 'auto-renewal': renewal });
  await account.issue({ profile: 'mtc' });
  const { keyId, certificate, key } = site.node.server.defaultCa.issuer;

  const core = group('acme', 'core');
  for (const scope of ['', '/default', '/profile/ci'])
    core(`directory: ${scope}`, '200', get('acme', `/acme${scope}/directory`));
  core('new-nonce', '204', get('acme', '/acme/new-nonce'));

  const read = group('acme', 'core', 'records');
  read('account', '200 valid', post(account.kid!));
  read('orders', '200 with orders', post(`${account.kid}/orders`));
  read('order', '200 valid', post(good.order.url));
  read('order: unknown', '404 malformed', post(`/acme/order/${UNKNOWN}`), 'every peer');
  read('authz', '200 valid', post(good.order.authorization));
  read('cert', '200', post(good.url));
  read('cert-full', '200', post(`${good.url}/full`));
  read('cert-alternate', '200', post(`${good.url}/alternate`));
  read('star-certificate', '200', get('acme', star.url));
  const serials = { good: good.serial, revoked: revoked.serial, unknown: UNKNOWN };
  const serialDer = (serial: string) => unsignedInteger(Buffer.from(serial, 'hex'));
  const hashes = [certificate.subject, key.publicKey.bits].map((bytes) =>
    octetString(hash('sha1', bytes, 'buffer')),
  );
  const ocsp = group('ocsp', 'core', 'records', 'earlier signature');
  for (const [status, serial] of Object.entries(serials)) {
    const more: Need[] = serial === UNKNOWN ? ['every peer'] : [];
    const found = (works: string) => (serial === UNKNOWN ? '404 malformed' : works);
    const id = [keyId, serialDer(serial).subarray(2)].map(toBase64Url).join('.');
    read(`renewal-info: ${status}`, found('200'), get('acme', `/acme/renewal-info/${id}`), ...more);
    const path = `/ca/default/status/${serial}`;
    read(`status: ${status}`, found(`200 ${status}`), get('ca', path), ...more);
    const certId = sequence(
      sequence(encodedOid('sha1'), nullValue()),
      ...hashes,
      serialDer(serial),
    );
    const der = Buffer.from(sequence(sequence(sequence(sequence(certId)))));
    const inPath = get('acme', `/ca/ocsp/${encodeURIComponent(der.toString('base64'))}`);
    ocsp(`ocsp: GET ${status}`, `200 ${status}`, inPath, ...more);
    const inBody = async () => () => site.send('ca', '/ca/ocsp', {}, der);
    ocsp(`ocsp: POST ${status}`, `200 ${status}`, inBody, ...more);
  }

  const write = group('acme', 'core', 'records', 'commit');
  write(
    'new-account',
    '201 valid',
    async () => () => new Account(site).post('/acme/new-account', {}),
  );
  write(
    'new-order',
    '201 pending',
    post('/acme/new-order', () => ({ identifiers: [newName()] })),
  );
  write(
    'new-authz',
    '201 pending',
    post('/acme/new-authz', () => ({ identifier: newName() })),
  );
  write('challenge', '200 valid', async () => (await account.order()).validate, 'dns');
  const readyOrder = async () => {
    const order = await account.order();
    await order.validate();
    return order.finalize;
  };
  write('finalize', '200 valid', readyOrder, 'signer');
  write('revoke-cert', '200', async () => (await account.issue()).revoke);
  write('key-change', '200', async () => {
    const [owner, next] = [await new Account(site).register(), new SigningKey()];
    const url = `${BASE}/acme/key-change`;
    const change = { account: owner.kid, oldKey: owner.key.jwk };
    return () => owner.post(url, next.jws({ jwk: next.jwk }, url, undefined, change));
  });

  // After the revocation, which outdates the last CRL.
  for (const [name, pattern] of Object.entries(CA_PATHS)) {
    if (name === 'ocsp' || name === 'status-of') continue;
    for (const listener of ['acme', 'ca'] as const) {
      const row = [
        `${name}: ${listener}`,
        get(listener, `/${pattern.replace('*', 'default')}`),
      ] as const;
      if (name.startsWith('crl'))
        read(row[0], '200 with the revocation', row[1], 'earlier signature');
      else if (name.startsWith('root-crl')) core(row[0], '200', row[1]);
      else group('acme')(row[0], '200', row[1]);
    }
  }

  const EST = '/.well-known/est';
  group('est')('est-cacerts', '200', get('est', `${EST}/cacerts`));
  group('est')('est-csrattrs', '204', get('est', `${EST}/csrattrs`));
  const enroll = group('est', 'core', 'records', 'commit', 'signer');
  const eabKey = await createKey(site.node, '--shared');
  const withPassword = async () => () =>
    site.send('est', `${EST}/simpleenroll`, { auth: eabKey.auth }, new Device(newName().value).csr);
  enroll('est-simpleenroll: password', '200', withPassword, 'dns');
  const device = await new Device(newName().value).enroll(site.node, eabKey);
  for (const operation of ['simpleenroll', 'simplereenroll']) {
    const renew = () => site.send('est', `${EST}/${operation}`, device.identity, device.csr);
    enroll(`est-${operation}: certificate`, '200', async () => renew, 'dns');
  }
  const withToken = async () => () => {
    const headers = { Authorization: `Bearer ${site.issuer.token()}` };
    const csr = new SigningKey().csr([{ type: 'uri', value: 'spiffe://ci.test/acme/web' }]);
    const body = Buffer.from(csr, 'base64url').toString('base64');
    return site.send('est', `${EST}/ci/simpleenroll`, { headers }, body);
  };
  enroll('est-simpleenroll: token', '200', withToken, 'provider');

  const login = group('login', 'provider');
  login('login', '200', get('acme', '/login/staff'));
  const callback = async () => {
    const { path, cookie, query } = await begin(site.node);
    return get('acme', `${path}?${new URLSearchParams(query)}`, { cookie })();
  };
  login('login-callback', '200', callback, 'core', 'records', 'commit', 'signer');

  const log = group('log', 'log');
  group('log')('log: anchor', '200', get('ca', '/ca/log/anchor'));
  for (const path of ['checkpoint', 'tile/0/000.p/1', 'tile/entries/000.p/1'])
    log(`log: ${path}`, '200', get('ca', `/ca/log/1/${path}`));

  group('page')('start: text', '302', get('acme', '/'));
  group('page')('start: HTML', '200', get('acme', '/', { accept: 'text/html' }));
  group('page')('metrics', '200 akamu_ready 1', get('admin', '/metrics'));
  const isBound: Record<Listener, boolean> = {
    acme: true,
    admin: true,
    ca: true,
    est: true,
    gossip: site.node.server.config.gossip !== undefined,
  };
  for (const listener of Object.keys(isBound) as Listener[]) {
    if (!isBound[listener]) continue;
    for (const path of ['/healthz', '/readyz', '/readyz?for=crl'])
      group('health')(`${path}: ${listener}`, '200', get(listener, path));
  }

  return { endpoints, summary: (reply: Reply) => summarize(reply, serials) };
}
