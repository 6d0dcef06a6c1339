import * as assert from 'uvu/assert';
import type { Reader } from '../../../io/store/reader.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { Config } from '../../config/config.ts';
import { fixSuite, singleNode } from '../../testing/fixes.ts';
import { onEachDatabase } from '../certificates/queries/testing/databases.ts';
import { akamu } from '../enrollment/testing/device.ts';
import { accountOf, eabKeyOf } from '../enrollment/testing/holders.ts';
import { unusedSections } from './unused-sections.ts';

const ACCOUNT = 'ZUXC9ALsJjXfdzGr4qXXfuwRxv0';

async function fixesFor(accounts: string[], bindings: string[], reader?: Reader) {
  const tableOf = (names: string[]) => new Map(names.map((name) => [name, {}]));
  const policy = { accounts: tableOf(accounts), bindings: tableOf(bindings) };
  const config = { policy, server: { eabKeys: new Map([['listed', '']]) } } as unknown as Config;
  return (await unusedSections(config, reader)).map(({ fix }) => fix.split(' Otherwise')[0]);
}

onEachDatabase('policy sections that match no client', {
  'a section for an account, an EAB key or operators is in use': async ({ reader, write }) => {
    await write(accountOf(1, ACCOUNT), eabKeyOf(2, 'fleet'), eabKeyOf(3, 'old', 'revoked'));
    assert.equal(await fixesFor([ACCOUNT, 'manual'], ['fleet', 'old', 'listed'], reader), []);
  },

  'any other gets the likely name, or how to check it': async ({ reader, write }) => {
    await write(accountOf(1, ACCOUNT), eabKeyOf(2, 'fleet'));
    assert.equal(await fixesFor(['Manual', 'fleet', '%'], ['fleet', 'Fleet', 'manual'], reader), [
      'did you mean [policy.accounts.manual]?',
      'did you mean [policy.bindings.fleet]?',
      'check the ID with: akamu account list',
      'check the ID with akamu eab list, and create the key or remove this section',
      'did you mean [policy.accounts.manual]?',
    ]);
  },
}).run();

const test = fixSuite();

test('without a database, only a likely mistake is reported', async () => {
  assert.equal(await fixesFor(['Manual', ACCOUNT], ['fleet', 'Listed']), [
    'did you mean [policy.accounts.manual]?',
    'did you mean [policy.bindings.listed]?',
  ]);
});

test('config check, reload and status report it, until its key exists', async () => {
  allowWarnings(
    'base_url points',
    'does not exist here',
    'policy.accounts.Manual',
    'policy.bindings.fleet',
  );
  const node = await singleNode('[policy.accounts.Manual]\n[policy.bindings.fleet]');
  assert.match(await akamu(node, 'config', 'check'), 'did you mean [policy.accounts.manual]?');
  await node.start();
  const subjects = async () => {
    await node.server.health.refresh();
    const { findings } = node.server.health;
    return findings
      .filter(({ code }) => code === 'policy-section-unused')
      .map(({ subject }) => subject);
  };
  assert.match(await akamu(node, 'reload'), '[policy.bindings.fleet] has no effect');
  assert.equal(await subjects(), ['[policy.accounts.Manual]', '[policy.bindings.fleet]']);
  await akamu(node, 'eab', 'create', '--kid', 'fleet');
  assert.equal(await subjects(), ['[policy.accounts.Manual]']);
});

test.run();
