// What the commands that import and vouch do with each kind of response, and with odd files.

import { symlinkSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import { timestampBound } from '../../../../core/crdt/hlc.ts';
import { VOUCH_PAGE } from '../../../../core/features/revocation/index-lines.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { numberedIds } from '../../../../io/testing/parts.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { enter } from '../../../cli/testing/node-directory.ts';
import { crl, indexLine, leaf } from '../testing/leaves.ts';
import { BUG, pageOf, testCases } from '../testing/scripted-server.ts';
import { MAX_ITEM_LENGTH } from './contract.ts';

allowWarnings(
  'cannot list the holder',
  'cannot tell which certificates',
  'it is old',
  'lines were skipped',
  'may have revocations that no CRL has',
  'revoked.txt revokes serial numbers',
  'valid.txt lists valid certificates',
);

const LEAF = leaf('0a');
const IDS = numberedIds(VOUCH_PAGE);
const home = process.cwd();

test.before(() => {
  enter(tempDir(), {
    'a.pem': LEAF,
    '0b': LEAF,
    'crl.pem': toPem('X509 CRL', crl()),
    'revoked.txt': indexLine('R', '0A'),
    'valid.txt': indexLine('V', '0A'),
    'pki/index.txt': indexLine('V', '0A'),
    'pki/issued/a.pem': LEAF,
    'odd/notes': 'text',
    'odd/._notes': 'text',
    'broken/a.pem': LEAF,
  });
  symlinkSync('missing', 'broken/link');
  writeFileSync('longest.jsonl', `{"pem":"${'a'.repeat(MAX_ITEM_LENGTH - 10)}"}`);
  writeFileSync('too-long.jsonl', `{"pem":"${'a'.repeat(MAX_ITEM_LENGTH - 9)}"}`);
});
test.after(() => process.chdir(home));

const results = (outcome: string, more = {}) => ({ results: [{ serial: '0a', outcome, ...more }] });
const certs = (outcome: string, more = {}) => ({ 'POST /import/certs': results(outcome, more) });
const index = (outcome: string, more = {}) => ({ 'POST /import/index': results(outcome, more) });
const crlPage = (page: object) => ({
  'POST /import/crl': { results: [], next: null, ca: 'a', ...page },
});

/** A certificate that no CRL covers, which a node has imported at this time. */
function uncovered(serial: string, atMs: number, node: string, ca = 'a') {
  return { serial, ca, names: [], gap: 'no-crl', importedAt: `${timestampBound(atMs)}-${node}` };
}

const DEFAULTS = {
  ...certs('imported', { ca: 'a' }),
  ...crlPage({}),
  'GET /ca': pageOf({ id: 'a' }),
  'GET /import/coverage': pageOf(),
  'POST /revoke': { serial: '0a', names: [], reason: 0, revokedMs: 0, changed: true },
  'POST /import/vouch': { changed: true },
  'POST /import/lines/vouch': { changed: 1 },
};
const NOTHING_SENT = { code: 1, posts: [] };

testCases(test, DEFAULTS, {
  'an import needs permission': ['cert import a.pem', { trial: 403 }, NOTHING_SENT],
  'an interrupted import can be repeated': [
    'cert import a.pem',
    { 'POST /import/certs': 503 },
    { code: 1, has: /safe to repeat/ },
  ],
  'an invalid one cannot': [
    'cert import a.pem',
    { 'POST /import/certs': 400 },
    { code: 1, hasNot: /safe to repeat/ },
  ],
  'an unreadable file fails the import, but does not stop the others': [
    'cert import broken',
    {},
    { code: 1, has: /imported 1 certificate.*error: broken\/link/ },
  ],
  'an unrelated file is counted': [
    'cert import odd a.pem',
    {},
    { has: /skipped 1 file.*odd\/notes/, hasNot: /\._notes/ },
  ],
  'the longest line is sent': [
    'cert import longest.jsonl',
    certs('invalid'),
    { code: 1, has: /lines were skipped, with any revocations/ },
  ],
  'a longer one is skipped': [
    'cert import too-long.jsonl',
    {},
    { ...NOTHING_SENT, has: /too large/ },
  ],
  "the CA's own certificates explain an empty import": [
    'cert import a.pem',
    certs('ca-certificate'),
    { code: 1, has: /skipped 1 certificate: this CA's own/ },
  ],
  'an index.txt beside the directory is pointed out': [
    'cert import pki/issued',
    {},
    { has: /pki\/index.txt may have revocations/ },
  ],
  'but not if nothing was new': [
    'cert import pki/issued',
    certs('known', { ca: 'a' }),
    { hasNot: /warning/ },
  ],
  'a missing coverage report is a warning': [
    'cert import a.pem',
    { 'GET /import/coverage': 404 },
    { has: /warning: cannot tell which/ },
  ],
  'a bug in it is an error': ['cert import a.pem', { 'GET /import/coverage': BUG }, { code: 1 }],
  "another issuer's certificates are not reported": [
    'cert import crl.pem',
    { 'GET /import/coverage': pageOf(uncovered('01', 1, 'n', 'b')) },
    { hasNot: /warning/ },
  ],
  'a dry run needs no evidence for a certificate that it would revoke': [
    'cert import a.pem revoked.txt --dry-run',
    index('unmatched'),
    { has: /1 certificate and 1 revocation/, hasNot: /warning/ },
  ],
  "a parent's CRL is counted, and settles the lines of its index": [
    'cert import crl.pem valid.txt',
    {
      ...crlPage({ parent: { issuer: 'Root', imported: 2, warnings: ['it is old'] } }),
      ...index('parent-index'),
    },
    { has: /2 revocations.*parent Root.*1 file: it belongs to a parent.*crl.pem: it is old/ },
  ],
  '--trust-index needs an index': [
    'cert import a.pem --trust-index a',
    {},
    { code: 1, has: /not an index.txt/ },
  ],
  'a valid line without a certificate needs a review': [
    'cert import valid.txt',
    index('unmatched'),
    { has: /1 index line.*vouch --index-lines/, hasNot: /trust-index/ },
  ],
  'a revoked line of another certificate needs a comparison': [
    'cert import revoked.txt',
    index('mismatch'),
    { has: /1 revocation: .*akamu cert show/, hasNot: /vouch|trust-index/ },
  ],
  'a line that repeats the CRL is not reported': [
    'cert import crl.pem revoked.txt',
    { ...crlPage(results('imported', { ca: 'a' })), ...index('unmatched') },
    { hasNot: /skipped|warning/ },
  ],
  'nor is an expired one': ['cert import revoked.txt', index('expired'), { hasNot: /skipped/ }],

  'a number that is also a file is not revoked without a certificate': [
    'revoke 0b --without-certificate --ca a',
    {},
    { code: 2, has: /give 0x0b/ },
  ],
  'revoking a file imports it first': [
    'revoke a.pem',
    {},
    {
      posts: [{ certificates: [LEAF] }, { serial: '0a', reason: 0 }],
    },
  ],
  "a CA's file is not revoked": [
    'revoke a.pem',
    certs('ca-certificate'),
    { code: 1, has: /root-list/ },
  ],
  'nor is a file whose number is taken': [
    'revoke a.pem',
    certs('serial-taken', { ca: 'a.2' }),
    { code: 1, has: /revoke 0a --without-certificate --ca a --force/ },
  ],
  "nor is another issuer's file": [
    'revoke a.pem',
    certs('other-issuer', { detail: 'by B' }),
    { code: 1, has: /another issuer \(by B\)/ },
  ],
});

const UNVOUCHED = {
  'GET /import/coverage': pageOf(
    ...[uncovered('01', 1, 'n'), uncovered('02', 3, 'n'), uncovered('03', 2, 'n')],
    ...[uncovered('04', 1, 'm'), uncovered('05', 9, 'n', 'b')],
  ),
  'GET /import/lines': pageOf(
    ...[...IDS, 'other'].map((id) => {
      const ca = id === 'other' ? 'b' : 'a';
      return { id, serial: id, ca, status: 'valid', certificate: 'missing', notAfterMs: 0 };
    }),
  ),
};

for (const [line, posts] of [
  ['cert vouch --ca a', [{ serial: '02' }, { serial: '04' }]],
  ['cert vouch --ca a --index-lines', [{ ids: IDS }]],
] as const) {
  const none = { 'GET /import/coverage': pageOf(), 'GET /import/lines': pageOf() };
  testCases(
    test,
    { ...DEFAULTS, ...UNVOUCHED },
    {
      [`${line} covers what it lists`]: [`${line} --yes`, {}, { posts, has: /02 .*vouched for/ }],
      [`${line} needs confirmation`]: [line, {}, NOTHING_SENT],
      [`${line} needs permission`]: [`${line} --yes`, { trial: 403 }, NOTHING_SENT],
      [`${line} needs none for a dry run`]: [`${line} --dry-run`, { trial: 403 }, { posts: [] }],
      [`${line} needs a known CA`]: [
        `${line} --yes`,
        { 'GET /ca': pageOf(), 'GET /certs': pageOf() },
        NOTHING_SENT,
      ],
      [`${line} needs no confirmation if all is settled`]: [line, none, { has: /needs vouching/ }],
    },
  );
}

test.run();
