// What the commands that revoke and recall do with each kind of response, and with bad options.

import { test } from 'uvu';
import { RECALL_PAGE } from '../../../../core/features/revocation/recall.ts';
import { withStub } from '../../../../io/testing/builtin-stub.ts';
import { numberedIds } from '../../../../io/testing/parts.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { MAX_REVOKED } from '../actions.ts';
import { KEYS_AT_ONCE, PREVIEW } from '../selection-warnings.ts';
import { assertRun, BUG, pageOf, testCases } from '../testing/scripted-server.ts';

allowWarnings(
  'EST devices hold',
  'a key is blocked only once its',
  'cannot list the holder',
  'cannot list the other certificates',
  'no certificate or line of index.txt',
  'the compromised key is also in over',
  'the compromised key is also',
  'the compromised keys are also',
  'the recall old has',
  'these certificates',
  'with this name that only index.txt',
  'workloads hold',
);

const BULK = 'cert revoke --ca a --yes';
const RECALL = 'recall start --ca a --as r --yes';
const LOST = 'revoke 0a --without-certificate --ca a';
const REVOKED = { serial: '0a', names: [], reason: 1, revokedMs: 0, changed: true };
const WITHOUT_CERTIFICATE = { ...REVOKED, withoutCertificate: true };
const ITEM = { serial: '0a', names: ['a'], matchedName: 'a', state: 'valid', notAfterMs: 0 };
const LINE = { serial: '0b', subject: '/CN=a', ca: 'a', certificate: 'missing' };

/** A search that finds this many valid certificates. */
function finding(count: number, more: object = {}, next: string | null = null) {
  const items = numberedIds(count).map((serial) => ({ ...ITEM, serial, ...more }));
  const search = ({ state }: { state?: string }) =>
    state === 'untrusted' ? pageOf() : { items, next };
  return { 'GET /certs': search };
}

function recalls(state: object) {
  const counts = { waiting: 0, replaced: 0, revoked: 0, total: 0 };
  return { 'GET /recalls': pageOf({ id: 'r', ...counts, ...state }) };
}

/** The first search has only the certificate with the address. */
function sharingAccount(more: object) {
  const search = ({ state, account }: { state?: string; account?: string }) => {
    const item = { ...ITEM, account: 'x', ...more };
    return state === 'untrusted' ? pageOf() : pageOf(account ? { ...item, serial: '0b' } : item);
  };
  return { 'GET /certs': search };
}

/** Each selected certificate shares its key with one that is not selected. */
function sharingKeys(count: number) {
  const search = ({ state, key }: { state?: string; key?: string }) => {
    if (state !== 'valid') return pageOf();
    const keys = key?.split(',') ?? numberedIds(count);
    return pageOf(
      ...keys.map((each) => ({ ...ITEM, serial: key ? `ff${each}` : each, key: each })),
    );
  };
  return { 'GET /certs': search };
}

const DEFAULTS = {
  ...finding(1),
  'GET /ca': pageOf({ id: 'a' }),
  'GET /import/lines': pageOf(),
  'GET /certs/0a/same-holder': { items: [] },
  'POST /revoke': { ...REVOKED, sameKey: null },
  'POST /revoke-serial': WITHOUT_CERTIFICATE,
  'POST /recalls/r': ({ serials }: { serials: string[] }) => ({ current: serials.length }),
};

for (const [holder, more] of Object.entries({
  'an operator or an ACME client': {},
  'a workload': { enrollment: 'est-token', workload: { issuer: 'i', subject: 's' } },
})) {
  testCases(test, DEFAULTS, {
    [`an address of ${holder} selects nothing else of its account`]: [
      'cert revoke --exact-name a@example.com --yes',
      sharingAccount(more),
      { posts: [{ serial: '0a', reason: 0 }] },
    ],
  });
}

for (const line of ['cert revoke --ca a', 'recall start --ca a --as r']) {
  const yes = `${line} --yes`;
  const refused = { code: 1, posts: [] };
  testCases(test, DEFAULTS, {
    [`${line} needs a valid reason`]: [`${yes} --reason 7`, {}, { code: 2, posts: [] }],
    [`${line} needs permission`]: [yes, { trial: 403 }, refused],
    [`${line} needs confirmation`]: [line, {}, refused],
    [`${line} sends people to their provider`]: [
      yes,
      finding(1, { enrollment: 'e', person: 'p' }),
      { has: /people hold 1.* provider/, hasNot: /deactivate/ },
    ],
    [`${line} goes on if it cannot list the others with a compromised key`]: [
      `${yes} --reason keyCompromise`,
      {
        'GET /certs': (query: { key?: string; state?: string }) =>
          query.key === 'k' ? 503 : finding(1, { key: 'k' })['GET /certs'](query),
      },
      { has: /warning: cannot list the other certificates/ },
    ],
    [`${line} checks every key, however many there are`]: [
      `${yes} --reason keyCompromise`,
      sharingKeys(KEYS_AT_ONCE + 1),
      { has: new RegExp(`keys are also in ${KEYS_AT_ONCE} valid.*key is also in 1 valid`) },
    ],
    [`${line} warns of devices`]: [yes, finding(2, { enrollment: 'e' }), { has: /devices hold 2/ }],
  });
}

testCases(test, DEFAULTS, {
  'a bulk revocation needs a filter': ['cert revoke --yes', {}, { code: 2, posts: [] }],
  'too many matches revoke nothing': [
    BULK,
    finding(MAX_REVOKED + 1, {}, 'more'),
    { code: 1, has: /narrower filter/, posts: [] },
  ],
  'no match is explained, and is valid JSON': [
    'cert revoke --ca a --json',
    finding(0),
    { has: /"revoked": ?\[\].*nothing to revoke/, hasNot: /SERIAL/ },
  ],
  'a full preview has each certificate and each failure': [
    BULK,
    { ...finding(PREVIEW), 'POST /revoke': 503 },
    { code: 1, has: new RegExp(`(status 503.*){${PREVIEW}}`), hasNot: /more|"failed"/ },
  ],
  'a longer preview counts the rest': [
    BULK,
    { ...finding(PREVIEW + 1), 'POST /revoke': 503 },
    { code: 1, has: /and 1 more.*error: and 1 more/ },
  ],
  'a bug is not counted as a failed revocation': [
    BULK,
    { 'POST /revoke': BUG },
    { code: 1, has: /a bug/, hasNot: /1 failed/ },
  ],
  'a bulk revocation says that a holder may come back': [
    BULK,
    { 'POST /revoke': { ...REVOKED, names: ['printer'], enrollment: 'e' } },
    { has: /printer: \w/ },
  ],
  'holders with the same advice share one note': [
    BULK,
    {
      ...finding(2),
      'POST /revoke': ({ serial }: { serial: string }) => ({
        ...REVOKED,
        names: [`n${serial}`],
        enrollment: 'login',
      }),
    },
    { has: /n\w+, n\w+: This person/, hasNot: /This person.*This person/ },
  ],
  'a revocation by name points to the lost certificates of this CA': [
    `${BULK} --name a`,
    { 'GET /import/lines': pageOf(LINE, { ...LINE, ca: 'b' }, { ...LINE, certificate: 'valid' }) },
    { has: /1 certificate with this name.*revoke 0b --without-certificate --ca a/ },
  ],
  'an operator who may not read those lines can still revoke': [
    `${BULK} --name a`,
    { 'GET /import/lines': 403 },
    { hasNot: /index.txt/ },
  ],
  'any other failure to read them revokes nothing': [
    `${BULK} --name a`,
    { 'GET /import/lines': 503 },
    { code: 1, posts: [] },
  ],
  'a failed revocation is not reported as an unknown certificate': [
    'revoke 0a',
    { 'POST /revoke': 503 },
    { code: 1, has: /status 503/, hasNot: /not found/ },
  ],
  'a failure to list the other certificates is only a warning': [
    'revoke 0a',
    { 'POST /revoke': REVOKED, 'GET /certs/0a/same-holder': 503, 'GET /certs/0a': 503 },
    { has: /warning: .*holder's other.*is revoked.*warning: .*compromised key/ },
  ],
  "a bug in listing the holder's certificates is an error": [
    'revoke 0a',
    { 'GET /certs/0a/same-holder': BUG },
    { code: 1, has: /a bug/ },
  ],
  'so is one in listing those with the same key': [
    'revoke 0a',
    { 'POST /revoke': REVOKED, 'GET /certs/0a': BUG },
    { code: 1, has: /a bug/ },
  ],
  'the certificates with the same key come from the response, without a search': [
    'revoke 0a',
    {
      'POST /revoke': { ...REVOKED, sameKey: { items: [{ ...ITEM, key: 'k' }], isCapped: true } },
      'GET /certs/0a': BUG,
    },
    { has: /key is also in over 1 valid certificate.*cert revoke --key k / },
  ],
  'a shared name is pointed out': [
    'revoke 0a',
    { 'GET /certs/0a/same-holder': { items: [], sharedName: 'ann' } },
    { has: /cert list --exact-name ann/, hasNot: /still has/ },
  ],
  'no certificate is looked up for a number that was revoked without one': [
    LOST,
    { 'GET /certs/0a/same-holder': BUG, 'GET /certs/0a': BUG },
    { has: /typos/, hasNot: /not blocked/ },
  ],
  'a number that turns out to be stored gets no warning': [
    `${LOST} --reason 1`,
    { 'POST /revoke-serial': { ...REVOKED, sameKey: null } },
    { hasNot: /warning/ },
  ],
  'a recall says that it replaces the terms of an earlier one': [
    RECALL,
    finding(2, { recall: { id: 'old', revokeMs: 0 } }),
    { has: /the recall old has 2 of these/ },
  ],
  'a recall reports its count as JSON': [`${RECALL} --json`, {}, { has: /"recalled": ?1/ }],
  'a recall of one full batch takes one request': [
    RECALL,
    finding(RECALL_PAGE),
    {
      posts: [{ reason: 4, revokeReplaced: false, serials: numberedIds(RECALL_PAGE) }],
      hasNot: /{| of /,
    },
  ],
  'a recall that fails at once has nothing to resume': [
    RECALL,
    { 'POST /recalls/r': 503 },
    { code: 1, hasNot: /the rest/ },
  ],
  'a recall adds up the certificates that no CRL would list': [
    RECALL,
    {
      ...finding(RECALL_PAGE + 1),
      'POST /recalls/r': { current: 1, unlisted: { count: 2, cause: 'c' } },
    },
    { code: 1, has: /would list 4 of them/ },
  ],
  'a recall is listed as ending': [
    'recall list',
    recalls({ isOver: true, isEnding: true }),
    { has: / ending .*--progress waiting/ },
  ],
  'and then as ended': ['recall list', recalls({ isOver: true }), { has: / ended / }],
  'a recall with nothing valid has no deadline': [
    'recall list',
    recalls({ valid: 0, revokeMs: 0 }),
    { has: / none / },
  ],
});

test('a slow recall reports its progress every five seconds', () => {
  let nowMs = 0;
  const slowly = () => {
    nowMs += 2_500;
    return { current: RECALL_PAGE };
  };
  const script = { ...DEFAULTS, ...finding(3 * RECALL_PAGE + 1), 'POST /recalls/r': slowly };
  const expected = { has: /recalled 400 of 601/, hasNot: /recalled (0|200|600) of/ };
  return withStub(
    performance,
    'now',
    () => nowMs,
    () => assertRun(RECALL, script, expected),
  );
});

test.run();
