// The CA file routes, and the commands that use them, on a node in this process.

import { randomBytes } from 'node:crypto';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { CHAIN_LABEL } from '../../../../core/features/ca/files.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { ApiClient, Coverage } from '../../../api/testing/api-client.ts';
import type { AuthorityConfig } from '../../../ca/config.ts';
import { signChainRecord } from '../../../ca/history/chain-record.ts';
import { newKey } from '../../../ca/leaves/key-bundle.ts';
import { renewalFiles, rootListFile } from '../../../ca/testing/ceremony.ts';
import { openCa } from '../../../ca/testing/open-ca.ts';
import { type CommandRun, runCommand } from '../../../cli/testing/command.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import { configOf } from '../../../testing/installation.ts';
import type { Member } from '../../../testing/member.ts';
import { withMembers } from '../../../testing/members.ts';
import { sharedCopy } from '../key-copies.ts';
import { plainConfig } from '../plain-config.ts';

const PATH = '/admin/ca/main/files';
const caContext = () => ({ nowMs: Date.now(), random: randomBytes });

interface Fixture {
  readonly node: Member;
  readonly config: AuthorityConfig;
  readonly directory: string;
  /** Runs `akamu ca …` on the node's host. */
  readonly akamuCa: (...args: string[]) => Promise<CommandRun>;
}

function withNode(run: (fixture: Fixture) => Promise<void>): Promise<void> {
  return withMembers(async (start, _, directory) => {
    const node = await start('a');
    const [config, file] = [caConfigIn(directory), join(directory, 'akamu.toml')];
    writeFileSync(
      file,
      `[admin]\nlisten_addr = "127.0.0.1:${node.port}"
[ca]\nid = "main"\nkey_file = "${config.keyFile}"\ncert_file = "${config.certFile}"\n`,
    );
    const akamuCa = (...args: string[]) => runCommand(['ca', ...args, '--config', file]);
    await run({ node, config, directory, akamuCa });
  });
}

function caConfigIn(directory: string): AuthorityConfig {
  const config = configOf(directory);
  return plainConfig(config, config.ca.at(-1)!);
}

async function logIn(node: Member): Promise<ApiClient> {
  const api = new ApiClient(node.url, new Coverage());
  const first = node.first.open(Date.now());
  return api.as((await api.ok('POST', '/admin/session', { first }))['token']);
}

/** Puts a root CRL with this many entries into `cert_file`. */
function growRootCrl(config: AuthorityConfig, length: number): void {
  const entries = Array.from({ length }, (_, n) => {
    return { serial: `1${String(n).padStart(31, '0')}`, atMs: Date.now(), reason: 2 };
  });
  appendFileSync(config.certFile, rootListFile(config, caContext(), entries).pem);
}

test('an unknown CA is refused with the IDs that exist', () => {
  return withNode(async ({ node }) => {
    const api = await logIn(node);
    for (const ca of ['a', 'Akamu%20CA', 'main%2Ffirst']) {
      const [path, body] = [`/admin/ca/${ca}/files`, { pem: node.authority.chainPem }];
      assert.match((await api.fails('not_found', 'POST', path, body))['fix'], /IDs: main, lab$/);
      await api.fails('not_found', 'GET', path);
    }
  });
});

test('a file that does not belong to the CA is refused, and nothing is stored', () => {
  return withNode(async ({ node, config, directory }) => {
    const api = await logIn(node);
    const otherConfig = caConfigIn(join(directory, 'other'));
    const { chainPem, rootPem, issuer } = openCa(otherConfig, caContext());
    const record = { number: 1, delayMs: 0, certificates: [issuer.certificate] } as const;
    const own = node.authority.chainPem;
    const cases: readonly (readonly [pem: string, error: RegExp])[] = [
      ['a note', /not in PEM format/],
      [toPem('CERTIFICATE', Uint8Array.of(1)), /not valid DER/],
      [toPem('X509 CRL', Uint8Array.of(1)), /not valid DER/],
      [toPem(CHAIN_LABEL, Uint8Array.of(1)), /chain record is malformed/],
      [own + readFileSync(config.keyFile, 'utf8'), /unexpected PRIVATE KEY block/],
      [own + chainPem, /certificate of .* was not signed by/],
      [rootPem!, /certificate of .* was not signed by/],
      [rootListFile(otherConfig, caContext()).pem, /CRL was not signed by/],
      [signChainRecord(record, issuer.key), /chain record was not signed by/],
      [renewalFiles(config, caContext(), true)[0]!.pem, /not for a key of this CA/],
      [(await newKey('ec:P-256')).csrPem, /CSR comes without its key/],
    ];
    for (const [pem, error] of cases) {
      assert.match((await api.fails('invalid_request', 'POST', PATH, { pem }))['error'], error);
    }
    assert.equal((await api.ok('GET', PATH))['files'], []);
  });
});

test('hundreds of stored files hide neither a new key nor a revocation', () => {
  allowWarnings('intermediate revoked');
  return withNode(async ({ node, akamuCa }) => {
    // Through the core, which does not parse files.
    const { command } = node.engine.operator() as OperatorSide;
    const junk = ['a', 'main'].flatMap((ca) => {
      return Array.from({ length: 500 }, (_, n) => ({ ca, pem: `note ${n}` }));
    });
    await Promise.all(junk.map((file) => command({ kind: 'add-ca-file', ...file })));
    const { serial } = node.authority.issuer.certificate;
    for (const args of [['renew', '--new-key'], ['root-list', '--revoke', serial], ['root-list']]) {
      const { code, out, err } = await akamuCa(...args);
      assert.is(code, 0, err);
      if (args[0] === 'root-list') assert.match(out.replace(/\s+/g, ' '), `revoked: ${serial}`);
    }
    const ca = node.authorities.get('main')!;
    assert.equal([ca.revocation?.serial, ca.successors.length], [serial, 1]);
  });
});

test('stored junk is not mistaken for the copy of the first key', () => {
  return withNode(async ({ node }) => {
    const copy = { ca: 'main/first', atMs: 2, pem: node.authority.chainPem, key: 'sealed' };
    const junk = ['a note', toPem('CERTIFICATE', Uint8Array.of(1))].map((pem) => {
      return { ...copy, atMs: 1, pem };
    });
    const keyless = { ca: copy.ca, atMs: 1, pem: copy.pem };
    assert.is(sharedCopy('main', [...junk, keyless, copy]), copy);
  });
});

test('a root CRL holds 4,000 entries, and a full one does not block a renewal', () => {
  allowWarnings(
    'not a known intermediate certificate',
    'the root CRL is too large',
    'intermediate revoked',
  );
  return withNode(async ({ config, akamuCa }) => {
    growRootCrl(config, 4000);
    const revoked = await akamuCa('root-list', '--revoke', '1234');
    assert.is(revoked.code, 0, revoked.err);
    growRootCrl(config, 6000);
    assert.match((await akamuCa('root-list')).err, /too large to replicate.*ca new-root/s);
    const renewed = await akamuCa('renew', '--new-key');
    assert.is(renewed.code, 0, renewed.err);
    assert.match(renewed.err, 'warning: the root CRL is too large');
  });
});

test.run();
