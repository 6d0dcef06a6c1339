// The simulated CA that issues through the log. It first returns the log entry, and then, given an
// inclusion proof from that entry to a signed subtree, the certificate.
// Invariant: like every simulated CA, it is a pure function of its arguments.

import type { IssueAnswer, IssueRequest, IssueResult } from '../../../core/features/ca/issuance.ts';
import { LOG_CA } from '../../../core/features/issuance-log/contract.ts';
import { encodeEntry } from '../../../core/features/issuance-log/entry.ts';
import { FORMAT } from '../../../core/features/issuance-log/format.ts';
import { hashFromInclusion } from '../../../core/features/issuance-log/proof.ts';
import { serialAt } from '../../../core/features/issuance-log/rows.ts';
import { entryHash } from '../../../core/features/issuance-log/tree-hash.ts';
import { fromBase64, fromUtf8, toBase64, toUtf8 } from '../../../core/lib/bytes.ts';
import type { Primitives } from '../../../core/lib/primitives.ts';

/** The CA that signs directly. */
interface DirectCa {
  readonly primitives: Pick<Primitives, 'sha256'>;
  issue(request: IssueRequest, entropy?: string): IssueResult;
}

/** Issues for an order, with whichever CA it names. */
export function issueOrLog(crypto: DirectCa, request: IssueRequest, entropy?: string): IssueAnswer {
  const { proof, ...rest } = request;
  const issued = crypto.issue(rest, entropy);
  if (request.ca !== LOG_CA || !issued.ok) return issued;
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
  const leaf = JSON.parse(fromUtf8(fromBase64(issued.certificate.der)!)!);
  const der = toBase64(toUtf8(JSON.stringify({ ...leaf, serial })));
  return { ok: true, certificate: { ...issued.certificate, serial, der } };
}
