import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { installRelease, releaseSource } from './release-build.ts';
import { PREVIOUS_RELEASE, RELEASES, releaseNamed } from './releases.ts';

test('an unknown release is refused, with the known ones', () => {
  for (const name of ['', 'a', '0.0']) assert.throws(() => releaseNamed(name), /one of 0.1, 0.2/);
});

test('a version is not read as a decimal number', () => {
  assert.throws(() => releaseNamed('0.90'), /there is no release/);
});

test('the releases are listed oldest first, and this build is newer than all of them', () => {
  const manifest = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
  const current: string = JSON.parse(manifest).version.replace(/\.\d+$/, '');
  const versions = [...RELEASES.map(({ version }) => version), current];
  const { compare } = new Intl.Collator('en', { numeric: true });
  assert.equal(versions, [...new Set(versions)].sort(compare));
});

test('a commit that the clone lacks is an error that names the fix', () => {
  assert.throws(
    () => installRelease({ version: '0.0', commit: '1'.repeat(40) }, tempDir()),
    /cannot read release 0.0 from the git history.*git fetch --unshallow/s,
  );
});

test('--from accepts no release but the previous one', () => {
  assert.is(releaseSource(PREVIOUS_RELEASE.version), PREVIOUS_RELEASE);
  assert.throws(() => releaseSource(RELEASES.at(-2)!.version), /--from accepts/);
});

test.run();
