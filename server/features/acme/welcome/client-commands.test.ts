// Passes the commands to a real shell, which reports how it parsed them.

import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { shellWord } from '../../../../io/printable.ts';
import { TRIAL_PORTS } from '../../../config/starter.ts';
import { parseConfig } from '../../../config/testing/settings.ts';
import {
  caddyLines,
  certbotLines,
  commandLines,
  lego4Lines,
  type Reader,
  traefikLines,
} from './client-commands.ts';

const HERE: Reader = { rootFile: '/a/root.pem', name: 'localhost', isRoot: false };

/** The words that a shell splits `text` into. */
function wordsOf(text: string): readonly string[] {
  const script = `for word in ${text}; do printf '%s\\0' "$word"; done`;
  return execFileSync('sh', ['-c', script], { encoding: 'utf8' }).split('\0').slice(0, -1);
}

test('a trial on a high port needs no root, and has certbot write into one folder', () => {
  const reader = { ...HERE, folder: '/a/certbot' };
  const lines = certbotLines(parseConfig('[server]\nhttp_validation_port = 5002\n'), reader);
  assert.equal(lines, [
    'REQUESTS_CA_BUNDLE=/a/root.pem certbot certonly --standalone \\',
    '  --http-01-port 5002 -d localhost \\',
    '  --server https://localhost:8443/acme/directory --config-dir /a/certbot \\',
    '  --work-dir /a/certbot --logs-dir /a/certbot \\',
    '  -n --agree-tos --register-unsafely-without-email',
  ]);
});

test('a given EAB key reaches certbot as text, and is never taken for an option', () => {
  const eabKey = { kid: `it's$(id)";x`, secret: '-secret' };
  for (const settings of ['', '[server]\nexternal_account_required = true\n']) {
    const words = wordsOf(certbotLines(parseConfig(settings), { ...HERE, eabKey }).join('\n'));
    const options = words.slice(words.indexOf('--eab-kid'), words.indexOf('-n'));
    assert.equal(options, ['--eab-kid', eabKey.kid, '--eab-hmac-key=-secret']);
  }
});

test("certificates to be renewed go where the system's renewal timer looks", () => {
  const config = parseConfig('[server]\nhttp_validation_port = 5002\n');
  const text = certbotLines(config, { name: 'localhost', isRoot: false }).join();
  assert.match(text, /^sudo certbot certonly --standalone --http-01-port 5002/);
  assert.not.match(text, '-dir');
});

test('on port 80 certbot runs as root, with sudo if the user is not root', () => {
  const config = parseConfig('base_url = "https://ca.test"\n');
  const first = (reader: Reader): string | undefined => certbotLines(config, reader)[0];
  const end = 'certbot certonly --standalone -d localhost \\';
  assert.is(
    first(HERE),
    `sudo env REQUESTS_CA_BUNDLE=/a/root.pem certbot certonly --standalone \\`,
  );
  assert.is(first({ ...HERE, isRoot: true }), `REQUESTS_CA_BUNDLE=/a/root.pem ${end}`);
  assert.is(first({ name: 'localhost', isRoot: false }), `sudo ${end}`);
  assert.not.match(certbotLines(config, { ...HERE, folder: '/a' }).join(), '/a ');
});

test("the cron job gets the command's arguments intact, whatever the URL contains", () => {
  const config = parseConfig('base_url = "https://ca.test/%7E$HOME/a&b\'c"\n');
  const { order, renew } = lego4Lines(config, 'www.test');
  const fakes = 'command() { echo lego; }; sudo() { cat; };';
  const script = `${fakes} ${renew.join('\n')}`;
  const job = execFileSync('sh', ['-c', script], { encoding: 'utf8' });
  const [, line] = /^17 4 \* \* \* root (lego .*)\n$/.exec(job)!;
  assert.not.match(line!, /(?<!\\)%/, 'cron takes it for the end');
  assert.equal(
    wordsOf(line!.replaceAll('\\%', '%')).slice(0, -1),
    wordsOf(order.join('\n')).slice(1, -1),
  );
  assert.match(line!, / renew$/);
});

test('Traefik is told how long certificates last, if it would guess wrong', () => {
  assert.match(
    traefikLines(parseConfig('[ca]\nvalidity_days = 7\n')).join(),
    'certificatesDuration: 168',
  );
  assert.not.match(traefikLines(parseConfig('')).join(), 'certificatesDuration');
});

test('only in a trial do Caddy and Traefik listen on ports that need no root', () => {
  const trial = parseConfig(`[server]\n${TRIAL_PORTS}`);
  assert.match(
    caddyLines(trial, 'a').join('\n'),
    /^{[^}]*http_port 5002\s+https_port 5001\n}\na {/,
  );
  assert.match(traefikLines(trial).join(), /":5002".*":5001"/);
  const production = parseConfig(`base_url = "https://ca.test"\n[server]\n${TRIAL_PORTS}`);
  assert.is(caddyLines(production, 'a')[0], 'a {');
  assert.match(traefikLines(production).join(), '":443"');
});

test('any path or URL is quoted as one shell word', async () => {
  const text = fc.string({ unit: 'binary', minLength: 1 }).filter((each) => !each.includes('\0'));
  // Use one shell for all cases: starting one takes longer than parsing a thousand words.
  const words = await fc.sample(text, { numRuns: 1000 });
  assert.equal(wordsOf(words.map(shellWord).join(' ')), words);
});

test('wrapping preserves a command, and fits 76 columns where possible', async () => {
  const part = fc.stringMatching(/^[a-z-]{1,40}$/);
  await fc.assert(
    fc.property(fc.array(part, { minLength: 1, maxLength: 12 }), (parts) => {
      const lines = commandLines(parts);
      assert.ok(lines.every((line) => line.length <= 76));
      assert.equal(lines.join('\n').replaceAll('\\\n', '').split(/ +/), parts);
    }),
  );
});

test.run();
