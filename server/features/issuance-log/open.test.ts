import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { hasLostVotes } from '../../../core/features/issuance-log/vote-file.ts';
import { equalBytes, toBase64Url } from '../../../core/lib/bytes.ts';
import type { Log } from '../../../io/log.ts';
import { fromPem } from '../../../io/pki/pem.ts';
import { parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { isCrlSignedBy, parseCrl } from '../../../io/pki/x509/crl-reader.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import {
  readAuthority,
  verifyCertificate,
} from '../../../tools/interop/log-verifier/mtc-certificate.ts';
import { until } from '../../../tools/rig/until.ts';
import { put } from '../../cli/testing/node-directory.ts';
import type { Config } from '../../config/config.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { readConfig } from '../../testing/config.ts';
import { BASE_URL } from '../../testing/installation.ts';
import { Member } from '../../testing/member.ts';
import { buildPolicy } from '../acme/policy.ts';
import { auditLog, type VerifiedTile } from './auditor/audit.ts';
import type { LogSource } from './auditor/source.ts';
import { readLogAuthority } from './authority-certificate.ts';
import { entryOf, proofError } from './certificate-proof.ts';
import { answerTo, LOG_PATH } from './endpoints.ts';
import { logReader } from './log-signer.ts';
import { bootstrapLog, type NodeLog, openNodeLog, requireLogKey } from './open.ts';

const QUIET = { info: () => {}, warn: () => {} } as unknown as Log;

const test = suite<{ folder: string; config: (more?: string) => Config }>('log of a node');

test.before.each((context) => {
  const folder = tempDir();
  context.folder = folder;
  context.config = (more = '') => {
    const ca = `[[ca]]\nkey_file = "${folder}/ca/key.pem"\ncert_file = "${folder}/ca/cert.pem"\n`;
    const mtc =
      '[mtc]\nenabled = true\ntrust_anchor_id = "32473.1"\ncheckpoint_interval_secs = 1\n';
    const read = readConfig(`base_url = "${BASE_URL}"\n${more}${mtc}${ca}`, 'test');
    if (!read.ok) throw new Error(JSON.stringify(read.errors));
    return read.config;
  };
});

test('a node in a cluster that has already issued does not generate its own log key', async ({
  config,
  folder,
}) => {
  const peers = '[gossip]\npeers = ["http://127.0.0.2:8081"]\n';
  const refuses = (more: string) =>
    assert.throws(() => requireLogKey(config(more)), /missing; copy it from another node/);
  const first = '[gossip]\ndiscovery = true\n';
  refuses(peers);
  refuses(`${first}existing_cluster = true\n`);
  requireLogKey(config(first));
  put({ [join(folder, 'ca', 'cluster-secret.pem')]: '' });
  refuses(first);
  requireLogKey(config());
  assert.is(
    openNodeLog(config(), new Map(), () => undefined, QUIET),
    undefined,
  );
  assert.ok(bootstrapLog(config(), 'n0', QUIET));
  // With a copy of the key, both nodes share one log.
  requireLogKey(config(peers));
  assert.not(bootstrapLog(config(peers), 'n0', QUIET));
  const both = [config(), config(peers)].map((each) => {
    return openNodeLog(each, new Map(), () => undefined, QUIET)!;
  });
  assert.equal(both[1]!.policy, both[0]!.policy);
  assert.is(both[1]!.view().anchorPem, both[0]!.view().anchorPem);
  const file = join(folder, 'ca', 'log-key.pem');
  writeFileSync(file, readFileSync(file, 'utf8').replace('Founder: n0\n', ''));
  assert.throws(() => requireLogKey(config()), /is missing its Founder line/);
  for (const each of both) each.close();
});

test('a founder recovers from a crash between its first vote and writing the vote file', async ({
  config,
}) => {
  bootstrapLog(config(), 'n0', QUIET);
  const log = openNodeLog(config(), new Map(), () => undefined, QUIET)!;
  log.close();
  assert.not(hasLostVotes({ voter: 'n0', count: 1 }, log.key.voteFile(), 'n0'));
  assert.ok(hasLostVotes({ voter: 'n0', count: 1 }, undefined, 'n0'));
});

test('a log that was renamed by mistake is rejected, and works again once the name is restored', async ({
  config,
}) => {
  bootstrapLog(config(), 'n0', QUIET);
  const open = (from: Config): NodeLog => {
    const opened = openNodeLog(from, new Map(), () => undefined, QUIET)!;
    opened.requireVotes();
    return opened;
  };
  const log = open(config());
  log.close();
  await log.key.writeVoteFile('n0 7\n');
  const { mtc, ...rest } = config();
  const other = { ...rest, mtc: { ...mtc, trustAnchorId: '32473.99' } };
  assert.throws(() => open(other), /trust_anchor_id or .* has changed.*restore the previous value/);
  open(config()).close();
  assert.not(hasLostVotes({ voter: 'n0', count: 7 }, log.key.voteFile(), 'n0'));
});

test('certificates that clients get are in the log, signed by the CA or proven by the log', async ({
  config,
  folder,
}) => {
  const member = await Member.start({ directory: folder, name: 'a', gossip: { peers: [] } });
  const { engine, authorities: cas } = member;
  bootstrapLog(config(), member.node, QUIET);
  const log = openNodeLog(config(), cas, (id) => logReader(engine.operator(), id), QUIET)!;
  try {
    engine.logSigner.opened = log;
    engine.configure(buildPolicy(config(), cas, Date.now(), log.policy));
    const client = new AcmeClient();
    await client.register(member);
    const ordinary = await client.certificate([member], 'a.example.com');
    const proven = await client.certificate([member], 'b.example.com', { profile: 'mtc' });
    const view = log.view();
    const source: LogSource = {
      name: 'the node',
      read: async (path) => {
        const { status, body } = await answerTo(view, `${LOG_PATH}/1/${path}`);
        return status === 200 ? Buffer.from(body) : undefined;
      },
      patiently: (look) => look(),
      close: () => {},
    };
    const anchor = readLogAuthority(fromPem(view.anchorPem)[0]!.der);
    assert.ok(anchor.ok);
    const found: Uint8Array[] = [];
    const visit = ({ entries }: VerifiedTile): void => void found.push(...entries);
    const hasAll = async (): Promise<boolean> => {
      found.length = 0;
      await auditLog({ source, authority: anchor.value, visit });
      return [ordinary, proven].every(({ pem }) => {
        const entry = entryOf(fromPem(pem)[0]!.der);
        return found.some((each) => equalBytes(each, entry));
      });
    };
    await until(hasAll, () => `it is not there: ${member.lines.join('\n')}`);
    // Only the leaf, which is verified by its proof.
    assert.is(fromPem(proven.pem).length, 1);
    const certificate = parseCertificate(fromPem(proven.pem)[0]!.der);
    assert.is(proofError(anchor.value, certificate), undefined);
    // The independent verifier agrees.
    const known = readAuthority(Buffer.from(fromPem(view.anchorPem)[0]!.der));
    assert.is(verifyCertificate(Buffer.from(certificate.der), known).log, 1);
    assert.match(certificate.serial, /^0100000000000[0-9a-f]$/);
    // It is revoked like any other, in a CRL signed with the log's key.
    const { der } = certificate;
    const payload = { certificate: toBase64Url(der), reason: 4 };
    const revoked = await client.post(member, `${BASE_URL}/acme/revoke-cert`, payload);
    assert.is(revoked.status, 200, revoked.body);
    const list = parseCrl(new Uint8Array(await get(member, '/ca/log/crl')));
    assert.equal(
      list.revoked.map(({ serial }) => serial),
      [certificate.serial],
    );
    assert.ok(isCrlSignedBy(list, parseCertificate(fromPem(view.anchorPem)[0]!.der)));
  } finally {
    log.close();
    await member.close();
  }
});

function get({ engine }: Member, target: string): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    engine.answer({ method: 'GET', target, contentType: '', body: '' }, (response) => {
      if (response?.status === 200) resolve(Buffer.from(response.body as Uint8Array));
      else reject(new Error(`${target}: ${response?.status} ${response?.body}`));
    });
  });
}

test.run();
