// The object identifiers of Merkle Tree Certificates.

export const MTC_OID = {
  /** RFC 9925 §3.1: id-alg-unsigned. */
  unsigned: '1.3.6.1.5.5.7.6.36',
  /** MTC, Certificate Format: id-alg-mtcProof, provisional until IANA assigns it. */
  proof: '1.3.6.1.4.1.44363.47.0',
  /** MTC, CA Identifiers: id-rdna-trustAnchorID, provisional; until then it holds a UTF8String. */
  trustAnchorId: '1.3.6.1.4.1.44363.47.1',
  /** MTC, Representing CAs: id-pe-mtcCertificationAuthority, provisional. */
  authority: '1.3.6.1.4.1.44363.47.2',
  /** mtc-tlog, Parameters: id-mtcTlogPrefixURL. */
  prefixUrl: '1.3.6.1.4.1.64829.2.1',
} as const;
