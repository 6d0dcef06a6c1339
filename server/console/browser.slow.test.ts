// The console in a real browser: the first link, a search, a revocation by keyboard, on a wide and
// a narrow window. Skipped without Chromium.

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../core/lib/time.ts';
import { listen } from '../../io/http/listen.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { until as eventually } from '../../tools/rig/until.ts';
import { newKey } from '../ca/leaves/key-bundle.ts';
import { withStartPage } from '../features/acme/welcome/start-page.ts';
import { PAGES } from '../routes.ts';
import { AcmeClient } from '../testing/acme-client.ts';
import { readConfig } from '../testing/config.ts';
import { Member } from '../testing/member.ts';
import { UI } from './paths.ts';
import { type Chromium, suiteInChromium } from './testing/chromium.ts';

/** Test machines can be busy. */
const LIMIT_MS = 30_000;
const EVIL = 'mailto:&lt;img/src=x/onerror=alert`1`&gt;@a.example';

type Fixture = (browser: Chromium, a: Member, b: Member, directory: string) => Promise<void>;

/** Two nodes of a cluster. */
async function withCluster(start: () => Promise<Chromium>, run: Fixture): Promise<void> {
  const directory = tempDir();
  const open = (name: string, peers: readonly string[]): Promise<Member> => {
    return Member.start({ directory, name, gossip: { peers: [...peers], intervalSecs: 1 } });
  };
  const a = await open('a', []);
  const b = await open('b', [a.url]);
  const browser = await start();
  try {
    await run(browser, a, b, directory);
  } finally {
    // Even if one fails to close, the others must not keep the process alive.
    const ended = await Promise.allSettled([browser.close(), a.close(), b.close()]);
    for (const each of ended) if (each.status === 'rejected') console.log(String(each.reason));
  }
}

/** Clicks the first copy button of the start page, and returns the clipboard. */
async function copyFromStartPage(browser: Chromium, { authority }: Member): Promise<string> {
  const read = readConfig('', 'test');
  assert.ok(read.ok);
  const server = createServer(
    withStartPage(
      () => read.config,
      () => ({ chainPem: authority.chainPem, rootPem: authority.rootPem! }),
      (_, reply) => reply.end(),
    ),
  );
  try {
    await browser.goTo(`http://${await listen(server, '127.0.0.1:0', 'listen_addr')}/`);
    await browser.until(`document.querySelector('.snippet button')`);
    await browser.run(`document.querySelector('.snippet button').click()`);
    return await browser.run('navigator.clipboard.readText()');
  } finally {
    server.close().closeAllConnections();
  }
}

suiteInChromium('pages for operators', (test, start) => {
  test('a pasted CSR becomes a certificate that is in the audit log and on another node', () =>
    withCluster(start, async (browser, a, b, directory) => {
      const find = (selector: string) => `document.querySelector(${JSON.stringify(selector)})`;
      const click = (selector: string) => browser.run(`${find(selector)}.click()`);
      const shows = (selector: string, text: string) => {
        return browser.until(`${find(selector)}?.innerText.includes(${JSON.stringify(text)})`);
      };
      const paste = async (selector: string, text: string): Promise<void> => {
        await browser.run(`${find(selector)}.focus()`);
        await browser.call('Input.insertText', { text });
      };
      const download = async (name: string): Promise<Buffer> => {
        await browser.until(find(`[download="${name}"]`));
        await click(`[download="${name}"]`);
        const file = join(directory, name);
        const isComplete = () => existsSync(file) && readFileSync(file).length > 0;
        await eventually(isComplete, () => `${name} was not downloaded`, LIMIT_MS);
        return readFileSync(file);
      };
      await browser.goTo(`${a.url}${UI}/login#first=${a.first.open(Date.now())}`);
      await browser.until(find('output pre'));
      const downloads = { behavior: 'allow', downloadPath: directory };
      await browser.call('Browser.setDownloadBehavior', downloads);
      await browser.goTo(`${a.url}${UI}/certificates`);

      const { csrPem, keyPem } = await newKey('ec:P-256');
      await click('[data-open=sign]');
      await paste('#sign textarea', csrPem.replaceAll('CERTIFICATE', 'NEW CERTIFICATE'));
      await click('#sign button.strong');
      await shows('#sign [role=alert]', 'would have no names');
      await paste('#sign [name^=names]', 'Printer.example.com, 192.0.2.7');
      await click('#sign [data-preview]');
      await shows('#sign output', 'printer.example.com, 192.0.2.7');
      await click('#sign button.strong');
      const certificate = new X509Certificate(await download('printer.example.com.crt'));
      assert.is(certificate.subjectAltName, 'DNS:printer.example.com, IP Address:192.0.2.7');
      assert.ok(certificate.checkPrivateKey(createPrivateKey(keyPem)));

      // The answer has waited for the other node's disk, so nothing needs to be polled.
      const serial = certificate.serialNumber.toLowerCase();
      await browser.goTo(`${b.url}${UI}/certificates/${serial}`);
      await shows('h1', 'printer.example.com');
      await shows('main', 'manually');
      await browser.goTo(`${b.url}${UI}/audit?text=${serial}`);
      await shows('table', 'manually issued certificate');
      assert.is(await browser.run(`${find('[data-title=Node]')}.innerText`), 'a');
      await browser.goTo(`${b.url}${UI}/certificates`);
      assert.is(await browser.run(`document.querySelectorAll('tbody tr').length`), 1);

      // A DER file instead of pasted text.
      const file = join(directory, 'request.der');
      writeFileSync(file, Buffer.from(csrPem.replace(/-----.*/g, ''), 'base64'));
      await click('[data-open=sign]');
      const input = await browser.call('Runtime.evaluate', { expression: find('[type=file]') });
      const { objectId } = input['result'] as { objectId: string };
      await browser.call('DOM.setFileInputFiles', { objectId, files: [file] });
      await browser.until(`${find('#sign textarea')}.value !== ''`);
      await paste('#sign [name^=names]', 'ups.example.com');
      await click('#sign [data-preview]');
      await shows('#sign output', 'ec:P-256');
      await click('#sign [data-close]');

      await click('[data-open=create]');
      await paste('#create [name^=names]', 'nas.example.com');
      await click('#create button.strong');
      const key = createPrivateKey(await download('nas.example.com.key'));
      assert.ok(new X509Certificate(await download('nas.example.com.crt')).checkPrivateKey(key));

      // A renewal is previewed first, even if the form is submitted with the Enter key.
      await browser.goTo(`${b.url}${UI}/certificates/${serial}`);
      await click('[data-open=renew]');
      assert.is(await browser.run(`${find('#renew [name=keyType]')}.value`), 'ec:P-256');
      await browser.run(`${find('#renew [name=keyType]')}.value = 'rsa:2048'`);
      await browser.run(`${find('#renew form')}.requestSubmit()`);
      await shows('#renew output', 'Warning: the renewal has a weaker key');
      assert.is(await browser.run(`${find('#renew [download]')} === null`), true);
      await click('#renew button.strong');
      await shows('#renew output', 'Private key');
      await browser.goTo(`${b.url}${UI}/certificates/${serial}`);
      await click('[data-open=renew-csr]');
      await paste('#renew-csr textarea', csrPem);
      await click('#renew-csr [data-preview]');
      await shows('#renew-csr output', 'printer.example.com');
      await click('#renew-csr button.strong');
      await shows('#renew-csr output', 'Certificate with chain');
    }));

  test('from the first login link to a revocation visible everywhere, with a read-only auditor', () =>
    withCluster(start, async (browser, a, b, directory) => {
      const client = new AcmeClient();
      await client.register(a, { contact: [EVIL] });
      for (const name of ['www', 'db']) await client.certificate([a], `${name}.example.com`);
      const at = (path: string): string => `${a.url}${UI}${path}`;
      const on = (selector: string, act: string): Promise<void> => {
        return browser.run(`document.querySelector(${JSON.stringify(selector)}).${act}`);
      };
      const until = (selector: string): Promise<void> => {
        return browser.until(`document.querySelector(${JSON.stringify(selector)})`);
      };
      const reports = (outcome: string): Promise<void> => {
        return browser.until(
          `document.querySelector('[data-reporting]')?.innerText === '${outcome}'`,
        );
      };
      const text = (): Promise<string> => browser.run('document.body.innerText');
      const pressOn = async (selector: string): Promise<void> => {
        await on(selector, 'focus()');
        await browser.press('Enter');
      };
      const type = async (selector: string, words: string): Promise<void> => {
        await on(selector, 'focus()');
        await browser.call('Input.insertText', { text: words });
      };

      await browser.goTo(`${at('/login')}#first=${a.first.open(Date.now())}`);
      await until('output [data-copy^=akamu_]');
      assert.match(await text(), /akamu_/);
      assert.is(await browser.run('location.hash'), '', 'the secret is not left in the address');
      await browser.press('Enter');
      await until('svg.plot a');

      // Without a mouse. A button reports for a moment only, which a busy machine could miss.
      const keepReports = `const later = setTimeout;
        window.setTimeout = (run, ms) => later(run, ms >= 1000 ? 60_000 : ms);`;
      await browser.call('Page.addScriptToEvaluateOnNewDocument', { source: keepReports });
      await type('[name=find]', 'WWW.example');
      await browser.press('Enter');
      await browser.until(`document.querySelector('td a')?.innerText === 'www.example.com'`);
      await pressOn('td a');
      await until('[data-open=revoke]');

      // The strict policy lets the page copy and download.
      const permissions = ['clipboardReadWrite', 'clipboardSanitizedWrite'];
      await browser.call('Browser.grantPermissions', { permissions });
      await browser.call('Emulation.setFocusEmulationEnabled', { enabled: true });
      await pressOn('[aria-label="Copy fingerprint"]');
      await reports('Copied');
      await browser.call('Browser.setDownloadBehavior', {
        behavior: 'allow',
        downloadPath: directory,
      });
      for (const ending of ['.pem', '.der']) {
        await pressOn(`[download$="${ending}"]`);
        const file = () => readdirSync(directory).find((name) => name.endsWith(ending));
        const isComplete = () =>
          file() !== undefined && readFileSync(join(directory, file()!)).length > 0;
        await eventually(isComplete, () => `no ${ending} file was downloaded`, LIMIT_MS);
        const { fingerprint256 } = new X509Certificate(readFileSync(join(directory, file()!)));
        assert.is(await browser.run('navigator.clipboard.readText()'), fingerprint256);
      }

      await pressOn('[data-open=revoke]');
      await until('dialog[open]');
      await on('dialog [name^=reason]', `value = '4'`);
      await pressOn('dialog button.grave');
      await browser.until(`document.querySelector('.state')?.innerText === 'revoked'`);
      assert.match(await text(), /superseded/);
      // The other node accepts the session, and soon sees the change.
      const path = await browser.run<string>('location.pathname');
      const isRevokedThere = async (): Promise<boolean> => {
        await browser.goTo(`${b.url}${path}`);
        seen = await text();
        return /superseded/.test(seen);
      };
      let seen = '';
      await eventually(isRevokedThere, () => `the other node never heard of it: ${seen}`, LIMIT_MS);
      await browser.goTo(at('/audit'));
      await browser.until(`/revoked certificate/.test(document.body.innerText)`);

      // As on plain HTTP, and then in a browser that refuses the fallback too.
      const hideApi = `window.clipboard = navigator.clipboard;
        Object.defineProperty(navigator, 'clipboard', { value: undefined });`;
      await browser.run(hideApi);
      await pressOn('.command button');
      await reports('Copied');
      assert.is(await browser.run('clipboard.readText()'), 'akamu audit verify');
      await browser.goTo(at('/settings'));
      await browser.run(`${hideApi} document.execCommand = () => false;`);
      await pressOn('.command button');
      await reports('Selected');
      assert.is(await browser.run('String(getSelection())'), 'akamu reload');

      await browser.goTo(at('/certificates?name=&exactName=db'));
      assert.match(await text(), 'Similar names: db.example.com');
      await browser.goTo(at('/certificates?name=db&exactName='));
      assert.match(await text(), 'partial match');
      const csv = `fetch(document.querySelector('[href*=csv]').href).then((reply) => reply.text())`;
      assert.match(await browser.run(csv), /^"serial",.*\r\n.*"db\.example\.com".*\r\n$/);

      // Filters that are not set are folded away.
      await browser.resize(1400);
      await browser.goTo(at('/certificates?renewal=overdue&source=users'));
      const shownFilters = `[...document.querySelectorAll('.filters [name]')]
        .filter((field) => field.checkVisibility()).map(({ name }) => name)`;
      assert.equal(await browser.run(shownFilters), ['name', 'state', 'renewal']);
      await pressOn('[data-fold]');
      assert.match(await text(), 'Expires from');

      // Advice stays open when the overview is refreshed.
      await browser.goTo(at('/'));
      await pressOn('.tiles ~ details > summary');
      await on('.tiles', `classList.add('outdated')`);
      await until('.tiles:not(.outdated) ~ details[open] > summary:focus');

      // The table of recalls has room for a long name and the End button.
      const [{ serial }] = await browser.run<[{ serial: string }]>(
        `fetch('/admin/certs?name=db').then((reply) => reply.json()).then(({ items }) => items)`,
      );
      const recall = {
        method: 'POST',
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify({
          serials: [serial],
          reason: 4,
          revokeAt: new Date(Date.now() + DAY_MS),
        }),
      };
      await browser.run(`fetch('/admin/recalls/${'r'.repeat(64)}', ${JSON.stringify(recall)})`);
      await browser.resize(1280);
      await browser.goTo(at('/recalls'));
      await until('td [data-open^=end-]');
      const isCut = `[...document.querySelectorAll('.table, td > div')]
        .some((box) => box.scrollWidth > box.clientWidth)`;
      assert.is(await browser.run(isCut), false);

      // A long name wraps.
      const long = `${'host.'.repeat(40)}example.com`;
      await a.admin('/admin/certs/create', { names: [long] });
      await browser.goTo(at('/certificates?name=host.host'));
      assert.match(await text(), long);
      assert.is(await browser.run(isCut), false);

      // On a phone.
      await browser.resize(360);
      for (const { path } of PAGES.filter(({ section }) => section)) {
        await browser.goTo(at(path));
        const beyond = await browser.run('document.documentElement.scrollWidth - innerWidth');
        assert.ok((beyond as number) <= 0, `${path} is wider than a telephone`);
        // The issuance log is off, so the navigation has no link to it.
        if (path === '/log') continue;
        const isSeen = `document.querySelector('[aria-current]').getBoundingClientRect().right <= innerWidth`;
        await browser.until(isSeen);
      }
      await browser.goTo(at('/certificates?state=revoked'));
      assert.equal(await browser.run(shownFilters), ['name', 'state']);
      assert.not.match(await text(), 'Expires from');
      await pressOn('[data-fold]');
      assert.match(await text(), 'Expires from');
      await pressOn('[aria-sort=descending] a');
      await until('[aria-sort=ascending]');
      assert.is(await browser.run('location.search'), '?state=revoked&soonest=true');
      await browser.goTo(at('/cas/main'));
      assert.ok(await browser.run('document.documentElement.scrollWidth <= innerWidth'));
      await browser.goTo(at('/accounts'));
      assert.match(await text(), EVIL.replace('mailto:', ''));

      await browser.goTo(at('/operators'));
      await on('[data-open=create]', 'click()');
      await type('#create [name=name]', 'eve');
      await pressOn('#create button.strong');
      await until('#create output [data-copy^=akamu_]');
      assert.match(await text(), /Operator\s+eve\s+Copy\s+Token \(shown only once\)\s+akamu_/);
      const token = await browser.run<string>(
        `[...document.querySelectorAll('output pre')].at(-1).innerText`,
      );
      await on('[aria-label^="Copy Token"]', 'click()');
      await reports('Copied');
      assert.is(await browser.run('navigator.clipboard.readText()'), token);
      await browser.press('Enter');
      await browser.until(
        `/\\beve\\b/.test(document.querySelector('td')?.parentNode.parentNode.innerText)`,
      );
      // The command in an error gets a copy button.
      await on('[data-open=create]', 'click()');
      await type('#create [name=name]', 'eve');
      await pressOn('#create button.strong');
      await until('#create [role=alert] [data-copy$=NAME]');
      assert.match(await text(), /to replace a token, run:\s+akamu operator token NAME\s+Copy/);
      assert.match(browser.troubles.pop()!, /status of 409/);
      await on('.who button', 'click()');
      await until('#login');
      await type('[name=token]', token);
      await browser.press('Enter');
      await until('svg.plot a');
      await browser.goTo(at('/certificates?name=db'));
      await on('td a', 'click()');
      await until('.facts');
      assert.is(await browser.run(`document.querySelectorAll('[data-open]').length`), 0);

      assert.match(await copyFromStartPage(browser, a), /^https:\S+\/directory$/);

      // Simulate a server that responds more slowly than the polling interval.
      const source = `
        [window.looks, window.asked] = [0, 0];
        const every = setInterval;
        window.setInterval = (look) => every(() => { look(); looks++; }, 20);
        window.fetch = () => { asked++; return new Promise(() => {}); };`;
      await browser.call('Page.addScriptToEvaluateOnNewDocument', { source });
      await browser.goTo(at('/'));
      await browser.until('looks > 5');
      assert.is(await browser.run('asked'), 1, 'the next question waits for the answer');
      assert.equal(browser.troubles, [], 'no script failed, and the policy refused nothing');
    }));
}).run();
