// A finding may advise a command that changes something only if a test follows that advice, with
// `followFix` in a fixes.slow.test.ts.

import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { COMMANDS } from '../commands.ts';
import { findingTypes } from '../health/monitor.ts';
import { createChecks } from './health.ts';

/** The findings that advise no command, or one that only reads. */
const WITHOUT_CHANGE = `
  audit-undelivered ca-files-changed ca-files-unusable ca-rejected ca-reload-failing
  certificates-expired certificates-overdue certificates-untrusted check-failed clock-skew
  config-blocks-clients config-doubtful crl-refused crl-url-unserved data-differs data-incomplete
  database-unavailable devices-cannot-renew disk-low gossip-missing
  duplicate-node index-lines-unapplied log-paused no-crl-url no-notifications no-retention
  node-unstable not-ready ocsp-url-unserved oidc-unavailable one-way-link own-url-broken
  policy-section-unused
  profile-unavailable recall-deadline removed-node-serving
  requests-denied requests-failing revocations-unlisted
  revocations-unpublished root-key-online secret-outdated settings-differ strict-without-peer
  task-failing token-keys-unavailable unknown-accounts validations-failing
`.match(/\S+/g)!;

const READ_ONLY = ['list', 'show', 'status', 'check'];
const CODES = [...findingTypes(await createChecks()).keys()];
const FILES = readdirSync('server', { recursive: true, encoding: 'utf8' });
const read = (file: string): string => readFileSync(`server/${file}`, 'utf8');

const FOLLOWED = FILES.filter((file) => file.endsWith('fixes.slow.test.ts'))
  .flatMap((file) => [...read(file).matchAll(/followFix\([^']+'([\w-]+)',\s+'([^']+)'/g)])
  .map(([, code, command]) => ({ code: code!, command: command! }));

/** The names of the commands in a source file, outside its comments and the manual's text. */
function changingCommands(source: string): readonly string[] {
  const code = source.replace(/^ *(?:\/\/|\/?\*|doc: ).*|akamu [\w -]+ --dry-run/gm, '');
  const own = COMMANDS.filter(({ words }) => !READ_ONLY.includes(words.at(-1)!))
    .map(({ words }) => `akamu ${words.join(' ')}`)
    .filter((name) => code.includes(name));
  return [...own, ...(code.match(/(?<=command(?::| =) ['`])(?!akamu)\w+/g) ?? [])];
}

test('each finding either has a test of its fix, or is listed as advising no change', () => {
  const tested = new Set(FOLLOWED.map(({ code }) => code));
  assert.equal([...tested, ...WITHOUT_CHANGE].sort(), CODES.toSorted());
});

test('each changing command in the file of a check is run for one of its findings', () => {
  const untested = FILES.filter((file) => /(?<!\.test)\.ts$/.test(file)).flatMap((file) => {
    const source = read(file);
    if (!source.includes('  finds: {')) return [];
    const followed = FOLLOWED.filter(({ code }) => source.includes(`'${code}'`));
    return changingCommands(source)
      .filter((name) => !followed.some(({ command }) => command.startsWith(name)))
      .map((name) => `${file}: ${name}`);
  });
  assert.equal(untested, []);
});

test.run();
