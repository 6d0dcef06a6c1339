// Three real servers with one CA key: in a PKCS#11 token, in an encrypted file and in a plain file.

import { execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skip } from '../../../core/testing/skip.ts';
import { CsrPool } from '../../../tools/load/csr-pool.ts';
import { issueAt } from '../../../tools/load/load.ts';
import { AkamuProcess, ENTRY_POINT } from '../../../tools/rig/akamu-process.ts';
import { freeStablePorts } from '../../../tools/rig/ports.ts';
import { openTestbed, type Testbed } from '../../../tools/rig/testbed.ts';
import { until } from '../../../tools/rig/until.ts';
import { NO_SOFTHSM, SoftToken } from './testing/softhsm.ts';

interface Node {
  readonly server: AkamuProcess;
  /** Its own plain-HTTP URL for CRLs and OCSP. */
  readonly caUrl: string;
}

const NAME = 'a cluster with a token, an encrypted key file and a plain one';
const csrs = new CsrPool('mixed');

async function run(program: string, ...words: readonly string[]): Promise<string> {
  const { stdout, stderr } = await promisify(execFile)(program, words).catch((error) => error);
  return stdout + stderr;
}

function akamu({ server }: Node, ...words: readonly string[]): Promise<string> {
  return run(process.execPath, ENTRY_POINT, ...words, '--config', server.configFile);
}

async function createNode(testbed: Testbed, name: string, first?: Node): Promise<Node> {
  const [plainPort = 0] = await freeStablePorts(1);
  const server = await AkamuProcess.create({
    directory: join(testbed.directory, name),
    validation: testbed.validation,
    plainPort,
    gossip: { interval_secs: 1, discovery: true },
    ...(first && { caFrom: first.server.caDirectory, baseUrl: first.server.baseUrl }),
  });
  server.setPeers(first ? [first.server] : []);
  return { server, caUrl: `http://127.0.0.1:${plainPort}/ca` };
}

function configure({ configFile }: AkamuProcess, pattern: RegExp, text: string): void {
  writeFileSync(configFile, readFileSync(configFile, 'utf8').replace(pattern, text));
}

async function scenario(testbed: Testbed): Promise<void> {
  const file = (name: string): string => join(testbed.directory, name);
  const token = new SoftToken(file('softhsm'));
  const plain = await createNode(testbed, 'plain');
  await plain.server.start();
  const encrypted = await createNode(testbed, 'encrypted', plain);
  const hsm = await createNode(testbed, 'hsm', plain);
  const nodes = [hsm, encrypted, plain];
  const { rootFile, issuerFile } = plain.server;

  /** Issues through one node, which also signs, and returns the certificate's file. */
  const issue = async ({ server }: Node): Promise<string> => {
    const chain = await issueAt(testbed, server, csrs.take());
    const leaf = file(`${new X509Certificate(chain).serialNumber}.pem`);
    writeFileSync(leaf, chain);
    return leaf;
  };
  const revoke = async (node: Node, leaf: string): Promise<void> => {
    const { serialNumber } = new X509Certificate(readFileSync(leaf));
    assert.match(await akamu(node, 'revoke', serialNumber), /revoked/);
  };
  const byCrl = async ({ caUrl }: Node, leaf: string): Promise<string> => {
    writeFileSync(file('crl.pem'), await (await fetch(`${caUrl}/crl.pem`)).text());
    const trust = ['-CAfile', rootFile, '-untrusted', issuerFile, '-CRLfile', file('crl.pem')];
    return run('openssl', 'verify', '-crl_check_all', ...trust, leaf);
  };
  const byOcsp = ({ caUrl }: Node, leaf: string): Promise<string> => {
    const about = ['-issuer', issuerFile, '-cert', leaf, '-url', `${caUrl}/ocsp`];
    return run('openssl', 'ocsp', '-CAfile', rootFile, ...about);
  };
  const eventually = async (read: () => Promise<string | undefined>, pattern: RegExp) => {
    let text = '';
    await until(
      async () => pattern.test((text = (await read()) ?? 'ready')),
      () => `${pattern} does not match: ${text}\n${hsm.server.logTail()}`,
    );
  };

  try {
    writeFileSync(file('password'), 'a password of this node\n');
    configure(
      encrypted.server,
      /key_type/,
      `key_password_file = "${file('password')}"\nrequire_encrypted_key = true\n$&`,
    );
    assert.match(await akamu(encrypted, 'ca', 'encrypt'), /encrypted .*cluster-secret\.pem/);
    await encrypted.server.start();

    // This node moves its key after it has run, and keeps its database.
    await hsm.server.start();
    const keyFile = join(hsm.server.directory, 'ca', 'key.pem');
    configure(hsm.server, /key_file = .*/, `key_file = "${token.uri('issuing')}"`);
    assert.match(await akamu(hsm, 'ca', 'token', '--import', keyFile), /^copied/);
    await hsm.server.stop();
    for (const each of [keyFile, keyFile.replace('key.pem', 'root-key.pem')]) rmSync(each);
    await hsm.server.start();
    assert.match(
      readFileSync(keyFile.replace('key.pem', 'cluster-secret.pem'), 'utf8'),
      'BEGIN SEALED',
    );

    for (const issuer of nodes) {
      const leaf = await issue(issuer);
      for (const node of nodes)
        await eventually(() => byOcsp(node, leaf), /: good[\s\S]*verify OK/);
      assert.match(await byCrl(issuer, leaf), /: OK/);
      await revoke(issuer, leaf);
      for (const node of nodes) {
        await eventually(() => byCrl(node, leaf), /certificate revoked/);
        assert.match(await byOcsp(node, leaf), /: revoked[\s\S]*verify OK/);
      }
    }

    token.unplug();
    await eventually(
      () => hsm.server.unreadiness(),
      /token of CA "default" is unavailable\n.*token was not found/,
    );
    const moved = await issue(hsm);
    await revoke(plain, moved);
    await eventually(() => byOcsp(hsm, moved), /: revoked[\s\S]*verify OK/);
    assert.match(await byCrl(hsm, moved), /: OK/, 'the last CRL is still served');
    token.plugIn();
    await eventually(() => hsm.server.unreadiness(), /^ready$/);
    await eventually(() => byCrl(hsm, moved), /certificate revoked/);
    assert.match(await byCrl(hsm, await issue(hsm)), /: OK/);
    await hsm.server.stop();
  } finally {
    await Promise.all(nodes.map(({ server }) => server.kill()));
  }
}

if (NO_SOFTHSM === undefined) {
  test(`${NAME} issues, revokes, and serves CRL and OCSP, even while the token is unplugged`, async () => {
    const testbed = await openTestbed();
    await scenario(testbed).finally(testbed.close);
  });
} else skip(test, NAME, NO_SOFTHSM);

test.run();
