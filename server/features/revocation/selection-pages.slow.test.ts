// An incident in a real browser, by keyboard, on two nodes: search, preview, and revoke or recall.
// Skipped without Chromium.

import * as assert from 'uvu/assert';
import { RECALL_PAGE } from '../../../core/features/revocation/recall.ts';
import { assertSameList, numberedIds } from '../../../io/testing/parts.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import { UI } from '../../console/paths.ts';
import { type Chromium, suiteInChromium } from '../../console/testing/chromium.ts';
import { find, Visit } from '../../console/testing/visit.ts';
import { Member } from '../../testing/member.ts';
import { akamuAt, currentCrl, runRecallJob } from './testing/commands.ts';
import { importCertificates } from './testing/imported.ts';

allowWarnings('imported certificates that may have', 'imports-uncovered');

const ALL = numberedIds(300, '0a');
const isHit = (index: number): boolean => index % 5 === 0;
const HIT = ALL.filter((_, index) => isHit(index));
const LIMIT_MS = 60_000;

/** The certificates come from `other`, and the browser talks only to the second node. */
async function withIncident(
  start: () => Promise<Chromium>,
  run: (visit: Visit, other: Member) => Promise<void>,
): Promise<void> {
  const directory = tempDir();
  const open = (name: string, peers: string[]) =>
    Member.start({ directory, name, gossip: { peers, intervalSecs: 1 } });
  const other = await open('a', []);
  const visit = new Visit(await start(), await open('b', [other.url]));
  try {
    await visit.listen();
    await importCertificates(other, ALL, (at) => `h${at}.${isHit(at) ? 'dmz' : 'office'}.test`);
    await visit.logInAs({ name: 'jane', role: 'ca_operations' });
    await run(visit, other);
  } finally {
    await Promise.allSettled([visit.close(), other.close()]);
  }
}

async function search(visit: Visit, name: string): Promise<void> {
  await visit.open(`${UI}/certificates`);
  await visit.fill('.filters [name=name]', name);
  await visit.pressOn('.filters [name=name]');
  await visit.browser.until('location.search');
}

async function preview(visit: Visit, action: string, name: string, fields = {}): Promise<void> {
  await search(visit, name);
  await visit.pressOn(`[data-open^=${action}]`);
  for (const [field, value] of Object.entries<string>(fields))
    await visit.fill(`[open] [name=${field}]`, value);
  await visit.pressOn('[open] button.strong');
  await visit.browser.until(find('[data-batch]'));
}

/** The serial numbers on each of the two pages of the preview. */
async function pageThrough(visit: Visit): Promise<string[][]> {
  const shown = () =>
    visit.browser.run<string[]>(`[...document.querySelectorAll('#selection td:first-child a')]
      .filter((a) => a.checkVisibility()).map((a) => a.href.split('/').at(-1))`);
  const first = await shown();
  await visit.pressOn('[data-turn="1"]');
  return [first, await shown()];
}

async function assertOnCrl(member: Member, serials: readonly string[]): Promise<void> {
  const listed = async () => (await currentCrl(member)).revoked.map(({ serial }) => serial).sort();
  await until(
    async () => (await listed()).length >= serials.length,
    () => 'the CRL is incomplete',
    LIMIT_MS,
  );
  assertSameList(await listed(), serials, 'the CRL');
}

async function recalled(member: Member, recall: string): Promise<string[]> {
  const out = await akamuAt(member, [
    'cert',
    'list',
    '--recall',
    recall,
    '--limit',
    '999',
    '--json',
  ]);
  return JSON.parse(out)
    .items.map(({ serial }: { serial: string }) => serial)
    .sort();
}

suiteInChromium('an incident in the console', (test, start) => {
  test('exactly the 60 previewed certificates of 300 reach the CRL of both nodes', () =>
    withIncident(start, async (visit, other) => {
      await preview(visit, 'revoke', '*.dmz.test', { reason: '1' });
      await visit.shows('#selection', 'Permanently revoke 60 certificates? Reason: keyCompromise');
      await visit.shows('main', 'The compromised key is also in 240 valid certificates');
      const pages = await pageThrough(visit);
      assert.equal([pages[0]!.length, pages.flat().sort()], [50, HIT]);
      await importCertificates(other, ['0b01'], () => 'late.dmz.test');
      await visit.pressOn('[data-batch]');
      await visit.shows('#batches', 'Finished: 60 of 60 certificates revoked.');
      for (const member of [other, visit.node]) await assertOnCrl(member, HIT);
      assert.ok((await currentCrl(other)).revoked.every(({ reason }) => reason === 1));
      const audit = [
        'audit',
        'list',
        '--actor',
        'jane',
        '--text',
        'dmz.test',
        '--limit',
        '99',
        '--json',
      ];
      assert.is((await akamuAt(visit.node, audit)).trim().split('\n').length, 60);

      await preview(visit, 'revoke', '*.dmz.test');
      await visit.shows('#selection', 'Permanently revoke 1 certificate?');
      assert.is(await visit.browser.run(`${find('#batches')}.innerText`), '');
      assert.equal(visit.browser.troubles, []);
    }));

  test('a recall covers exactly the 60 too, and revokes them at its deadline', () =>
    withIncident(start, async (visit, other) => {
      await preview(visit, 'recall', '*.dmz.test', { as: 'incident', revokeIn: '0' });
      await visit.shows(
        '#selection',
        'Ask clients to renew 60 certificates now, and revoke each on',
      );
      assert.equal((await pageThrough(visit)).flat().sort(), HIT);
      await importCertificates(other, ['0b01'], () => 'late.dmz.test');
      await visit.pressOn('[data-batch]');
      await visit.shows('#batches', 'Finished: 60 of 60 certificates recalled as incident.');
      assertSameList(await recalled(other, 'incident'), HIT, 'the recall');
      await runRecallJob(other);
      await assertOnCrl(visit.node, HIT);
      assert.equal(visit.browser.troubles, []);
    }));

  test('an auditor is offered neither, and is refused a preview and its requests', () =>
    withIncident(start, async (visit, other) => {
      allowWarnings('access denied');
      await preview(visit, 'revoke', '*.dmz.test');
      await akamuAt(visit.node, ['operator', 'role', 'jane', '--role', 'auditor']);
      await visit.pressOn('[data-batch]');
      await visit.shows('#batches', 'at least 0 of 60');
      await visit.shows('#batches', 'jane has the auditor role');
      await search(visit, '*.dmz.test');
      await visit.shows('.total', '60 certificates');
      assert.is(await visit.browser.run(`${find('[data-open]')}`), null);
      for (const action of ['revoke', 'recall']) {
        await visit.open(`${UI}/${action}?name=*.dmz.test&reason=1`);
        await visit.shows('h1', 'Access denied');
      }
      await assertOnCrl(other, []);
    }));

  test('after a lost response, an ended session or a closed tab, it says where it stopped', () =>
    withIncident(start, async (visit, other) => {
      await preview(visit, 'revoke', '*.dmz.test');
      Object.assign(visit, {
        spared: 20,
        loss: (reply) => reply.writeHead(502).end(),
      } satisfies Partial<Visit>);
      await visit.pressOn('[data-batch]');
      await visit.shows('#batches', 'Not finished: at least 20 of 60 certificates revoked.');
      await visit.shows('#batches', 'response did not arrive (status 502). It is safe to continue');

      // These responses never come, and the page is left in the middle.
      Object.assign(visit, { spared: 10, loss: () => {} });
      await visit.pressOn('#batches button');
      await visit.shows('#batches label', '30 of 60');
      await visit.browser.until(`Object.values(localStorage)[0].includes('"done":30')`);
      await visit.open(`${UI}/accounts`);
      await visit.shows('#batches', 'at least 30 of 60');

      visit.loss = undefined;
      await visit.endSession();
      await visit.pressOn('#batches button');
      await visit.shows('#login [role=alert]', 'ended before the action was finished');
      const { token } = visit;
      await visit.logInAs({ name: 'bob', role: 'administrator' });
      assert.is(await visit.browser.run(`${find('#batches')}.innerText`), '', "it is jane's");
      visit.token = token;
      await visit.open(`${UI}/login`);
      await visit.logIn();
      await importCertificates(other, ['0b01'], () => 'late.dmz.test');
      await visit.pressOn('#batches button');
      await visit.shows('#batches', 'Finished: 60 of 60');
      await assertOnCrl(other, HIT);
    }));

  test('a recall in several requests continues under its name, and counts what has changed', () =>
    withIncident(start, async (visit, other) => {
      await preview(visit, 'recall', '.test', { as: 'all' });
      await visit.post('/admin/revoke', { serial: ALL[0] });
      visit.loss = (reply) => reply.destroy();
      await visit.pressOn('[data-batch]');
      await visit.shows('#batches', 'at least 0 of 300');
      await visit.endSession();
      visit.loss = undefined;
      await visit.pressOn('#batches button');
      await visit.shows('#login [role=alert]', 'ended before the action was finished');
      await visit.logIn();
      await visit.pressOn('#batches button');
      await visit.shows(
        '#batches',
        '299 of 300 certificates recalled as all. The others had expired',
      );
      assert.ok(ALL.length > RECALL_PAGE);
      assertSameList(await recalled(other, 'all'), ALL.slice(1), 'the recall');
    }));

  test('Stop sends no further request', () =>
    withIncident(start, async (visit) => {
      await preview(visit, 'revoke', '*.dmz.test');
      const held: (() => void)[] = [];
      visit.loss = (reply) => void held.push(() => reply.end('{}'));
      await visit.pressOn('[data-batch]');
      await until(
        () => held.length === 4,
        () => 'the requests must arrive',
        LIMIT_MS,
      );
      await visit.pressOn('#batches button');
      for (const respond of held) respond();
      await visit.shows('#batches', 'Not finished: at least 4 of 60');
      assert.is(held.length, 4);
    }));

  test('a recall is not continued once its terms may be out of date', () =>
    withIncident(start, async (visit, other) => {
      allowWarnings('unknown recall');
      await preview(visit, 'recall', '*.dmz.test', { as: 'old', revokeIn: '1' });
      visit.loss = (reply) => reply.destroy();
      await visit.pressOn('[data-batch]');
      await visit.shows('#batches', 'You confirmed: Ask clients to renew 60 certificates');
      visit.loss = undefined;
      await visit.browser.run('Date.now = () => performance.timeOrigin + 3_600_001');
      await visit.pressOn('#batches button');
      await visit.shows('#batches', 'over an hour old, so nothing was sent');
      assert.equal(await recalled(other, 'old'), []);
    }));

  test('a revocation that no CRL lists is finished, with that warning', () =>
    withIncident(start, async (visit) => {
      await preview(visit, 'revoke', 'h0.dmz.test');
      const error = {
        code: 'not_published',
        error: 'the revocation is stored, but no CRL lists it',
      };
      visit.loss = (reply) => reply.writeHead(409).end(JSON.stringify(error));
      await visit.pressOn('[data-batch]');
      await visit.shows('#batches .warn', 'Finished: 1 of 1 certificate revoked.');
      await visit.shows('#batches', 'no CRL lists it');
    }));
}).run();
