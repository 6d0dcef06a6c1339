// Both sides of the end date of each credential that a node accepts. Sessions and pending logins are
// in session-timeouts.test.ts.

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { Agent, get } from 'node:https';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { toBase64 } from '../../core/lib/bytes.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import { useCheapPassphrases } from '../../io/testing/cheap-passphrases.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { FaultyProvider } from '../../tools/rig/faulty-provider.ts';
import { configAt } from '../cli/testing/node-directory.ts';
import { CookieBrowser } from '../console/testing/cookie-browser.ts';
import { readChain } from '../features/acme/validate/attestation-chain.ts';
import {
  type Invitation,
  openBundle,
  readBundle,
  sealBundle,
} from '../features/cluster/setup/invitation-file.ts';
import { createKey, Device, json, send } from '../features/enrollment/testing/device.ts';
import { Issuer, IssuerKey, PROFILE, section } from '../features/enrollment/testing/issuer.ts';
import { JANE, logIn, peopleSettings } from '../features/enrollment/testing/person.ts';
import { MINUTE_MS, START_MS, setClock } from '../testing/clock.ts';
import { fixSuite } from '../testing/fixes.ts';
import { certify, keyOf, LATER_MS, pemOf, startWith, UNVERIFIED } from './testing/dated-ca.ts';

allowWarnings('is missing keyUsage');

const test = fixSuite();
useCheapPassphrases(test);
const END_MS = START_MS + 10 * DAY_MS;
const CA = pemOf(certify('issuing', 'root'), certify('root', 'root'));

/** Each probe must succeed `marginMs` before `endMs`, and fail at it. */
async function assertEnd(endMs: number, probes: Record<string, () => unknown>, marginMs = 1) {
  for (const atMs of [endMs - marginMs, endMs]) {
    setClock(atMs);
    for (const [name, probe] of Object.entries(probes))
      assert.is(await probe(), atMs < endMs, `${name} must work before its end, and not at it`);
  }
}

async function isServed(url: string, options: object): Promise<boolean> {
  const request = get(url, { ...UNVERIFIED, agent: false, ...options });
  const [response] = await once(request, 'response').catch(() => []);
  if (response !== undefined) await once(response.resume(), 'end');
  return response?.statusCode === 200;
}

function succeeds(run: () => unknown): boolean {
  try {
    run();
    return true;
  } catch {
    return false;
  }
}

test("an operator's token ends with its sessions, and their certificate at its own time", async () => {
  allowWarnings('login failed');
  const node = await startWith(CA);
  const file = join(node.directory, 'jane.pem');
  const identity = {
    cert: pemOf(certify('client', 'issuing', END_MS + DAY_MS)),
    key: keyOf('client').toPem(),
  };
  writeFileSync(file, identity.cert);
  const { token } = await json(
    node,
    'operator',
    'create',
    'jane',
    '--days',
    '10',
    '--certificate',
    file,
  );
  const [session, path] = [new CookieBrowser(node.url), '/admin/session'];
  const isOk = async (browser: CookieBrowser, sent = {}) =>
    (await browser.send(path, sent)).status === 200;
  setClock(END_MS - MINUTE_MS);
  await isOk(session, { method: 'POST', body: { token } });
  await assertEnd(END_MS, {
    'a token': () =>
      isOk(new CookieBrowser(node.url), { headers: { Authorization: `Bearer ${token}` } }),
    'a login': () => isOk(new CookieBrowser(node.url), { method: 'POST', body: { token } }),
    'a session': () => isOk(session),
  });
  const [url, agent] = [node.url.replace('http', 'https') + path, new Agent({ keepAlive: true })];
  await assertEnd(END_MS + DAY_MS, {
    'a certificate': () => isServed(url, identity),
    'an open connection': () => isServed(url, { ...identity, agent }),
  });
  agent.destroy();
});

test("an intermediate in ca_files admits clients until the listener's check after its end", async () => {
  allowWarnings('client certificate rejected');
  const [file, anchor] = [join(tempDir(), 'clients.pem'), certify('clients', 'other', END_MS)];
  writeFileSync(file, pemOf(anchor));
  const node = await startWith(CA, `[tls.client_auth]\nrequired = true\nca_files = ["${file}"]`);
  const identity = { cert: pemOf(certify('client', 'clients')), key: keyOf('client').toPem() };
  const probe = () => isServed(`https://${configAt(node.file).listenAddr}/ca/root`, identity);
  await assertEnd(END_MS + 3 * MINUTE_MS, { 'a client': probe }, 3 * MINUTE_MS);
});

test('a device renews until its certificate expires', async () => {
  const node = await startWith(CA);
  const device = await new Device('r1.net.test').enroll(node, await createKey(node), UNVERIFIED);
  const probe = async () => (await device.tryRenewal(node, UNVERIFIED)).status === 200;
  await assertEnd(Date.parse(device.certificate!.validTo), { 'a certificate': probe });
});

test('a token enrolls until a minute after its end, and a withdrawn key for ten minutes', async () => {
  const issuer = await new Issuer().start();
  const tokens = section(issuer.url).replace(/uri:[^"]+/, 'dns:web.ci.test');
  const node = await startWith(CA, PROFILE + tokens);
  const { csr } = new Device('web.ci.test');
  const enrolls = (token: string) => async () => {
    const options = { ...UNVERIFIED, headers: { authorization: `Bearer ${token}` } };
    return (await send(node, 'ci/simpleenroll', options, csr)).status === 200;
  };
  await assertEnd(END_MS + MINUTE_MS, { 'a token': enrolls(issuer.token({ exp: END_MS / 1000 })) });
  const withdrawn = enrolls(issuer.token({ exp: LATER_MS / 1000 }));
  issuer.keys = [new IssuerKey('second')];
  // The cache follows the monotonic clock, which keeps running.
  await assertEnd(Date.now() + 10 * MINUTE_MS, { 'a cached key': withdrawn }, 2 * MINUTE_MS);
});

test("a provider's ID token works until a minute after its end", async () => {
  const provider = new FaultyProvider();
  await provider.start();
  try {
    provider.faults = { claims: { ...JANE, exp: END_MS / 1000 } };
    const node = await startWith(CA, `[tls]\nenabled = false\n${peopleSettings(provider.issuer)}`);
    await assertEnd(END_MS + MINUTE_MS, {
      'a login': async () => (await logIn(node)).status === 200,
    });
  } finally {
    await provider.close();
  }
});

test('an invitation works until its end', async () => {
  const text = sealBundle({ expiresMs: END_MS } as Invitation, 'words');
  const sealed = readBundle(text, 'akamu.invite');
  await assertEnd(END_MS, {
    'an invitation': () => succeeds(() => openBundle(sealed, 'words', Date.now())),
  });
});

test("RFC 5280 §4.1.2.5: each certificate of a device's attestation works through its notAfter", async () => {
  const path = [
    ['client', 'middle'],
    ['middle', 'root'],
    ['root', 'root'],
  ] as const;
  const probes = path.map(([expiring]) => {
    const [leaf, middle, root] = path.map(([name, by]) =>
      certify(name, by, name === expiring ? END_MS : LATER_MS),
    );
    const roots = [toBase64(root!.der)];
    return [expiring, () => succeeds(() => readChain([leaf!.der, middle!.der], roots, Date.now()))];
  });
  await assertEnd(END_MS + 1, Object.fromEntries(probes));
});

test.run();
