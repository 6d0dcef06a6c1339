// The console's previews: where they are offered, what they select, and that they agree with the commands.

import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { FaultyProvider } from '../../../tools/rig/faulty-provider.ts';
import { UI } from '../../console/paths.ts';
import { fixSuite, singleNode } from '../../testing/fixes.ts';
import type { FileNode } from '../cluster/testing/file-node.ts';
import { akamu, createKey, Device, json, withEst } from '../enrollment/testing/device.ts';
import { begin, end, JANE, peopleSettings, unpack } from '../enrollment/testing/person.ts';

const test = fixSuite();
const provider = new FaultyProvider();

test.before(() => provider.start());
test.after(() => provider.close());

function unescaped(text: string): string {
  return text.replaceAll('&quot;', '"').replaceAll('&amp;', '&');
}

async function consoleOf(node: FileNode, role: string) {
  const { token } = await json(node, 'operator', 'create', role, '--role', role);
  const headers = { Authorization: `Bearer ${token}` };
  const open = async (path: string) => (await fetch(`${node.url}${UI}${path}`, { headers })).text();
  /** The preview to which this button of a page leads. */
  const follow = async (path: string, button: string) => {
    const [, dialog = ''] = (await open(path)).split(`>${button}</button>`);
    const form = dialog.split('</form>')[0]!;
    const fields = [...form.matchAll(/type="hidden" name="(\w+)" value="([^"]*)"/g)];
    const query = new URLSearchParams(fields.map(([, name, value]) => [name!, unescaped(value!)]));
    query.set('reason', /value="(\d+)" selected/.exec(form)![1]!);
    return open(`${/action="\/admin\/ui([^"]+)"/.exec(form)![1]}?${query}`);
  };
  return { open, follow };
}

function selected(page: string): string[] {
  const batch = /data-batch="([^"]*)"/.exec(page)?.[1];
  const bodies = batch === undefined ? [] : JSON.parse(unescaped(batch)).bodies;
  return bodies
    .flatMap((body: { serial: string; serials?: string[] }) => body.serials ?? body.serial)
    .sort();
}

async function create(node: FileNode, name: string): Promise<string> {
  return (await json(node, 'cert', 'create', name)).serial;
}

test("a person's certificate and account lead to all of that person's certificates", async () => {
  const settings = `[tls]\nenabled = false\n${peopleSettings(provider.issuer)}${peopleSettings(provider.issuer, 'wifi')}`;
  const node = await (await withEst(await singleNode(), settings)).start();
  const logIn = async (sub: string, user: string, profile: string) => {
    provider.faults = { claims: { ...JANE, sub, email: `${user}@example.com` }, userInfo: { sub } };
    const { leaf } = unpack(await end(node, await begin(node, `/login/${profile}`)));
    return leaf.serialNumber.toLowerCase();
  };
  const serials = [await logIn('1', 'jane.doe', 'wifi'), await logIn('1', 'jane', 'staff')];
  // The address has passed to someone else since.
  const successor = [await logIn('2', 'smith', 'staff'), await logIn('2', 'jane', 'staff')];
  const { account } = await json(node, 'cert', 'show', serials[1]!);
  const { follow } = await consoleOf(node, 'ca_ra');
  for (const path of [`/certificates/${serials[1]}`, `/accounts/${account}`]) {
    const page = await follow(path, 'Revoke all of this person');
    assert.equal(selected(page), serials.toSorted());
    assert.match(page, /People hold 2 of these.*provider/s);
  }
  const page = await follow(`/certificates/${serials[1]}`, 'Revoke all with this address');
  assert.equal(selected(page), [serials[1], ...successor].sort());
  assert.match(page, /More than one person.*under another address/s);
});

test("a device's certificate and account lead to all of that account's certificates", async () => {
  const node = await (await withEst(await singleNode())).start();
  const key = await createKey(node, '--shared');
  const device = await new Device('r1.net.test').enroll(node, key);
  const first = device.serial;
  await device.renew(node);
  await new Device('r2.net.test').enroll(node, key);
  const { account } = await json(node, 'cert', 'show', first);
  const { follow } = await consoleOf(node, 'ca_ra');
  for (const path of [`/certificates/${first}`, `/accounts/${account}`]) {
    const page = await follow(path, 'Revoke all of this account');
    assert.equal(selected(page), [first, device.serial].sort());
    assert.match(page, 'EST devices hold 2 of these certificates');
  }
});

test('a preview has the selection and the warnings of the command', async () => {
  allowWarnings('only a partial match');
  const node = await (await singleNode()).start();
  for (const name of ['ann.test', 'joann.test', 'bob.test']) await create(node, name);
  const { follow, open } = await consoleOf(node, 'ca_operations');
  const args = ['cert', 'revoke', '--name', 'ann.test', '--dry-run'];
  const { revoked } = await json(node, ...args);
  const warning = '"ann.test" is only a partial match for 1 of 2 certificates';
  assert.match((await node.run(...args)).err, warning);
  for (const button of ['Revoke matches', 'Recall matches']) {
    const page = await follow('/certificates?name=ann.test&limit=1&soonest=true', button);
    assert.equal(selected(page), revoked.sort());
    assert.match(unescaped(page), warning);
    const link = /href="\/admin\/ui([^"]+)" target/.exec(page)![1]!;
    assert.is(selected(await open(unescaped(link))).length, 1);
  }
});

test("a certificate's page leads to those with its key, for key compromise", async () => {
  allowWarnings('access denied');
  const node = await (await singleNode()).start();
  const serial = await create(node, 'web.test');
  await create(node, 'mail.test');
  const { follow, open } = await consoleOf(node, 'ca_ra');
  const page = await follow(`/certificates/${serial}`, 'Revoke all with this key');
  assert.equal(selected(page), [serial]);
  assert.match(page, 'Reason: keyCompromise');
  assert.not.match(
    await open(`/certificates/${serial}`),
    'of this account',
    'all operators share it',
  );
  await akamu(node, 'revoke', serial, '--reason', 'superseded');
  const revoked = await open(`/certificates/${serial}`);
  assert.equal(
    [revoked.includes('Report key compromise'), revoked.includes('Revoke all')],
    [true, false],
  );
  const preview = async () =>
    selected(await follow('/certificates?state=revoked', 'Revoke matches'));
  const raised = async () => selected(await open('/revoke?state=revoked&reason=1'));
  assert.equal([await preview(), await raised()], [[], [serial]]);
  const { key } = await json(node, 'cert', 'show', serial);
  await akamu(node, 'cert', 'revoke', `--key=${key}`, '--reason', 'keyCompromise', '--yes');
  assert.equal(
    [(await json(node, 'cert', 'show', serial)).reason, await raised()],
    ['keyCompromise', []],
  );
  assert.not.match(await open('/certificates?name=web'), 'Recall matches');
  assert.match(await open('/recall?name=web&reason=4'), 'requires the ca_operations role');
});

test('a preview selects only what its search shows, and never everything by mistake', async () => {
  const node = await (await singleNode()).start();
  const [valid, revoked] = [await create(node, 'lab1.test'), await create(node, 'lab2.test')];
  await akamu(node, 'revoke', revoked);
  const { open } = await consoleOf(node, 'administrator');
  for (const [query, serials] of Object.entries({
    'name=lab': [valid],
    'name=lab&state=valid': [valid],
    'name=lab&state=revoked': [],
    'name=lab&state=expired': [],
    'name=lab&state=renewed': [],
    'name=lab&address=192.0.2.1': [],
  }))
    assert.equal(selected(await open(`/revoke?${query}&reason=0`)), serials, query);
  for (const [query, error] of Object.entries({
    'reason=0': 'needs a filter',
    'name=%20&source=users&reason=0': 'needs a filter',
    'source=all&notRenewed=false&reason=0': 'needs a filter',
    'name=a&reason=7': 'and a reason',
    'name=a&reason=0&nmae=b': 'unknown query parameter',
    'address=10.0.0&reason=0': 'address',
  })) {
    const page = await open(`/revoke?${query}`);
    assert.equal([page.includes(error), page.includes('Request failed')], [true, true], query);
  }
  assert.not.match(await open('/certificates'), 'Revoke matches');
});

test.run();
