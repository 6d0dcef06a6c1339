// Shutting a person out: which certificates their address selects, and the advice that goes with it.

import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { FaultyProvider } from '../../../../tools/rig/faulty-provider.ts';
import { runCommand } from '../../../cli/testing/command.ts';
import { fixSuite, singleNode } from '../../../testing/fixes.ts';
import type { FileNode } from '../../cluster/testing/file-node.ts';
import { akamu, json, withEst } from '../../enrollment/testing/device.ts';
import { begin, end, JANE, peopleSettings, unpack } from '../../enrollment/testing/person.ts';

allowWarnings('these certificates');

const test = fixSuite();
const provider = new FaultyProvider();

test.before(() => provider.start());
test.after(() => provider.close());

async function start(): Promise<FileNode> {
  const settings = `[tls]\nenabled = false\n${peopleSettings(provider.issuer)}${peopleSettings(provider.issuer, 'wifi')}`;
  return (await withEst(await singleNode(), settings)).start();
}

/** Returns the serial number. */
async function logInAs(node: FileNode, sub: string, user: string, profile = 'staff') {
  provider.faults = { claims: { ...JANE, sub, email: `${user}@example.com` }, userInfo: { sub } };
  return unpack(
    await end(node, await begin(node, `/login/${profile}`)),
  ).leaf.serialNumber.toLowerCase();
}

async function selected(node: FileNode, user: string, ...more: string[]): Promise<string[]> {
  const args = ['--exact-name', `${user}@example.com`, '--dry-run', ...more];
  return (await json(node, 'cert', 'revoke', ...args)).revoked.sort();
}

test("an address selects its person's certificates under earlier and later addresses", async () => {
  allowWarnings('valid certificates under another');
  const node = await start();
  const serials = [];
  for (const user of ['jane.doe', 'jane', 'jane.roe']) serials.push(await logInAs(node, '1', user));
  await logInAs(node, '2', 'john');
  assert.equal(await selected(node, 'jane'), serials.toSorted());
  assert.equal(await selected(node, 'jane', '--serial', serials[1]!), [serials[1]]);
  await akamu(node, 'revoke', serials[1]!);
  const { err } = await node.run('cert', 'revoke', '--exact-name', JANE.email, '--yes');
  assert.match(
    err,
    /jane\.doe@.*2 valid certificates under another address.*2 certificates revoked/s,
  );
  assert.match(err, 'provider');
  assert.not.match(err, /deactivate|john/);
});

test('an address also selects what its person has from a login that never had it', async () => {
  allowWarnings('valid certificate under another');
  const node = await start();
  const serials = [await logInAs(node, '1', 'jane.doe', 'wifi'), await logInAs(node, '1', 'jane')];
  await logInAs(node, '2', 'john', 'wifi');
  assert.equal(await selected(node, 'jane'), serials.sort());
});

test('an address that has passed to a new person selects no other certificate of the earlier one', async () => {
  allowWarnings(
    'more than one person has logged',
    'valid certificate of another login',
    'valid certificate under another',
  );
  const node = await start();
  const earlier = await logInAs(node, '1', 'jane');
  await logInAs(node, '1', 'jane.roe');
  const later = [await logInAs(node, '2', 'j.doe'), await logInAs(node, '2', 'jane')];
  assert.equal(await selected(node, 'jane'), [earlier, ...later].sort());
  const { err } = await node.run('cert', 'revoke', '--exact-name', JANE.email, '--dry-run');
  assert.match(err, /not selected: 1 valid certificate of another login.*jane\.roe@/s);
  assert.match(err, 'more than one person has logged in with this address');
});

test('a mistyped address suggests no colleague, and a whole one is no serial number', async () => {
  const node = await start();
  for (const user of ['jane', 'keep']) await logInAs(node, user, user);
  const { err } = await node.run('cert', 'revoke', '--exact-name', 'jnae@example.com', '--yes');
  assert.match(err, 'jane@example.com');
  assert.not.match(err, 'keep@');
  assert.match((await node.run('cert', 'revoke', JANE.email)).err, `--exact-name ${JANE.email}`);
});

test('account deactivate names the holder, and asks only at a terminal', async () => {
  allowWarnings('this person could never log in again');
  const node = await start();
  for (const user of ['ann', 'joann']) await logInAs(node, user, user);
  const accounts = async () => (await json(node, 'account', 'list', '--state', 'valid')).items;
  const deactivate = async (answer: string | undefined, ...more: string[]) => {
    let asked = '';
    const prompt = async (question: string) => {
      asked = question;
      return answer;
    };
    const args = ['account', 'deactivate', '--config', node.file, ...more, '--', id];
    return { ...(await runCommand(args, answer === undefined ? {} : { prompt })), asked };
  };
  const { id, contact } = (await accounts())[0];
  const address = contact[0].replace('mailto:', '');
  const refused = await deactivate('no');
  assert.match(refused.asked, address);
  assert.match(refused.err, 'provider');
  assert.equal([refused.code, (await accounts()).length], [1, 2]);
  const forced = await deactivate('no', '--yes');
  assert.equal([forced.code, forced.asked, (await accounts()).length], [0, '', 1]);
  const scripted = await deactivate(undefined);
  assert.is(scripted.code, 0);
  assert.match(scripted.out + scripted.err, address);
});

test.run();
