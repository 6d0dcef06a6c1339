// Pastes the start page's commands for Chromium, and opens a site in the real browser.

import { execFileSync, spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../../core/testing/skip.ts';
import { listen } from '../../../../io/http/listen.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { NO_CERTUTIL, NO_OPENSSL } from '../../../../tools/rig/requirements.ts';
import { type Chromium, suiteInChromium } from '../../../console/testing/chromium.ts';
import { readConfig } from '../../../testing/config.ts';
import { htmlStartPage } from './start-page.ts';

const REJECTED = 'net::ERR_CERT_AUTHORITY_INVALID';
const ROOT_FILE = 'localhost-root.crt';
const NEW_CERTIFICATE = 'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc';
/** All CAs have the same name and hostname, as trial nodes do. */
const CREATE_CA = `${NEW_CERTIFICATE} -subj /CN=Root -keyout root.key -out ${ROOT_FILE}
  ${NEW_CERTIFICATE} -subj /CN=site -keyout site.key -out site.crt -CA ${ROOT_FILE} -CAkey root.key \\
    -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1`;
/** Keeps the changes to /etc in the directory `$0`, and runs the arguments. */
const PRIVATE_ETC =
  'mount -t overlay -o "lowerdir=/etc,upperdir=$0/etc,workdir=$(mktemp -d -p "$0")" overlay /etc; exec "$@"';

/** A command that runs its arguments as a new user. */
function newUser(): readonly string[] {
  return ['env', '-u', 'XDG_DATA_HOME', `HOME=${tempDir()}`];
}

/** The same, on a host with its own /etc. */
function newHost(): readonly string[] {
  const layers = tempDir();
  mkdirSync(join(layers, 'etc'));
  return ['unshare', '--mount', 'sh', '-ec', PRIVATE_ETC, layers, ...newUser()];
}

function shell(wrapper: readonly string[], cwd: string, script: string): string {
  const [program, ...args] = [...wrapper, 'sh', '-ec', `umask 077; sudo() { "$@"; }\n${script}`];
  return execFileSync(program!, args, { cwd, encoding: 'utf8', stdio: 'pipe' });
}

/** Returns the directory with the CA's files. */
function createCa(): string {
  const directory = tempDir();
  shell([], directory, CREATE_CA);
  return directory;
}

/** Pastes the block of this CA's start page that contains `word`. */
function paste(wrapper: readonly string[], ca: string, word: string): string {
  const read = readConfig('', 'test');
  assert.ok(read.ok);
  const root = new X509Certificate(readFileSync(join(ca, ROOT_FILE)));
  const page = String(htmlStartPage({ config: read.config, issuer: root, root }).body);
  const entities = { '&lt;': '<', '&gt;': '>', '&quot;': '"', '&#39;': "'", '&amp;': '&' };
  const block = page.match(/(?<=<pre[^>]*>)[^<]*/g)!.find((each) => each.includes(word))!;
  const script = Object.entries(entities).reduce((text, pair) => text.replaceAll(...pair), block);
  return shell(wrapper, ca, script);
}

/** The error for a site of each CA, in a new browser; undefined where the site loads. */
async function visit(started: Promise<Chromium>, cas: readonly string[]): Promise<unknown[]> {
  const browser = await started;
  const errors = [];
  try {
    for (const ca of cas) {
      const [key, cert] = ['site.key', 'site.crt'].map((file) => readFileSync(join(ca, file)));
      const site = createServer({ key, cert }, (_, reply) => reply.end('hello')).unref();
      const url = `https://${await listen(site, '127.0.0.1:0', 'the site')}/`;
      errors.push((await browser.call('Page.navigate', { url }))['errorText']);
      site.close();
    }
  } finally {
    await browser.close();
  }
  return errors;
}

const [unshare, ...probe] = [...newHost(), 'true'];
const NO_PRIVATE_ETC =
  spawnSync(unshare!, probe).status === 0 ? undefined : 'needs root and overlay mounts';

suiteInChromium('the trust instructions', (test, start) => {
  const asUser = skipIf(test, NO_OPENSSL ?? NO_CERTUTIL);
  const asRoot = skipIf(test, NO_OPENSSL ?? NO_PRIVATE_ETC);

  asUser('a user who has run the browser trusts two CAs, and no other', async () => {
    const [user, cas] = [newUser(), [createCa(), createCa(), createCa()]];
    assert.equal(await visit(start(user), cas), [REJECTED, REJECTED, REJECTED]);
    for (const ca of cas.slice(0, 2)) paste(user, ca, 'nssdb');
    assert.equal(await visit(start(user), cas), [undefined, undefined, REJECTED]);
  });

  asUser('a user who has never run it can paste the commands, also twice', async () => {
    const [user, ca] = [newUser(), createCa()];
    paste(user, ca, 'nssdb');
    paste(user, ca, 'nssdb');
    assert.equal(await visit(start(user), [ca]), [undefined]);
  });

  asRoot('the policies of two CAs both apply, and all users can read them', async () => {
    const [host, cas] = [newHost(), [createCa(), createCa(), createCa()]];
    assert.equal(await visit(start(host), cas), [REJECTED, REJECTED, REJECTED]);
    for (const ca of cas.slice(0, 2)) paste(host, ca, 'CACertificates');
    assert.equal(await visit(start(host), cas), [undefined, undefined, REJECTED]);
    assert.is(shell(host, '/', 'find /etc/chromium /etc/opt/chrome ! -perm -o=r'), '');
  });

  asRoot("Firefox's policy is readable, and is never overwritten", () => {
    const host = newHost();
    const readPolicy = (): string => shell(host, '/', 'cat /etc/firefox/policies/policies.json');
    shell(host, '/', 'rm -rf /etc/firefox');
    paste(host, createCa(), 'policies.json');
    const first = readPolicy();
    shell(host, '/', `openssl x509 -in ${JSON.parse(first).policies.Certificates.Install[0]}`);
    assert.match(paste(host, createCa(), 'policies.json'), /^Add .* to Certificates.Install/);
    assert.is(readPolicy(), first);
    assert.is(shell(host, '/', 'find /etc/firefox ! -perm -o=r'), '');
  });
}).run();
