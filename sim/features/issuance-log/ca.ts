// The simulated CA that issues through the log. It first returns the log entry, and then, given an
// inclusion proof from that entry to a signed subtree, the certificate.
// Invariant: like every simulated CA, it is a pure function of the request.

import type { Policy } from '../../../core/features/acme/policy.ts';
import type { IssueAnswer, IssueRequest } from '../../../core/features/ca/issuance.ts';
import type { CaPolicy } from '../../../core/features/ca/policy.ts';
import { encodeEntry } from '../../../core/features/issuance-log/entry.ts';
import { FORMAT } from '../../../core/features/issuance-log/format.ts';
import { hashFromInclusion } from '../../../core/features/issuance-log/proof.ts';
import { serialAt } from '../../../core/features/issuance-log/rows.ts';
import { entryHash } from '../../../core/features/issuance-log/tree-hash.ts';
import { fromBase64, fromUtf8, toBase64, toUtf8 } from '../../../core/lib/bytes.ts';
import type { SimCrypto } from '../acme/crypto.ts';

const ID = 'log';

/** Adds the log's CA to a policy, and makes the profile `short` use it. */
export function withLogCa(policy: Policy): Policy {
  const short = policy.profiles!.get('short')!;
  const logged = { ...short, terms: { ...short.terms, ca: ID } };
  const ca: CaPolicy = { ...policy.cas[0], id: ID, chainPem: '' };
  return {
    ...policy,
    cas: [...policy.cas, ca],
    profiles: new Map([...policy.profiles!, ['short', logged]]),
  };
}

/** Issues for an order, with whichever CA it names. */
export function issueOrLog(crypto: SimCrypto, request: IssueRequest): IssueAnswer {
  const { proof, ...rest } = request;
  const made = crypto.issue(rest);
  if (request.ca !== ID || !made.ok) return made;
  const data = toUtf8(`${request.order} ${request.csr}`);
  const entry = encodeEntry({ extensions: [], type: FORMAT.certificateEntry, data });
  if (proof === undefined) return { ok: true, entry: toBase64(entry) };
  const { sha256 } = crypto.primitives;
  const at = { index: proof.place, entry: entryHash(sha256, entry), subtree: proof };
  const hash = hashFromInclusion(
    sha256,
    at,
    proof.inclusion.map((each) => fromBase64(each)!),
  );
  // A Byzantine member may have had a different entry logged for this order.
  if (hash === undefined || toBase64(hash) !== proof.signature) {
    return { ok: false, problem: 'serverInternal', detail: 'the log has another entry' };
  }
  const serial = serialAt(proof.place);
  const leaf = JSON.parse(fromUtf8(fromBase64(made.certificate.der)!)!);
  const der = toBase64(toUtf8(JSON.stringify({ ...leaf, serial })));
  return { ok: true, certificate: { ...made.certificate, serial, der } };
}
