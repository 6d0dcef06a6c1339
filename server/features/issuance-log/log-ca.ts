// The CA that issues Merkle Tree Certificates. The first issue request returns the entry to log;
// the second, which carries the inclusion proof, returns the certificate. Its CRLs are signed with
// the log's key.
// Invariant: the entry and the certificate depend only on the order, so all nodes produce the same
// ones.

import type { IssueAnswer, IssueRequest, LogProof } from '../../../core/features/ca/issuance.ts';
import { LOG_CA, MTC_PROFILE } from '../../../core/features/issuance-log/contract.ts';
import { encodeEntry } from '../../../core/features/issuance-log/entry.ts';
import { FORMAT } from '../../../core/features/issuance-log/format.ts';
import { serialAt } from '../../../core/features/issuance-log/rows.ts';
import { encodeTrustAnchorId } from '../../../core/features/issuance-log/trust-anchor.ts';
import { fromBase64, toBase64 } from '../../../core/lib/bytes.ts';
import { fromPem } from '../../../io/pki/pem.ts';
import { parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { type Issuer, makeIssuer } from '../../../io/pki/x509/issuer.ts';
import type { CaKey } from '../../../io/pki/x509/keys.ts';
import { unwrapOrRefuse } from '../../../io/pki/x509/refusal.ts';
import { buildAuthority, leafPolicy, type OpenedCa } from '../../ca/ca.ts';
import type { AuthorityConfig } from '../../ca/config.ts';
import { checked, type LeafAuthority, orRefused, planCertificate } from '../../ca/leaves/issue.ts';
import { FIRST_SERIAL, type LogAuthority, readLogAuthority } from './authority-certificate.ts';
import { encodeProof, proofError } from './certificate-proof.ts';
import { certificateOfEntry, PROOF_ALGORITHM, planLogEntry } from './entry.ts';

export interface LogCa {
  /** For its CRLs and OCSP responses. It signs no certificates itself. */
  readonly authority: OpenedCa;
  readonly issue: (request: IssueRequest) => IssueAnswer;
}

/** `config`: that of the default CA, whose validity period also applies here. */
export function openLogCa(config: AuthorityConfig, key: CaKey, anchorPem: string): LogCa {
  const anchor = fromPem(anchorPem)[0]!.der;
  const issuer = makeIssuer(key, anchor);
  const own = { ...config, id: LOG_CA };
  const authority = buildAuthority(own, { issuer, parents: [] });
  const leaf: LeafAuthority = {
    issuer,
    policy: leafPolicy(own, authority.limits),
    // Unused: its serial numbers come from log indexes.
    serialSecret: new Uint8Array(32),
    ownKeys: authority.spkiHashes,
  };
  const issuing = unwrapOrRefuse(readLogAuthority(anchor));
  const detail = 'the issuance log key cannot sign certificates';
  return {
    authority: {
      ...authority,
      // No chain is served: a client that can verify the certificate has the anchor.
      chainPem: '',
      successors: [],
      profiles: [MTC_PROFILE],
      issue: async () => ({ ok: false, problem: 'serverInternal', detail }),
    },
    issue: (request) => orRefused(() => issue(leaf, issuing, request)),
  };
}

function issue(leaf: LeafAuthority, authority: LogAuthority, request: IssueRequest): IssueAnswer {
  const planned = planCertificate(leaf, request);
  if (!planned.ok) return planned;
  const data = planLogEntry(planned.plan);
  const { proof } = request;
  if (proof === undefined) {
    const entry = encodeEntry({ extensions: [], type: FORMAT.certificateEntry, data });
    return { ok: true, entry: toBase64(entry) };
  }
  const serial = FIRST_SERIAL + BigInt(proof.place);
  const der = certificateOfEntry(data, planned.plan.spki, serial, encoded(authority, proof));
  const plan = { ...planned.plan, serial: Buffer.from(serialAt(proof.place), 'hex') };
  return checked({ ...planned, plan }, der, proving(leaf.issuer, authority, der), request);
}

function encoded({ id }: LogAuthority, proof: LogProof): Uint8Array {
  const { start, end, inclusion, signature } = proof;
  return encodeProof({
    extensions: [],
    subtree: { start, end },
    inclusion: inclusion.map((hash) => fromBase64(hash)!),
    signatures: [{ cosigner: encodeTrustAnchorId(id), signature: fromBase64(signature)! }],
  });
}

/** An issuer that verifies this certificate's proof in place of a signature. */
function proving(issuer: Issuer, authority: LogAuthority, der: Uint8Array): Issuer {
  const verify = (): boolean => proofError(authority, parseCertificate(der)) === undefined;
  return { ...issuer, key: { ...issuer.key, signatureAlgorithm: PROOF_ALGORITHM, verify } };
}
