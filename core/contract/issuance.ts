// What the core asks of the CA and what it gets back. Invariant: the to-be-signed certificate is a
// function of this request and the CA alone, so two nodes that issue for one order make the same
// one (serial from a PRF under a CA-derived secret over order and CSR, validity from the order).

import type { Identifier } from './identifier.ts';

export interface IssueRequest {
  /** Id of the `[[ca]]` that issues. */
  readonly ca: string;
  readonly order: string;
  /** Canonical and sorted; equal to the names of the CSR. */
  readonly identifiers: readonly Identifier[];
  /** DER of the CSR, unpadded base64url, as the client sent it. */
  readonly csr: string;
  /** Unix milliseconds. The profile's validity counts from here when `notAfterMs` is absent. */
  readonly notBeforeMs: number;
  readonly notAfterMs?: number;
  /** Of the order's profile. Absent: what the CA gives everybody. */
  readonly terms?: CertificateTerms;
  /** Of a Merkle Tree certificate, once its entry is in the log. */
  readonly proof?: LogProof;
}

/** Where an entry of the log is, and what the log's key has signed: bytes in base64. */
export interface LogProof {
  /** Its index in the log. */
  readonly place: number;
  /** The subtree that was signed: its first entry, and the one behind its last. */
  readonly start: number;
  readonly end: number;
  /** Hashes from the entry up to the subtree. */
  readonly inclusion: readonly string[];
  readonly signature: string;
}

/** An object identifier such as `1.3.6.1.5.5.7.3.1`. */
export type DottedOid = `${number}.${string}`;

/** emailProtection (RFC 5280 §4.2.1.12). */
export const MAIL_PURPOSE: DottedOid = '1.3.6.1.5.5.7.3.4';

/** RFC 5280 §4.2.1.3: what the key of a leaf can be for. */
export const LEAF_KEY_USAGES = [
  'digitalSignature',
  'contentCommitment',
  'keyEncipherment',
  'dataEncipherment',
  'keyAgreement',
] as const;
export type LeafKeyUsage = (typeof LEAF_KEY_USAGES)[number];

/** Attributes of a subject (RFC 5280 appendix A.1), in the order they are written. */
export const SUBJECT_PARTS = [
  'country',
  'state',
  'locality',
  'organization',
  'organizationalUnit',
] as const;
export type SubjectPart = (typeof SUBJECT_PARTS)[number];

/** What a profile settles of a certificate, for as long as the order lives. Stands in records. */
export type CertificateTerms = {
  /** Id of the CA that issues. */
  readonly ca: string;
  readonly validityMs: number;
  /** Of these a key gets those that its kind can do. */
  readonly keyUsages: readonly LeafKeyUsage[];
  /** RFC 5280 §4.2.1.12. */
  readonly purposes: readonly DottedOid[];
  /** Kinds of key that are certified, as `CsrFacts.keyType`. Absent: all. */
  readonly keyTypes?: readonly string[];
  readonly subject: { readonly [part in SubjectPart]?: string };
  /** Whether the first DNS name is in the subject too. */
  readonly hasCommonName: boolean;
  /** False: it names no place to ask about it, and says so (RFC 9608). */
  readonly isRevocable: boolean;
};

export interface IssuedCertificate {
  /** Lower-case hexadecimal, as `CertificateFacts.serial`. */
  readonly serial: string;
  /** DER, padded standard base64 (what PEM wraps). */
  readonly der: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** SHA-256 over the DER SubjectPublicKeyInfo, unpadded base64url. */
  readonly spkiHash: string;
}

/**
 * Why there is no certificate: `serverInternal` is our fault (lint refused what we made), `caa` and
 * `dns` tell what CAA said or that nobody could be asked, the others are the client's.
 */
export const ISSUE_PROBLEMS = [
  'badCSR',
  'caa',
  'dns',
  'invalidProfile',
  'rejectedIdentifier',
  'serverInternal',
  'unauthorized',
] as const;
export type IssueProblem = (typeof ISSUE_PROBLEMS)[number];

/** Which of them an order tells of, by its URN. A newer version can have written others. */
export function issueProblemOf(type: string): IssueProblem {
  return ISSUE_PROBLEMS.find((known) => type.endsWith(`:${known}`)) ?? 'serverInternal';
}

export type IssueResult =
  | { readonly ok: true; readonly certificate: IssuedCertificate }
  | { readonly ok: false; readonly problem: IssueProblem; readonly detail: string };

/** Or what has to be in the issuance log before there is a certificate: an entry in base64. */
export type IssueAnswer = IssueResult | { readonly ok: true; readonly entry: string };
