// What has happened to one CA besides its files. Only the loader (ca/loader.ts) assembles it.
// Invariant: every member is required, so that no caller can leave an input out by mistake.

import type { CaRecords } from '../../../core/features/ca/records.ts';
import type { Subordinate } from '../../../core/features/ca/subordinates.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import type { KeyCopy, LaterFile } from '../files/ca-files.ts';

export interface CaHistory {
  /** The IDs that the CA had before its `id` was edited (ca/former-ids.ts). */
  readonly formerIds: readonly string[];
  /** Certificates and CRLs signed for this CA since its files were created. */
  readonly later: readonly LaterFile[];
  readonly records: CaRecords;
  /** Those of every root. */
  readonly subordinates: readonly Subordinate[];
  /** Revocations to apply as if a CRL had them, to see what they would do. */
  readonly planned: CaRecords['revocations'];
  /** The certificates that have been in some node's `cert_file` (ca/installed-certificates.ts). */
  readonly installed: readonly LaterFile[];
  /** The files of all CAs, which may have CRLs of the same root. */
  readonly crls: readonly LaterFile[];
  /** Decides which of those CRLs are current. */
  readonly nowMs: number;
  /** The keys in `next_key_files`. */
  readonly nextKeys: readonly Signer[];
  /** The intermediate that the CA started with (replaced-key.ts); undefined at its first start. */
  readonly first: KeyCopy | undefined;
  /** Opens the sealed keys. Undefined only in a preview that cannot reach it. */
  readonly secret: ClusterSecret | undefined;
}
