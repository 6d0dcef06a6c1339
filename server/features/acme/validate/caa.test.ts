// CAA (RFC 8659, RFC 8657): a table of decisions, then tree climbing against the test DNS server.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type {
  CaaQuestion,
  ValidationRequest,
  ValidationResult,
} from '../../../../core/features/acme/contract/validation.ts';
import type { CaaProperty } from '../../../../io/dns/response.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { caaRefusal } from './caa.ts';
import type { ValidationLimits } from './limits.ts';
import { ChallengeWorld, expectFailure, SHORT } from './testing/challenge-world.ts';

// The validator starts the CAA lookup early, and awaits its failure later.
allowWarnings('TOLERATED features/acme/validate/validator.ts');

const world = new ChallengeWorld();
const ACCOUNT = 'https://ca.test/acme/account/1';
const QUESTION: CaaQuestion = {
  identifier: { type: 'dns', value: 'www.good.test' },
  wildcard: false,
  type: 'http-01',
  accountUrl: ACCOUNT,
  caaIdentities: ['ca.test', 'alias.test'],
};
const WILD: Partial<CaaQuestion> = { wildcard: true, type: 'dns-01' };
const MAIL: Partial<CaaQuestion> = {
  identifier: { type: 'email', value: 'a@now.test' },
  type: 'email-reply-00',
};

test.before(() => world.open());
test.after(() => world.close());

/** `!tag value` is a critical property. */
function properties(...lines: readonly string[]): readonly CaaProperty[] {
  return lines.map((line) => {
    const [, mark, tag, value] = /^(!?)(\S+) ?([\s\S]*)$/.exec(line)!;
    return { critical: mark === '!', tag: tag!, value: value! };
  });
}

/** The records that forbid issuance, a pattern for the reason, and overrides for the request. */
const REFUSED: readonly (readonly [readonly string[], RegExp, Partial<CaaQuestion>?])[] = [
  [['issue ;'], /no CA may issue/],
  [['issue '], /no CA may issue/],
  [['issue other.test'], /only "other\.test" may issue/],
  [['issue other.test', 'issue third.test'], /"other\.test" may issue; only "third\.test"/],
  [['issue ca.test.evil.test'], /only "ca\.test\.evil\.test"/],
  [['issue sub.ca.test'], /only "sub\.ca\.test"/],
  [['issue ca test'], /malformed value/],
  [['issue ca..test'], /malformed value/],
  [['issue ca.test; accounturi'], /malformed value/],
  [['issue ca.test; =x'], /malformed value/],
  [['issue ca.test;; a=b'], /malformed value/],
  [['issue ca.test accounturi=x'], /malformed value/],
  [['issue %%%%%'], /malformed value "%%%%%"/],
  [['issue ca.test\u0000'], /malformed value "ca\.test\?"/],
  [['!unknown x', 'issue ca.test'], /unknown critical property "unknown"/],
  [['!tbs x', 'issue ca.test'], /unknown critical property "tbs"/],
  [[`issue ca.test; accounturi=${ACCOUNT}2`], /only account/],
  [[`issue ca.test; accounturi=${ACCOUNT}; accounturi=${ACCOUNT}`], /only account/],
  [['issue ca.test; accounturi='], /only account ""/],
  [['issue ca.test; validationmethods=dns-01'], /only validation methods "dns-01"/],
  [['issue ca.test; validationmethods=dns-01,http-01'], /only validation/, { type: 'tls-alpn-01' }],
  [['issue ca.test; validationmethods='], /only validation methods ""/],
  [['issue ca.test; validationmethods=http-01; validationmethods=http-01'], /only validation/],
  [['issuewild other.test', 'issue ca.test'], /only "other\.test"/, WILD],
  [['issuewild ;', 'issue ca.test'], /no CA may issue \(tag issuewild, which overrides/, WILD],
  [['issue other.test', 'issuewild ca.test'], /only "other\.test"/],
  [['issue other.test'], /only "other\.test" may issue \(tag issue\)/, WILD],
  [['issuemail other.test', 'issue ca.test'], /"other\.test" .*\(tag issuemail\)/, MAIL],
  [['issuemail ca.test; validationmethods=smime-01'], /only validation methods/, MAIL],
];

const ALLOWED: readonly (readonly [readonly string[], Partial<CaaQuestion>?])[] = [
  [['issue ca.test']],
  [['issue CA.Test']],
  [['issue alias.test']],
  [['issue \t ca.test \t ;']],
  [['issue other.test', 'issue ca.test']],
  [['issue ;', 'issue ca.test']],
  [['issue ca.test; anything=goes; else=1']],
  [[`issue ca.test; accounturi=${ACCOUNT}`]],
  [[`issue ca.test;accounturi = ${ACCOUNT};validationmethods=dns-01,http-01`]],
  [['issue ca.test; VALIDATIONMETHODS=http-01']],
  [[`issue ca.test; accounturi=${ACCOUNT}2`, `issue ca.test; accounturi=${ACCOUNT}`]],
  [['iodef mailto:security@good.test']],
  [['!iodef mailto:security@good.test']],
  [['!issue ca.test']],
  [['!issuemail ;']],
  [['unknown x']],
  [['issuewild ;']],
  [['issuewild other.test', 'issue ca.test']],
  [['issuewild ca.test', 'issue other.test'], WILD],
  [['issue ca.test'], WILD],
  [['issue other.test', 'issuewild ;'], MAIL],
  [['issue ;', 'issuemail ca.test; validationmethods=email-reply-00'], MAIL],
  [[]],
];

test('RFC 8659 §4: record sets that forbid issuing', () => {
  for (const [lines, reason, changes] of REFUSED) {
    const refusal = caaRefusal(properties(...lines), { ...QUESTION, ...changes });
    assert.match(refusal ?? `allowed by ${lines}`, reason);
  }
});

test('RFC 8659 §4: record sets that allow issuing', () => {
  for (const [lines, changes] of ALLOWED) {
    const refusal = caaRefusal(properties(...lines), { ...QUESTION, ...changes });
    assert.is(refusal, undefined, lines.join());
  }
});

const right = (
  name: string,
  changes: Partial<ValidationRequest> = {},
  limits: Partial<ValidationLimits> = {},
): Promise<ValidationResult> =>
  world
    .validator({ limits })
    .validate(world.request('http-01', name, { caaIdentities: ['ca.test'], ...changes }));

const issue = (value: string, flags = 0, tag = 'issue') => [{ flags, tag, value }];

test('a record that forbids issuance is a permanent failure that names its owner', async () => {
  world.dns.set('deep.down.no.test', 'A', ['127.0.0.1']);
  world.dns.set('no.test', 'CAA', issue('other.test'));
  const before = world.dns.queries.length;
  const result = await world
    .validator()
    .validate(world.request('http-01', 'deep.down.no.test', { caaIdentities: ['ca.test'] }));
  expectFailure(
    result,
    'caa',
    /CAA record at no\.test prevents issuance: only "other\.test" may issue \(tag issue\)$/,
  );
  assert.not('mayPass' in result);
  const queries = world.dns.queries.slice(before).filter((line) => line === 'no.test CAA');
  assert.is(queries.length, 1);
});

test('RFC 8659 §3: the nearest record set counts, not one above it', async () => {
  world.dns.set('www.near.test', 'A', ['127.0.0.1']);
  world.dns.set('near.test', 'CAA', issue('ca.test'));
  world.dns.set('test', 'CAA', issue('other.test'));
  assert.equal(await right('www.near.test'), { ok: true });
  world.dns.set('www.near.test', 'CAA', issue(';'));
  expectFailure(
    await right('www.near.test'),
    'caa',
    /CAA record at www\.near\.test prevents issuance: no CA/,
  );
  world.dns.delete('test', 'CAA');
});

test('RFC 8659 §3: a name with many labels is searched up to the TLD', async () => {
  const name = `${'a.'.repeat(20)}top`;
  world.dns.set(name, 'A', ['127.0.0.1']);
  world.dns.set('top', 'CAA', issue('other.test'));
  expectFailure(await right(name), 'caa', /CAA record at top prevents issuance:/);
  world.dns.delete('top', 'CAA');
  assert.equal(await right(name), { ok: true });
});

test('RFC 8659 §4.1: the critical flag is the highest bit', async () => {
  world.dns.set('flag.test', 'A', ['127.0.0.1']);
  world.dns.set('flag.test', 'CAA', issue('x', 128, 'future'));
  expectFailure(await right('flag.test'), 'caa', /unknown critical property "future"/);
  world.dns.set('flag.test', 'CAA', issue('x', 1, 'future'));
  assert.equal(await right('flag.test'), { ok: true });
  world.dns.set('flag.test', 'CAA', issue('x', 0, 'critical'));
  assert.equal(await right('flag.test'), { ok: true });
});

test('a failed lookup at any level denies issuance', async () => {
  world.dns.set('www.broken.test', 'A', ['127.0.0.1']);
  const detail = /looking up CAA for (www\.)?broken\.test/;
  for (const how of ['SERVFAIL', 'REFUSED', 'NOTIMP'] as const) {
    world.dns.misbehave('broken.test', how, 'CAA');
    expectFailure(await right('www.broken.test'), 'dns', detail);
  }
  world.dns.misbehave('broken.test', 'silent', 'CAA');
  assert.not.ok((await right('www.broken.test', {}, SHORT)).ok);
  // The challenge itself may exceed such a short timeout, so the reason is checked without it.
  const question = { ...QUESTION, identifier: { type: 'dns', value: 'www.broken.test' } } as const;
  expectFailure(await world.validator({ limits: SHORT }).permit([question]), 'dns', detail);
});

test('CAA is not checked without identities, nor for IP addresses', async () => {
  world.dns.set('free.test', 'A', ['127.0.0.1']);
  world.dns.set('free.test', 'CAA', issue(';'));
  assert.equal(await right('free.test', { caaIdentities: [] }), { ok: true });
  assert.equal(await right('127.0.0.1'), { ok: true });
  assert.not(world.dns.queries.includes('free.test CAA'));
});

test('all names are checked before signing, and a forbidden one is reported', async () => {
  world.dns.set('now.test', 'CAA', issue('ca.test; validationmethods=http-01'));
  const caaIdentities = ['ca.test'];
  const check = (value: string, more: Partial<CaaQuestion> = {}): CaaQuestion => {
    return { ...QUESTION, caaIdentities, identifier: { type: 'dns', value }, ...more };
  };
  const { type: _, ...unknown } = check('now.test');
  const validator = world.validator();
  assert.equal(await validator.permit([check('now.test'), check('unspoken.test')]), { ok: true });
  expectFailure(await validator.permit([unknown]), 'caa', /only validation methods "http-01"/);
  world.dns.set('now.test', 'CAA', issue('ca.test; validationmethods='));
  expectFailure(await validator.permit([unknown]), 'caa', /only validation methods ""/);
  world.dns.set('now.test', 'CAA', issue('other.test'));
  const result = await validator.permit([check('unspoken.test'), check('a.now.test')]);
  expectFailure(
    result,
    'caa',
    /^the CAA record at now\.test prevents issuance: only "other\.test" may issue \(tag issue\)$/,
  );
  world.dns.misbehave('broken.test', 'SERVFAIL', 'CAA');
  expectFailure(await validator.permit([check('broken.test')]), 'dns', /looking up CAA/);
  world.dns.set('now.test', 'CAA', issue('other.test', 0, 'issuemail'));
  expectFailure(
    await validator.permit([check('', MAIL)]),
    'caa',
    /^the CAA record at now\.test prevents issuance: only "other/,
  );
  const mail = world.request('http-01', '', { ...MAIL, type: 'email-reply-00', caaIdentities });
  expectFailure(await validator.validate(mail), 'caa', /^the CAA record at now\.test/);
});

test('RFC 8659 §4.2: an empty value forbids all issuers on its own, and has no effect next to another', async () => {
  world.dns.set('empty.test', 'A', ['127.0.0.1']);
  world.dns.set('empty.test', 'CAA', issue(''));
  expectFailure(
    await right('empty.test'),
    'caa',
    /CAA record at empty\.test prevents issuance: no CA may issue/,
  );
  world.dns.set('empty.test', 'CAA', [...issue(''), ...issue('ca.test'), ...issue('', 0, 'iodef')]);
  assert.equal(await right('empty.test'), { ok: true });
  world.dns.set('empty.test', 'CAA', issue('', 128, 'future'));
  expectFailure(await right('empty.test'), 'caa', /unknown critical property "future"/);
});

test('RFC 8659 §3: the record set of a CNAME target counts', async () => {
  world.dns.set('alias.cname.test', 'CNAME', ['real.cname.test']);
  world.dns.set('real.cname.test', 'A', ['127.0.0.1']);
  world.dns.set('real.cname.test', 'CAA', issue('other.test'));
  expectFailure(await right('alias.cname.test'), 'caa', /only "other\.test"/);
});

test.run();
