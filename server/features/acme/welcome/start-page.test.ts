// The start page for browsers and for other clients, tested without a browser.

import { hash, X509Certificate } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Profile } from '../../../../core/features/ca/profile.ts';
import type { WebResponse } from '../../../../core/lib/web.ts';
import { drain, listen } from '../../../../io/http/listen.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { signCertificate } from '../../../../io/pki/x509/certificate.ts';
import { generateCaKey } from '../../../../io/pki/x509/keys.ts';
import { encodeName } from '../../../../io/pki/x509/name.ts';
import { planRoot } from '../../../ca/profile.ts';
import type { Config } from '../../../config/config.ts';
import { createServer } from '../../../http/server.ts';
import { readConfig } from '../../../testing/config.ts';
import { htmlStartPage, type Subject, textStartPage, withStartPage } from './start-page.ts';

const NAME = `証明書 <script>alert("هيئة")</script> & 'Söhne'`;
const ROOT = rootCalled(NAME);

function rootCalled(commonName: string, type: 'ec:P-256' | 'ml-dsa-44' = 'ec:P-256'): Uint8Array {
  const key = generateCaKey(type, (length) => new Uint8Array(length).fill(7));
  const { publicKey } = key;
  const subject = encodeName({ commonName });
  const validity = { notBeforeMs: Date.UTC(2026, 0, 1), notAfterMs: Date.UTC(2036, 0, 1) };
  return signCertificate(
    planRoot({ ...validity, serial: Uint8Array.of(1), subject, publicKey }),
    key,
  );
}

function subject(text = ''): Subject {
  const read = readConfig(`base_url = "https://ca.test"\n${text}`, 'test');
  assert.ok(read.ok);
  const root = new X509Certificate(ROOT);
  return { config: read.config, issuer: root, root };
}

function withProfile(limits: Partial<Profile> = {}): Subject {
  const open = { allowedIdentifiers: [], allowedBindings: [], allowedAccounts: [] };
  const terms = { purposes: [] } as never;
  const profile = { description: '< 7 days', terms, ...open, ...limits };
  return { ...subject(), profiles: new Map([['short', profile]]) };
}

function header({ headers }: WebResponse, wanted: string): string | undefined {
  return headers.find(([name]) => name === wanted)?.[1];
}

test('the page loads nothing, and has the one style sheet and script that its policy allows', () => {
  const page = htmlStartPage(subject());
  const policy = header(page, 'Content-Security-Policy')!;
  const [, sheet] = /<style>([\s\S]*?)<\/style>/.exec(page.body as string)!;
  assert.match(
    policy,
    `default-src 'none'; style-src 'sha256-${hash('sha256', sheet!, 'base64')}'`,
  );
  const [element, script] = /<script>([\s\S]*?)<\/script>/.exec(page.body as string)!;
  assert.match(policy, `script-src 'sha256-${hash('sha256', script!, 'base64')}';`);
  assert.not.match(
    (page.body as string).replace(element, ''),
    /<(?:script|link|img|iframe)|\s(?:src|style|on\w+)=|url\(/,
  );
});

test("a CA's name is shown in any script, as plain text", () => {
  const body = htmlStartPage(subject()).body as string;
  const shown = '証明書 &lt;script&gt;alert(&quot;هيئة&quot;)&lt;/script&gt; &amp; &#39;Söhne&#39;';
  assert.match(body, `<title>${shown}</title>`);
  assert.match(body, `<h1 dir="auto">${shown}</h1>`);
});

test('EST is mentioned only when it is on', () => {
  for (const page of [htmlStartPage, textStartPage]) {
    const { body } = page(subject('est_listen_addr = "0.0.0.0:9443"'));
    assert.match(body as string, 'https://ca.test:9443/.well-known/est');
    assert.not.match(page(subject()).body as string, /\bEST\b/);
  }
});

test('config values are escaped', () => {
  const terms = `terms_of_service_url = "https://ca.test/?a='\\"><b>&c"`;
  const body = htmlStartPage(subject(`[server]\n${terms}\n`)).body as string;
  assert.match(body, 'href="https://ca.test/?a=&#39;&quot;&gt;&lt;b&gt;&amp;c"');
});

test('each profile is described at the anchor that the directory links to', () => {
  const offering = withProfile();
  const body = htmlStartPage(offering).body as string;
  assert.match(body, /id="profile-short">\s*<h3>short<\/h3>\s*<p dir="auto">&lt; 7 days</);
  assert.match(body, 'https://ca.test/acme/profile/short/directory');
  assert.match(textStartPage(offering).body as string, 'short: < 7 days');
  assert.not.match(htmlStartPage(subject()).body as string, 'Certificate profiles');
});

test("a profile's directory is offered only if some ACME client may use it", () => {
  for (const [limits, isOffered] of [
    [{ allowedAccounts: ['manual'] }, false],
    [{ allowedIdentifiers: ['uri:spiffe://a.test/*'], allowedBindings: ['team'] }, false],
    [{ allowedAccounts: ['manual', 'an-account'] }, true],
    [{ allowedAccounts: ['manual'], allowedBindings: ['team'] }, true],
  ] as const) {
    const body = htmlStartPage(withProfile(limits)).body as string;
    assert.match(body, 'id="profile-short"');
    assert.is(body.includes('/profile/short/directory'), isOffered, JSON.stringify(limits));
    assert.is(body.includes('ACME clients cannot use this profile'), !isOffered);
  }
});

test('external account binding is mentioned only if it is required', () => {
  const bound = htmlStartPage(subject('[server]\nexternal_account_required = true\n'))
    .body as string;
  for (const words of ['--eab-kid KEY_ID', '--eab.kid KEY_ID', '--kid KEY_ID', 'eab KEY_ID KEY']) {
    assert.match(bound, words);
  }
  assert.not.match(htmlStartPage(subject()).body as string, /KEY_ID/);
});

test('the text explains every placeholder of the commands', () => {
  const body = htmlStartPage(subject('[server]\nexternal_account_required = true\n'))
    .body as string;
  const commands = body.slice(body.indexOf('2. Get a certificate')).match(/<pre.*?<\/pre>/gs)!;
  const placeholders = new Set(commands.join('\n').match(/(?<= )[A-Z_]{3,}(?=[ <]|$)/gm));
  assert.equal([...placeholders].sort(), ['EMAIL', 'KEY', 'KEY_ID', 'NAME']);
  for (const placeholder of placeholders) assert.match(body, `<code>${placeholder}</code>`);
});

test('a non-browser client gets plain text and a pointer to the directory', () => {
  const answer = textStartPage(subject());
  assert.equal(
    [answer.status, header(answer, 'Location')],
    [302, 'https://ca.test/acme/directory'],
  );
  assert.match(answer.body as string, /^ACME directory +https:\/\/ca\.test\/acme\/directory$/m);
  assert.match(answer.body as string, new X509Certificate(ROOT).fingerprint256);
});

test('GET / is the page for browsers, and everything else is left to the core', async () => {
  let { config }: { config: Config } = subject();
  let pem = toPem('CERTIFICATE', rootCalled('Post-quantum', 'ml-dsa-44'));
  const server = createServer(
    withStartPage(
      () => config,
      () => ({ chainPem: pem, rootPem: pem }),
      (_, reply) => reply.end('the core'),
    ),
  );
  const origin = `http://${await listen(server, '127.0.0.1:0', 'listen_addr')}`;
  const send = async (path: string, accept: string, method = 'GET'): Promise<string> => {
    const init = { method, headers: { accept }, redirect: 'manual' } as const;
    return (await fetch(origin + path, init)).text();
  };
  try {
    const browser = 'text/html,application/xhtml+xml,*/*;q=0.8';
    assert.match(await send('/?x=1', browser), '<h1 dir="auto">Post-quantum</h1>');
    config = subject('[server]\nwebsite_url = "https://site.test"\n').config;
    assert.match(await send('/', browser), 'https://site.test');
    assert.match(await send('/', '*/*'), /^Post-quantum: a private ACME certificate authority/);
    pem = toPem('CERTIFICATE', ROOT);
    const renewed = new X509Certificate(ROOT).fingerprint256;
    assert.match(await send('/', '*/*'), renewed, 'the page goes on with a renewed root');
    assert.is(await send('/', browser, 'POST'), 'the core');
    assert.is(await send('/acme/directory', browser), 'the core');
  } finally {
    await drain(server, 1_000);
  }
});

test.run();
