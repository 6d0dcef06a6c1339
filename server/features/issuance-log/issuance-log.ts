// A node's opened issuance log: its identifiers, its certificate, and its signing operations.
// Invariant: signatures depend only on the request and the key, so all nodes sign identically.

import { hash } from 'node:crypto';
import type { LogOrder, SignedLog } from '../../../core/features/issuance-log/contract.ts';
import { logIdOf, trustAnchorName } from '../../../core/features/issuance-log/trust-anchor.ts';
import { assert } from '../../../core/lib/assert.ts';
import { toBase64 } from '../../../core/lib/bytes.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { logAuthorityCertificate } from './authority-certificate.ts';
import { signCheckpoint, signSubtree } from './cosignature.ts';
import type { LogKey } from './key-file.ts';
import { checkpointText, writeNote } from './note.ts';

export type IssuanceLog = ReturnType<typeof openIssuanceLog>;

export interface LogSettings {
  /** Trust anchor id of the CA. */
  readonly id: string;
  /** The base URL of its logs, without a trailing slash. */
  readonly url: string;
  readonly intervalMs: number;
}

/** A CA numbers its logs from 1, and ours has only one. */
const NUMBER = 1;
/**
 * No timestamp: it would claim that the log was no larger at that time, but another node with the
 * same key may be ahead.
 */
const TIMELESS = 0;

export function openIssuanceLog({ id, url, intervalMs }: LogSettings, file: LogKey) {
  const { key, founder } = file;
  const { publicKey } = key;
  const cosigner = { id, publicKey: publicKey.bits, sign: key.sign };
  const logId = logIdOf(id, NUMBER);
  const name = hash('sha256', `${id} ${publicKey.spkiHash}`, 'base64url').slice(0, 22);
  return {
    policy: { id: name, founder, intervalMs },
    /** The certificate that auditors and relying parties trust. */
    anchorPem: toPem('CERTIFICATE', logAuthorityCertificate(id, publicKey, url)),
    cosigner,
    /** Trust anchor id of the log, which differs from its CA's. */
    logId,
    sign: (order: LogOrder): SignedLog => {
      assert(order.log === name, 'a checkpoint to sign must belong to this issuance log');
      const text = checkpointText({ origin: trustAnchorName(logId), ...order });
      const signatures = [signCheckpoint(cosigner, logId, order, TIMELESS)];
      return {
        note: writeNote({ text, signatures }),
        signatures: order.subtrees.map((each) => toBase64(signSubtree(cosigner, logId, each))),
      };
    },
  };
}
