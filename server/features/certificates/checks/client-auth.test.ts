// The finding about client certificates that anyone can order, on each database.

import * as assert from 'uvu/assert';
import type { Policy } from '../../../../core/features/acme/policy.ts';
import type { Profile } from '../../../../core/features/ca/profile.ts';
import type { DottedOid } from '../../../../core/lib/x509.ts';
import { holderDer } from '../../../../core/testing/holder-der.ts';
import { POLICY } from '../../../../core/testing/rig.ts';
import { OID } from '../../../../io/pki/x509/oids.ts';
import type { CheckContext, Finding } from '../../../health/check.ts';
import {
  certificateOf,
  counting,
  type Database,
  HOUR,
  NOW,
  onEachDatabase,
  type Sample,
} from '../queries/testing/databases.ts';
import { clientAuthCheck } from './client-auth.ts';

const check = clientAuthCheck();
const [CA] = POLICY.cas;
const PERSON = { commonNames: ['jdoe'], purposes: ['clientAuth'] } as const;

function person(seq: number, more: Partial<Sample> = {}) {
  const sample = { names: [], from: -1, to: 9, ca: CA.id, account: 'imported' };
  return certificateOf(seq, { ...sample, der: holderDer(PERSON), ...more });
}

function profile(purpose: DottedOid, allowedAccounts: readonly string[] = []): Profile {
  const terms = { ca: CA.id, purposes: [purpose] };
  return {
    terms,
    allowedIdentifiers: [],
    allowedBindings: [],
    allowedAccounts,
  } as unknown as Profile;
}

function imposing(name: string): Partial<Policy> {
  return { rules: { profile: name, excluded: {}, bindings: new Map(), accounts: new Map() } };
}

async function run({ reader, node }: Database, changes: Partial<Policy> = {}, nowMs = NOW) {
  const policy = { ...POLICY, ...changes };
  const limits = { allowsPurpose: () => true };
  const cas = policy.cas.map(
    ({ id }) => [id, { id, limits, successors: [], formerIds: [] }] as const,
  );
  const context = {
    reader,
    node,
    engine: {},
    nowMs,
    authorities: new Map(cas),
    policy: () => policy,
  };
  return (await check.run(context as unknown as CheckContext, [])) as Finding[];
}

onEachDatabase('open client certificates', {
  'only a valid imported or manual leaf for clients only raises it': async (database) => {
    await database.write(
      person(1, { account: 'server' }),
      person(2, { account: 'ann' }),
      person(3, { isRevoked: true }),
      person(4, { to: -1 }),
      person(5, { der: holderDer({ ...PERSON, isCa: true }) }),
      person(6, { der: holderDer({ purposes: ['serverAuth', 'clientAuth'] }) }),
      person(7, { ca: 'removed' }),
    );
    assert.equal(await run(database), []);
    await database.write(person(8, { account: 'manual', operator: 'ann' }));
    assert.is((await run(database)).length, 1);
    const issuers = [{ id: CA.id, keyId: 'k', untrusted: [{ fromMs: 0 }] }];
    await database.clear();
    await database.write(person(9));
    assert.equal(await run(database, { issuers }), []);
  },

  'it names what is open, until every way is closed': async (database) => {
    await database.write(person(1), person(2, { ca: `${CA.id}.0a1b` }));
    const profiles = new Map([
      ['web', profile(OID.serverAuth)],
      ['mesh', profile(OID.clientAuth)],
      ['any', profile(OID.anyExtendedKeyUsage)],
      ['vpn', profile(OID.clientAuth, ['manual'])],
      ['people', { ...profile(OID.clientAuth), allowedIdentifiers: ['cn:.+'] }],
    ]);
    const details = async (changes: Partial<Policy>) => {
      const findings = await run(database, { profiles, ...changes });
      return findings.map((finding) => finding.details!.join('\n'));
    };
    const [all, ...others] = await details({});
    assert.match(all!, /^the default .*\n.*"mesh".*\n.*"any".*\n.*CN=jdoe.*$/);
    assert.equal(others, []);
    assert.match((await details(imposing('mesh')))[0]!, /^.*"mesh".*\n.*CN=jdoe.*$/);
    for (const closed of [imposing('web'), imposing('vpn'), { externalAccountRequired: true }]) {
      assert.equal(await details(closed), []);
    }
  },

  'another CA counts only if it is under the same root': async (database) => {
    await database.write(person(1, { ca: 'vpn' }));
    const retired = { ...CA, id: 'vpn', rootPem: 'another root' };
    assert.equal(await run(database, { cas: [CA, retired] }), []);
    for (const change of [{ rootPem: CA.rootPem }, { issuesWithoutProfile: true }]) {
      const [finding] = await run(database, { cas: [CA, { ...retired, ...change }] });
      assert.is(finding!.ca, 'vpn');
    }
  },

  'an idle node keeps its example until that expires': async (database) => {
    await database.write(person(1));
    const findings = await run(database);
    const reader = counting(database.reader);
    assert.equal(await run({ ...database, reader }, {}, NOW + HOUR), findings);
    assert.is(reader.count, 1, 'it must read only the list of keys');
    assert.equal(await run(database, {}, NOW + 9 * HOUR), []);
  },
}).run();
