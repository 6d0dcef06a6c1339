// Which holds of the old CA an import revokes, with the CRLs of `openssl ca` and a running node.

import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../../core/testing/skip.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { NO_OPENSSL } from '../../../../tools/rig/requirements.ts';
import { fixSuite, shell, singleNode } from '../../../testing/fixes.ts';
import type { FileNode } from '../../cluster/testing/file-node.ts';

const test = skipIf(fixSuite(), NO_OPENSSL);
const CONFIG = `[ca]
default_ca = old
[old]
database = database
crlnumber = crlnumber
certificate = data/ca/cert.pem
private_key = data/ca/key.pem
default_md = sha256
default_crl_days = 1
[delta]
2.5.29.27 = critical,ASN1:INTEGER:1
[compromises]
issuingDistributionPoint = critical,@point
[point]
onlysomereasons = keyCompromise
`;
const HOLD = 'certificateHold';

/** Signs the CRL with this number, dated that many days into 2024, which may list serial number 0A. */
function signCrl(file: string, number: number, reason?: string, ...flags: readonly string[]): void {
  const line = `R\t491231000000Z\t240101000000Z,${reason}\t0A\tunknown\t/CN=a\n`;
  writeFileSync('ca.cnf', CONFIG);
  writeFileSync('database', reason ? line : '');
  writeFileSync('crlnumber', `0${number}\n`);
  const args = `ca -config ca.cnf -gencrl -out ${file} -crl_lastupdate 2024010${number}000000Z`;
  execFileSync('openssl', [...args.split(' '), ...flags], { stdio: 'pipe' });
}

async function importJson(node: FileNode, ...args: readonly string[]) {
  const { out } = await node.run('cert', 'import', '--json', ...args);
  const { holds, revocations, skipped } = JSON.parse(out);
  const reasons = skipped.map(({ reason }: { reason: string }) => reason);
  return { holds, imported: revocations.imported, isReleased: reasons.includes('released') };
}

test('§5.3.1: a hold is revoked unless a later CRL releases it, in any order of the files', async () => {
  allowWarnings('revocations of CA');
  const node = await (await singleNode()).start();
  signCrl('before', 1);
  signCrl('held', 2, HOLD);
  signCrl('after', 3);
  signCrl('release', 3, 'removeFromCRL', '-crlexts', 'delta');
  signCrl('delta', 3, undefined, '-crlexts', 'delta');
  signCrl('partial', 3, undefined, '-crlexts', 'compromises');
  signCrl('future', 3, undefined, '-crl_lastupdate', '20490101000000Z');
  signCrl('renumbered', 1, undefined, '-crl_lastupdate', '20240105000000Z');
  signCrl('final', 3, 'keyCompromise');
  signCrl('again', 4, HOLD, '-crlexts', 'delta');
  signCrl('foreign', 3, undefined, '-cert', 'data/ca/root.pem', '-keyfile', 'data/ca/root-key.pem');
  const revoked = { holds: 1, imported: 1, isReleased: false };
  const released = { holds: 0, imported: 0, isReleased: true };
  for (const [others, expected] of [
    ['before', revoked],
    ['after', released],
    ['release', released],
    ['delta', revoked],
    ['partial', revoked],
    ['future', revoked],
    ['renumbered', revoked],
    ['foreign', revoked],
    ['final', { ...revoked, holds: 0 }],
    ['after again', revoked],
  ] as const) {
    const files = ['held', ...others.split(' ')];
    for (const order of [files, files.toReversed()])
      assert.equal(await importJson(node, '--dry-run', ...order), expected, order.join());
  }
  assert.equal(await importJson(node, 'held', 'release'), released);
  // As after an upgrade: the CRL is known, and its hold is not a revocation yet.
  const output = await shell(node, 'akamu cert import held');
  assert.match(output, 'permanently revoked 1 certificate that the old CA had on hold');
  assert.equal(await importJson(node, 'held'), { holds: 0, imported: 0, isReleased: false });
});

test('a hold in index.txt is revoked unless a CRL from after its date omits it', async () => {
  const node = await (await singleNode()).start();
  await shell(node, 'akamu cert create a.example.com --out a.crt');
  const { serial, notAfterMs } = JSON.parse(
    (await node.run('cert', 'show', 'a.crt', '--json')).out,
  );
  const expiry = new Date(notAfterMs).toISOString().replace(/^20|[-T:]|\.\d+/g, '');
  const line = `R\t${expiry}\t240102000000Z,${HOLD}\t${serial}\tunknown\t/CN=a.example.com\n`;
  mkdirSync('old');
  writeFileSync('old/index.txt', line);
  signCrl('old/crl.pem', 3);
  assert.equal(await importJson(node, 'old'), { holds: 0, imported: 0, isReleased: true });
  signCrl('old/crl.pem', 1);
  assert.equal(await importJson(node, 'old'), { holds: 1, imported: 1, isReleased: false });
  assert.match(await shell(node, 'akamu cert show a.crt'), /revoked since 2024-01-02/);
});

test.run();
