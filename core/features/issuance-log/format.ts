// Constants from the log's draft specifications, which may still change: identifiers, lengths and
// types. The sources are draft-ietf-plants-merkle-tree-certs (MTC; the editors' copy of August
// 2026, after -05), c2sp.org/mtc-tlog of July 2026, tlog-cosignature of April 2026 and tlog-tiles
// of June 2025. To follow a later revision, change these and review their uses. Stable definitions,
// such as tree hashing (RFC 9162), are elsewhere, and object identifiers are in io/pki/x509/oids.ts.

export const FORMAT = {
  /** MTC, Issuance Logs: an index has 48 bits, as does the end of an interval. */
  maxEntries: 281_474_976_710_655,
  /** mtc-tlog, Parameters: the hash is SHA-256. */
  hashBytes: 32,
  /** tlog-tiles, Merkle Tree: hashes of a full tile. */
  tileWidth: 256,
  /** MTC, Log Entries: bytes of one entry. */
  maxEntryBytes: 65_535,

  /** MTC, Log Entries: MTCLogEntryType. */
  nullEntry: 0,
  certificateEntry: 1,
  /** MTCLogEntryExtensionType of an ordinary certificate's hash. Private: MTC assigns none yet. */
  certificateHashExtension: 0xff00,

  /** tlog-cosignature, Format: the type of ML-DSA-44 signatures, which is part of the key's id. */
  cosignatureType: 6,
} as const;
