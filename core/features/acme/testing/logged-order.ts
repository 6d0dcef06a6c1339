// A policy and an issuer for certificates that come from the issuance log, and an order for one.

import * as assert from 'uvu/assert';
import { fromBase64, fromUtf8, toBase64, toUtf8 } from '../../../lib/bytes.ts';
import { Client, path } from '../../../testing/client.ts';
import { POLICY, PRIMITIVES, plainIssue, type Rig } from '../../../testing/rig.ts';
import type { IssueAnswer, IssueRequest } from '../../ca/issuance.ts';
import { MTC_PROFILE } from '../../issuance-log/contract.ts';
import { encodeEntry } from '../../issuance-log/entry.ts';
import { FORMAT } from '../../issuance-log/format.ts';
import { hashFromInclusion } from '../../issuance-log/proof.ts';
import { serialAt } from '../../issuance-log/rows.ts';
import { entryHash } from '../../issuance-log/tree-hash.ts';
import { ACME_LIMITS } from '../limits.ts';

const [ca] = POLICY.cas;
const LOG_CA = { ...ca, id: 'log', chainPem: '' };
const PROFILE = {
  description: 'from the log',
  terms: {
    ca: 'log',
    validityMs: ca.validityMs,
    keyUsages: ['digitalSignature'],
    purposes: ['1.3.6.1.5.5.7.3.1'],
    subject: {},
    hasCommonName: true,
    isRevocable: true,
  },
  allowedIdentifiers: [],
  allowedBindings: [],
  allowedAccounts: [],
} as const;
export const policy = {
  cas: [ca, LOG_CA],
  profiles: new Map([[MTC_PROFILE, PROFILE]]),
  log: { id: 'log', founder: 'a', intervalMs: 3_600_000, voteFile: 'a 0\n' },
} as const;

/** Returns the entry first, then the certificate once it is given a valid inclusion proof. */
export function issuer(request: IssueRequest): IssueAnswer {
  const { proof, ...rest } = request;
  if (request.ca !== 'log') return plainIssue(request);
  const data = toUtf8(`entry of ${request.order} ${request.csr}`);
  const entry = encodeEntry({ extensions: [], type: FORMAT.certificateEntry, data });
  if (proof === undefined) return { ok: true, entry: toBase64(entry) };
  const hash = hashFromInclusion(
    PRIMITIVES.sha256,
    { index: proof.place, entry: entryHash(PRIMITIVES.sha256, entry), subtree: proof },
    proof.inclusion.map((each) => fromBase64(each)!),
  );
  assert.is(hash && toBase64(hash), proof.signature, 'the proof is right');
  const issued = plainIssue(rest);
  if (!issued.ok) return issued;
  const serial = serialAt(proof.place);
  const info = JSON.parse(fromUtf8(fromBase64(issued.certificate.der)!)!);
  const der = toBase64(toUtf8(JSON.stringify({ ...info, serial })));
  return { ok: true, certificate: { ...issued.certificate, serial, der } };
}

/** Creates and finalizes an order with the MTC profile. `pass` advances time while it waits. */
export function ordered(
  rig: Rig,
  name: string,
  pass: (ms: number) => void = (ms) => rig.advance(ms),
): { client: Client; url: string; status: unknown } {
  rig.settle = (isAnswered) => {
    for (let ms = 0; ms < 2 * ACME_LIMITS.finalizeWaitMs && !isAnswered(); ms += 50) pass(50);
  };
  const client = new Client(rig);
  client.register();
  const order = client.order([name], { profile: MTC_PROFILE });
  client.prove(order.body);
  const { status } = client.finalize(order.body).body;
  return { client, url: path(order.header('location')!), status };
}
