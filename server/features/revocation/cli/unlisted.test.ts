// What the commands say about certificates whose CA is no longer configured, and so has no CRL.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { adminConfig, runCommand } from '../../../cli/testing/command.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import { Member } from '../../../testing/member.ts';

const directory = tempDir();
const serials = new Map<string, string>();
let member: Member;

async function startWith(id: string, names: readonly string[]): Promise<void> {
  const files = `key_file = "${directory}/${id}/key.pem"\ncert_file = "${directory}/${id}/cert.pem"`;
  member = await Member.start({ directory, name: 'a', settings: `id = "${id}"\n${files}` });
  const client = new AcmeClient();
  await client.register(member);
  for (const name of names) {
    const { url } = await client.certificate([member], `${name}.example.com`);
    serials.set(name, url.split(/[/?]/)[5]!);
  }
}

async function akamu(line: string) {
  const file = adminConfig(directory, member.port);
  const run = await runCommand([...line.split(' '), '--config', file], {
    hostProof: async (_, { method, target, body }) =>
      member.asHost(method, target, body).Authorization,
  });
  return { ...run, err: run.err.replace(/\s+/g, ' ') };
}

test.before(async () => {
  await startWith('old', ['single', 'bulk-old', 'recalled']);
  await member.close();
  await startWith('new', ['bulk-new']);
});
test.after(() => member.close());

test('akamu revoke fails with the fix, each time', async () => {
  for (const _ of ['first', 'again']) {
    const { code, err } = await akamu(`revoke ${serials.get('single')}`);
    assert.is(code, 1);
    assert.match(err, /stored, but no CRL lists it, because CA "old" .* \[\[ca\]\] section back/);
  }
});

test('a filter counts only the certificates that a CRL lists as revoked', async () => {
  allowWarnings('only a partial match');
  const { code, err, out } = await akamu('cert revoke --name bulk --yes --json');
  assert.is(code, 1);
  assert.match(err, /no CRL lists it.* 1 certificate revoked, 1 stored but on no CRL $/);
  const { revoked, failed } = JSON.parse(out);
  assert.equal([revoked, failed[0].serial], [[serials.get('bulk-new')], serials.get('bulk-old')]);
});

test('a recall fails only if it would revoke', async () => {
  allowWarnings('only a partial match', 'these certificates');
  const line = 'recall start --name recalled --yes';
  assert.is((await akamu(line)).code, 0);
  for (const option of ['--revoke-in 7', '--revoke-replaced']) {
    const { code, err } = await akamu(`${line} ${option}`);
    assert.is(code, 1);
    assert.match(err, /1 certificate recalled .* no CRL would list 1 of them .* CA "old"/);
  }
});

test('the revocations are published once the CA is back', async () => {
  await member.close();
  await startWith('old', []);
  for (const name of ['single', 'bulk-old']) {
    const { code, out } = await akamu(`revoke ${serials.get(name)} --json`);
    assert.equal([code, JSON.parse(out).changed], [0, false]);
  }
});

test.run();
