// Two nodes with the same certificates of the CA `blue`. Only one of them has data of `bluejay`, which
// is entangled with that of `blue` in every way: by name, key, account, renewal and recall.
// Invariant: whatever an operator of `blue` must not see has "jay" in it, or is a random ID.

import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { passwordCredential } from '../../../core/features/enrollment/contract.ts';
import { mayAct, ROLES, type Role } from '../../../core/lib/role.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { hmac } from '../../../io/pki/crypto/primitives.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { until } from '../../../tools/rig/until.ts';
import { newKey } from '../../ca/leaves/key-bundle.ts';
import { leafOf } from '../../ca/testing/leaf.ts';
import { readCsr } from '../../features/enrollment/request.ts';
import { Device } from '../../features/enrollment/testing/device.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { skipTime } from '../../testing/fixes.ts';
import { Member } from '../../testing/member.ts';
import { ApiClient, Coverage, type Loose } from './api-client.ts';

export const OWN = 'blue';
export const OTHER = 'bluejay';
export const SENDER = { from: '192.0.2.1', agent: 'certbot' };

/** If the other CA is the default, both nodes have it, and it shares its root with `blue`. */
export type Layout = 'own CA is the default' | 'other CA is the default';

function settingsOf(directory: string, layout: Layout, hasOther: boolean): string {
  const [first, second] = layout === 'own CA is the default' ? [OWN, OTHER] : [OTHER, OWN];
  const folder = join(directory, first === OWN ? 'second' : 'ca');
  const secondCa = `[[ca]]
id = "${second}"
common_name = "The ${second} CA"
require_profile = false
key_file = ${JSON.stringify(join(folder, 'second-key.pem'))}
cert_file = ${JSON.stringify(join(folder, 'second-cert.pem'))}`;
  const profile = (ca: string) => `[profiles.providers.local.profiles.${ca}-people]
ca = "${ca}"
description = "People of ${ca}"
eku = ["client_auth"]
allowed_accounts = ["manual"]
allowed_identifiers = ['cn:.+', 'dns:.+']
[profiles.providers.local.profiles.${ca}-hosts]
ca = "${ca}"
description = "Hosts of ${ca}"
validity_days = ${ca === OWN ? 3 : 10}
eku = ["server_auth"]`;
  return `id = "${first}"
common_name = "The ${first} CA"
is_default = true
${hasOther || second === OWN ? secondCa : ''}
[profiles.providers.local]
type = "builtin"
${profile(OWN)}
${hasOther ? profile(OTHER) : ''}`;
}

/** The certificates that both CAs get. The other CA's are later, so they could count as renewals. */
async function fill(node: Member, api: ApiClient, ca: string, shared: Shared): Promise<void> {
  const sign = async (body: object): Promise<string> => {
    const { csrPem: csr } = await newKey('ec:P-256');
    return (await api.ok('POST', '/admin/certs/sign', { csr, ca, ...body }))['serial'];
  };
  const isOwn = ca === OWN;
  const domain = isOwn ? 'blue.test' : 'jay.test';
  for (const [name, days] of [
    ['missed', 1],
    ['overdue', 3],
  ] as const) {
    shared.serials[`${ca} ${name}`] = await sign({ names: [`${name}.${domain}`], days });
    if (!isOwn) await sign({ names: [`${name}.blue.test`], days: 30 });
  }
  const renewed = await sign({ names: [`www.${domain}`], days: 20 });
  const latest = await sign({ renews: renewed, days: 25 });
  if (isOwn) shared.serials['renewable'] = latest;
  else await sign({ renews: shared.serials['renewable'], days: 40 });
  const person = { commonName: 'Jane Doe', profile: `${ca}-people` };
  shared.serials[`${ca} person`] = await sign(person);
  const withKey = [];
  for (const name of ['a', 'b', 'c'])
    withKey.push(await sign({ csr: shared.csr, names: [`${name}.${domain}`] }));
  shared.serials[`${ca} with the shared key`] = withKey[0]!;
  await api.ok('POST', '/admin/revoke', { serial: withKey[1], reason: 4 });
  await api.ok('POST', '/admin/recalls/incident', {
    serials: [withKey[2]],
    revokeAt: '2100-01-01',
  });

  const imported = leafOf(node.authorities.get(ca)!, { type: 'dns', value: 'old.blue.test' });
  await api.ok('POST', '/admin/import/certs', { certificates: [imported] });
  const { kid, secret } = await api.ok('POST', '/admin/eab', {
    kid: `jay-key-${isOwn}`,
    grants: ['device.blue.test'],
  });
  const { value: csr } = readCsr(new Device('device.blue.test').csr, 'password') as Loose;
  const credential = passwordCredential({ hmac }, kid, secret);
  const view = node.engine.operator(undefined, SENDER) as Loose;
  const { value } = await view['command']({ kind: 'enroll', ...csr, credential, label: ca });
  shared.serials[`${ca} device`] = value.serial;
  await shared.client.certificate([node], 'acme.blue.test', { profile: `${ca}-hosts` });
}

interface Shared {
  readonly csr: string;
  readonly client: AcmeClient;
  readonly serials: Record<string, string>;
}

export async function startTwins(layout: Layout, atEnd: (close: () => Promise<void>) => void) {
  const start = async (directory: string, hasOther: boolean) => {
    const settings = settingsOf(directory, layout, hasOther);
    const node = await Member.start({ directory, name: 'node', settings });
    atEnd(() => node.close());
    return node;
  };
  const original = tempDir();
  const first = await start(original, false);
  const anonymous = new ApiClient(first.url, new Coverage());
  const { token } = await anonymous.ok('POST', '/admin/session', {
    first: first.first.open(Date.now()),
  });
  const adminOf = ({ url }: Member) => new ApiClient(url, new Coverage()).as(token);
  const tokens = new Map<Role, string>();
  for (const role of ROLES) {
    const operator = { name: role, role, cas: [OWN] };
    if (mayAct(role, 'ca_operations'))
      await adminOf(first).fails('invalid_request', 'POST', '/admin/operators', operator);
    else tokens.set(role, (await adminOf(first).ok('POST', '/admin/operators', operator))['token']);
  }
  const shared: Shared = {
    csr: (await newKey('ec:P-256')).csrPem,
    client: new AcmeClient(),
    serials: {},
  };
  shared.client.sender = SENDER;
  await shared.client.register(first, { contact: ['mailto:jay@example.com'] });
  await fill(first, adminOf(first), OWN, shared);
  await first.close();

  skipTime(60_000);
  const copy = (hasOther: boolean) => {
    const directory = tempDir();
    cpSync(original, directory, { recursive: true });
    return start(directory, hasOther);
  };
  const [alone, full] = [await copy(false), await copy(true)];
  await fill(full, adminOf(full), OTHER, shared);
  skipTime(2.8 * DAY_MS);
  for (const { health } of [alone, full]) {
    const hasFindings = () => health.refresh().then(() => health.coverage.unfinished === 0);
    await until(hasFindings, () => 'every check must finish');
  }
  return { alone, full, admin: adminOf(full), tokens, ...shared };
}

export type Twins = Awaited<ReturnType<typeof startTwins>>;
