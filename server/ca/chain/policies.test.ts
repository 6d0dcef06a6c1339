// Chains from other tools, and constraints of our own. OpenSSL verifies the leaves.

import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { constraintViolation } from '../../../core/lib/names/name-constraints.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { skipIf } from '../../../core/testing/skip.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { type CertifyOptions, OpensslPki } from '../../../tools/rig/openssl-pki.ts';
import { NO_OPENSSL } from '../../../tools/rig/requirements.ts';
import { issueToServer } from '../../features/own-tls/own-certificate.ts';
import type { OpenedCa } from '../ca.ts';
import type { AuthorityConfig } from '../config.ts';
import { leafOf } from '../testing/leaf.ts';
import { openCa } from '../testing/open-ca.ts';

const test = skipIf(suite(), NO_OPENSSL);

const pki = new OpensslPki(tempDir());
const [A, B, C] = ['1.3.6.1.4.1.32473.1', '1.3.6.1.4.1.32473.2', '1.3.6.1.4.1.32473.3'];
const ANY = '2.5.29.32.0';
const REQUIRED = 'policyConstraints=critical,requireExplicitPolicy:0';
const SETTINGS = { id: 'default', commonName: 'CA', keyType: 'ec:P-256' } as const;

function open(name: string, more: Partial<AuthorityConfig> = {}): OpenedCa {
  const files = { keyFile: pki.path(`${name}.key`), certFile: pki.path(`${name}.pem`) };
  const config = { ...SETTINGS, ...files, validityDays: 90, caValidityYears: 10, ...more };
  return openCa(config, { nowMs: Date.now(), random: randomBytes });
}

/** Opens the lowest CA of three tiers. */
function under(root: CertifyOptions, upper: CertifyOptions, issuing: CertifyOptions): OpenedCa {
  const chain = [
    pki.certify('root', root),
    pki.certify('upper', { by: 'root', ...upper }),
    pki.certify('issuing', { by: 'upper', ...issuing }),
  ];
  writeFileSync(pki.path('issuing.pem'), chain.join(''));
  return open('issuing');
}

test('RFC 5280 §6.1: leaves carry the policies that the chain requires, and no others', () => {
  const of = (...oids: readonly string[]) => `certificatePolicies=${oids.join(',')}`;
  const cases: readonly [upper: string[], issuing: string[], expected?: string[]][] = [
    [[of(A)], [of(A)]],
    [[of(A), 'policyConstraints=requireExplicitPolicy:3'], [of(A)]],
    [[of(A), 'policyConstraints=requireExplicitPolicy:2'], [of(A)], [A]],
    [[of(ANY)], [of(A), REQUIRED], [A]],
    [[of(A, B), REQUIRED], [of(B, C)], [B]],
    [[of(A), REQUIRED], [of(ANY)], [A]],
    [[of(ANY), REQUIRED], [of(ANY)], [ANY]],
    [[of(A), REQUIRED, `policyMappings=${A}:${B}`], [of(A, B)], [B]],
    [[of(A), `${REQUIRED},inhibitPolicyMapping:0`], [of(A), `policyMappings=${A}:${B}`], []],
    [[of(A), REQUIRED, 'inhibitAnyPolicy=0'], [of(ANY)], []],
    [[of(A), REQUIRED, 'inhibitAnyPolicy=1'], [of(ANY)], [A]],
    [[of(A), REQUIRED], [of(B)], []],
  ];
  for (const [upper, issuing, expected] of cases) {
    const ca = under({}, { extensions: upper }, { extensions: issuing });
    const what = `${upper} above ${issuing}`;
    assert.equal(ca.limits.policies, expected, what);
    const isHopeless = expected?.length === 0;
    const rejection = pki.rejection(leafOf(ca) + ca.chainPem, ca.rootPem!);
    assert.is(rejection, isHopeless ? 'no explicit policy' : undefined, what);
    assert.is(/no certificate policy/.test(JSON.stringify(ca.warnings(Date.now()))), isHopeless);
  }
});

test('a chain with negative or zero serial numbers and a padded keyUsage issues', () => {
  const padded = { extensions: ['keyUsage=critical,DER:03:03:07:06:00'] };
  const ca = under({ serial: '-0x7a01' }, { serial: '0' }, { serial: '-1', ...padded });
  assert.is(ca.issuer.certificate.serial, '-01');
  assert.is(pki.rejection(leafOf(ca) + ca.chainPem, ca.rootPem!), undefined);
});

test('a CA that is not valid yet says so', () => {
  const ca = under({}, {}, {});
  const nowMs = Date.now() - 100 * DAY_MS;
  assert.match(ca.warnings(nowMs)[0]!.message, 'is not valid until');
  assert.throws(() => issueToServer(['https://a.test'], ca, 90, nowMs), /is not valid until 20/);
});

test('RFC 5280 §4.2.1.10: clients reject what a constrained CA signs for other names', () => {
  const verdicts = (name: string, nameConstraints: readonly string[]) => {
    const ca = open(`${name}/ca`, { nameConstraints });
    const names = [
      ...['corp.test', 'a.corp.test', 'evilcorp.test'].map((value) => ({ type: 'dns', value })),
      ...['10.1.0.1', '10.16.0.1', 'fd00::1'].map((value) => ({ type: 'ip', value })),
    ] as readonly Identifier[];
    const accepted = names.filter((each) => {
      const isAccepted = pki.rejection(leafOf(ca, each) + ca.chainPem, ca.rootPem!) === undefined;
      assert.is(constraintViolation(ca.limits.names, each) === undefined, isAccepted, each.value);
      return isAccepted;
    });
    assert.is(ca.limits.names.length, 2, 'both the root and the intermediate have them');
    return accepted.map(({ value }) => value);
  };
  assert.equal(verdicts('names', ['corp.test']), ['corp.test', 'a.corp.test']);
  assert.equal(verdicts('networks', ['10.0.0.0/12']), ['10.1.0.1']);
  assert.equal(verdicts('both', ['*.corp.test', 'fd00::/8']), ['a.corp.test', 'fd00::1']);
});

test.run();
