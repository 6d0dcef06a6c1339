// The view of an auditor who knows only the drafts: each certificate is in the issuance log, a
// forged one is refused, and the log only grows.
// Invariant: every check is made by a verifier that shares nothing with the product but ML-DSA.
// Never here: reading the log and its certificates (log-verifier/).

import { X509Certificate } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AkamuProcess } from '../../rig/akamu-process.ts';
import { orderByNpm } from '../clients/libraries.ts';
import { overWebroot } from '../clients/visit.ts';
import type { Fixture } from '../fixture/fixture.ts';
import { originOf, readAuthority, verifyCertificate } from '../log-verifier/mtc-certificate.ts';
import {
  isPartOf,
  type Read,
  readLog,
  readOver,
  sha256,
  type TiledLog,
} from '../log-verifier/tiled-log.ts';
import { only, parts } from '../log-verifier/x509-reader.ts';
import { succeed } from '../program.ts';
import { expect, type Scenario } from '../scenario.ts';

const LOG = `
[mtc]
enabled = true
trust_anchor_id = "32473.1"
checkpoint_interval_secs = 1
`;
/** The deadline for an issued certificate to appear in the log. */
const SETTLE_MS = 60_000;
const POLL_MS = 200;

export const LOG_SCENARIOS: readonly Scenario[] = [
  {
    title: 'the issuance log passes a verifier written from the drafts alone',
    programs: ['curl'],
    oneServer: 'in a cluster somebody has to copy the key of the log',
    play: audited,
  },
];

async function audited(fixture: Fixture): Promise<void> {
  const akamu = await fixture.server({ more: LOG });
  const ordinary: Buffer[] = [];
  for (const label of ['one', 'two', 'three'])
    ordinary.push(await obtain(fixture, akamu, label, {}));
  const merkle = await obtain(fixture, akamu, 'merkle', { profile: 'mtc' });

  const authority = readAuthority(await anchorOf(akamu));
  const read = readOver(`${authority.prefix}/1`, readFileSync(akamu.trustFile));
  const audit = (how: Read): Promise<TiledLog> => {
    return readLog(how, originOf(authority, 1), authority.cosigner);
  };
  const before = await untilLogged(() => audit(read), ordinary);
  const proven = verifyCertificate(merkle, authority);
  expect('the signed subtree is part of the log', isPartOf(before, proven), true);

  const renamed = Buffer.from(merkle);
  renamed.write('n', renamed.indexOf('merkle.'));
  await refused(/another subtree/, async () => verifyCertificate(renamed, authority));
  for (const kind of ['checkpoint', 'tile/0/', 'tile/entries/']) {
    const forged: Read = async (path) => {
      const bytes = await read(path);
      return path.startsWith(kind) ? changed(bytes) : bytes;
    };
    await refused(/^(?:tlog-|RFC 4648)/, () => audit(forged));
  }

  ordinary.push(await obtain(fixture, akamu, 'four', {}));
  const next = await obtain(fixture, akamu, 'next', { profile: 'mtc' });
  const after = await untilLogged(() => audit(read), ordinary);
  expect('the log has grown', after.head.end > before.head.end, true);
  for (const tree of [before.head, proven, verifyCertificate(next, authority)]) {
    expect(`the log has kept [${tree.start}, ${tree.end})`, isPartOf(after, tree), true);
  }
  const another = { ...before.head, hash: changed(before.head.hash) };
  expect('the log has grown from another', isPartOf(after, another), false);
}

/** The leaf that the client gets. */
async function obtain(
  fixture: Fixture,
  { directoryUrl, trustFile }: AkamuProcess,
  label: string,
  members: object,
): Promise<Buffer> {
  const name = fixture.host(label);
  const home = fixture.path(label);
  mkdirSync(home);
  const { httpPort, tlsAlpnPort } = fixture;
  const visit = { directoryUrl, trustFile, name, home, httpPort, tlsAlpnPort };
  const chainFile = await overWebroot(orderByNpm(members))(visit);
  return new X509Certificate(readFileSync(chainFile)).raw;
}

async function anchorOf({ baseUrl, trustFile }: AkamuProcess): Promise<Buffer> {
  const pem = await succeed('curl', ['-fsS', '--cacert', trustFile, `${baseUrl}/ca/log/anchor`]);
  return new X509Certificate(pem).raw;
}

async function untilLogged(
  look: () => Promise<TiledLog>,
  certificates: readonly Buffer[],
): Promise<TiledLog> {
  const wanted = certificates.map(ordinaryEntry);
  for (const endMs = performance.now() + SETTLE_MS; ; await sleep(POLL_MS)) {
    const log = await look();
    const missing = wanted.filter((entry) => !log.entries.some((each) => each.equals(entry)));
    if (missing.length === 0) return log;
    if (performance.now() > endMs) {
      throw new Error(`${missing.length} certificates are not among ${log.entries.length} entries`);
    }
  }
}

/** As docs/topics/issuance-log.md says: nothing but the hash of the TBSCertificate, in an extension. */
function ordinaryEntry(der: Buffer): Buffer {
  const [tbs] = parts(only(der));
  const extension = Buffer.concat([Buffer.of(0xff, 0x00, 0, 32), sha256(tbs!.encoded)]);
  return Buffer.concat([Buffer.of(0, extension.length), extension, Buffer.of(0, 0)]);
}

/** One bit in the middle. */
function changed(bytes: Buffer): Buffer {
  const copy = Buffer.from(bytes);
  copy[copy.length >> 1]! ^= 1;
  return copy;
}

async function refused(why: RegExp, judge: () => Promise<unknown>): Promise<void> {
  const refusal = await judge().then(
    () => 'it is accepted',
    ({ message }: Error) => message,
  );
  if (!why.test(refusal)) throw new Error(`instead of ${why}: ${refusal}`);
}
