// People get certificates with a real browser and provider, use them at real servers, and lose them.

import { X509Certificate } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../../core/testing/skip.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { until } from '../../../../tools/rig/until.ts';
import { type Chromium, suiteInChromium } from '../../../console/testing/chromium.ts';
import { type Company, type Download, NO_COMPANY, startCompany } from '../testing/company.ts';

const claims = (email: string) => ({ email, email_verified: true, groups: ['vpn'] });
const ACCOUNTS = {
  obrien: claims("o'brien@example.com"),
  jane: claims('Jane+vpn@Example.com'),
  sam: claims('sam@example.com'),
};
type Person = keyof typeof ACCOUNTS;

const STATUS = `performance.getEntriesByType('navigation')[0].responseStatus`;

suiteInChromium("a person's login", (test, startBrowser) => {
  skipIf(test, NO_COMPANY)('only the person who lost a laptop can enroll again', async () => {
    const closes: (() => unknown)[] = [];
    try {
      const company = await startCompany(ACCOUNTS, (close) => closes.unshift(close));
      const browser = await startBrowser();
      closes.unshift(() => browser.close());
      await browser.call('Security.setIgnoreCertificateErrors', { ignore: true });
      await play(company, browser);
    } finally {
      for (const close of closes) await close();
    }
  });
}).run();

async function play(company: Company, browser: Chromium): Promise<void> {
  const { akamu, balancer, nodes } = company;
  const enroll = async (person: Person, name: string) => {
    assert.is(await logIn(company, browser, person), 200, `${person} must get a certificate`);
    const download = await save(browser);
    return { ...download, name, serial: await admits(company, download, name) };
  };
  const count = async () => JSON.parse(await akamu('cert', 'list', '--json')).items.length;
  // On a busy machine, a node may respond before its peer has the certificate.
  const untilCount = (total: number, rule: string) =>
    until(
      async () => (await count()) === total,
      () => rule,
    );
  const accountOf = async (person: Person): Promise<string> => {
    const listed = await akamu('account', 'list', '--contact', ACCOUNTS[person].email, '--json');
    const { items } = JSON.parse(listed);
    assert.is(items.length, 1, `the address of ${person} must match one account`);
    return items[0].id;
  };

  const sam = await enroll('sam', 'sam@example.com');
  await browser.call('Emulation.setScriptExecutionDisabled', { value: true });
  const obrien = await enroll('obrien', "o'brien@example.com");
  assert.ok(await browser.run(`matchMedia('(scripting: none)').matches`));
  const jane = await enroll('jane', 'Jane+vpn@example.com');
  const requests = balancer
    .log()
    .match(/^node.*login.*/gm)!
    .join('\n');
  const crossing = /^(node\d) 200 \/login\/staff\n(?!\1)node\d 200 \/login\/staff\/callback$/m;
  assert.match(requests, crossing, 'a login must begin on one node and end on the other');

  await browser.call('Page.reload');
  await browser.until(`!document.querySelector('a[download]')`);
  assert.is(await browser.run(STATUS), 400);
  await untilCount(3, 'a reload must issue nothing');

  // O'Brien's account is deactivated.
  const leaver = await accountOf('obrien');
  await akamu('account', 'deactivate', leaver);
  await akamu('cert', 'revoke', '--account', leaver, '--yes');
  await refuses(company, obrien, obrien.serial);
  for (const other of [sam, jane]) await admits(company, other, other.name);

  // Jane loses her laptop.
  await akamu('cert', 'revoke', '--exact-name', jane.name, '--reason', 'keyCompromise', '--yes');
  await refuses(company, jane, jane.serial);
  await admits(company, sam, sam.name);

  // The provider still admits both.
  assert.is(await logIn(company, browser, 'obrien'), 403, 'a leaver must be refused');
  await enroll('jane', jane.name);
  const denial = new RegExp(`denied .*${leaver}.* deactivated`);
  assert.match(nodes.map((node) => node.log()).join(''), denial);
  await refuses(company, jane, jane.serial);
  await untilCount(4, 'a leaver must get no certificate');
}

/** Uses the keyboard, in a browser without cookies. Returns the HTTP status of the last page. */
async function logIn({ baseUrl }: Company, browser: Chromium, person: Person): Promise<number> {
  await browser.call('Network.clearBrowserCookies');
  await browser.goTo(baseUrl);
  await activate(browser, '.buttons a[href$="/login/staff"]');
  await activate(browser, '.buttons a[href*="client_id="]');
  await activate(browser, `#${person}`);
  await browser.until(`location.pathname === '/login/staff/callback'`);
  return browser.run(STATUS);
}

async function activate(browser: Chromium, selector: string): Promise<void> {
  await browser.until(`document.querySelector('${selector}')`);
  await browser.run(`document.querySelector('${selector}').focus()`);
  await browser.press('Enter');
}

async function save(browser: Chromium): Promise<Download> {
  const downloadPath = tempDir();
  await browser.call('Browser.setDownloadBehavior', { behavior: 'allow', downloadPath });
  await activate(browser, 'a[download]');
  // A download has another extension until it is complete.
  const name = () => readdirSync(downloadPath).find((each) => each.endsWith('.p12'));
  await until(
    () => name() !== undefined,
    () => 'the file was never downloaded',
  );
  const password = await browser.run<string>(`document.querySelector('.value').innerText`);
  return { file: join(downloadPath, name()!), password };
}

/** Returns the certificate's serial number. */
async function admits(company: Company, download: Download, name: string): Promise<string> {
  const certificate = await company.visit(download);
  assert.ok(certificate instanceof X509Certificate, `nginx must admit ${name}: ${certificate}`);
  assert.ok(certificate.checkEmail(name, { subject: 'never' }), `the SAN must be ${name}`);
  assert.is(await company.connect(download), name);
  return certificate.serialNumber;
}

/** First waits until both nodes have the revocation, because either may serve the fresh CRL. */
async function refuses(company: Company, download: Download, serial: string): Promise<void> {
  for (const url of company.crlUrls) {
    const isListed = async () =>
      Buffer.from(await (await fetch(url)).arrayBuffer()).includes(serial, 0, 'hex');
    await until(isListed, () => `${url} never listed ${serial}`);
  }
  await company.refreshCrl();
  assert.is(await company.visit(download), 'FAILED:certificate revoked');
  assert.is(await company.connect(download), 'certificate revoked');
}
