// A real server on each PKCS#11 module that runs without hardware.

import { spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skip } from '../../../core/testing/skip.ts';
import { CsrPool } from '../../../tools/load/csr-pool.ts';
import { issueAt } from '../../../tools/load/load.ts';
import { AkamuProcess, ENTRY_POINT } from '../../../tools/rig/akamu-process.ts';
import { openTestbed, type Testbed } from '../../../tools/rig/testbed.ts';
import { NO_TPM, SoftTpm } from './testing/soft-tpm.ts';
import { NO_SIGN_ONLY, NO_SOFTHSM, PIN, SoftToken } from './testing/softhsm.ts';

type Scenario = (testbed: Testbed, server: AkamuProcess) => Promise<void>;

const csrs = new CsrPool('modules');

function testCa(name: string, skipReason: string | undefined, scenario: Scenario): void {
  if (skipReason !== undefined) {
    skip(test, name, skipReason);
    return;
  }
  test(name, async () => {
    const testbed = await openTestbed();
    const directory = join(testbed.directory, 'node');
    const server = await AkamuProcess.create({ directory, validation: testbed.validation });
    try {
      await scenario(testbed, server);
    } finally {
      await server.kill();
      await testbed.close();
    }
  });
}

function useKey({ configFile }: AkamuProcess, uri: string): void {
  const text = readFileSync(configFile, 'utf8');
  writeFileSync(configFile, text.replace(/key_file = .*/, `key_file = "${uri}"`));
}

function akamu({ directory }: AkamuProcess, ...words: readonly string[]): string {
  const options = { cwd: directory, encoding: 'utf8', timeout: 60_000 } as const;
  const { stdout, stderr } = spawnSync(process.execPath, [ENTRY_POINT, ...words], options);
  return stdout + stderr;
}

async function startAndIssue(testbed: Testbed, server: AkamuProcess): Promise<void> {
  await server.start();
  const leaf = new X509Certificate(await issueAt(testbed, server, csrs.take()));
  assert.ok(leaf.verify(new X509Certificate(readFileSync(server.issuerFile)).publicKey));
  await server.stop();
}

function secretFile({ caDirectory }: AkamuProcess): string {
  return readFileSync(join(caDirectory, 'cluster-secret.pem'), 'utf8');
}

testCa('a CA on SoftHSM', NO_SOFTHSM, async (testbed, server) => {
  useKey(server, new SoftToken(testbed.directory).uri('issuing'));
  await startAndIssue(testbed, server);
  assert.match(secretFile(server), 'BEGIN SEALED');
});

testCa('a CA on a module that can only sign', NO_SIGN_ONLY, async (testbed, server) => {
  const token = new SoftToken(testbed.directory);
  token.generate('issuing', '01');
  useKey(server, token.signOnlyUri('issuing'));
  assert.match(akamu(server, 'ca', 'token', '--new-ca'), /^created a CA/);
  await startAndIssue(testbed, server);
  assert.match(secretFile(server), 'BEGIN AKAMU');
});

testCa('a CA on tpm2-pkcs11, restarted with a wrong PIN', NO_TPM, async (testbed, server) => {
  const tpm = new SoftTpm(join(testbed.directory, 'tpm'));
  try {
    await tpm.start();
    useKey(server, tpm.uri('issuing'));
    server.createCas();
    writeFileSync(tpm.pinFile, '000000');
    for (const start of ['first', 'second']) {
      assert.match(akamu(server, 'serve'), 'the token rejected the PIN');
      assert.is(tpm.failedLogins(), 1, `after the ${start} start`);
    }
    writeFileSync(tpm.pinFile, PIN);
    await startAndIssue(testbed, server);
    assert.match(secretFile(server), 'BEGIN SEALED');
  } finally {
    await tpm.stop();
  }
});

test.run();
