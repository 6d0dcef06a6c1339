// The log of a node, opened: its names, its certificate, and the signatures that it is asked for.
// Invariant: what it signs is a function of the order and the key, so nodes of one cluster sign alike.

import { hash } from 'node:crypto';
import type { LogOrder, LogPolicy, SignedLog } from '../../core/contract/log.ts';
import { logIdOf, nameOf } from '../../core/issuance-log/trust-anchor.ts';
import { assert } from '../../core/lib/assert.ts';
import { toBase64 } from '../../core/lib/bytes.ts';
import { toPem } from '../../io/files/pem.ts';
import { logAuthorityCertificate } from '../x509/log-authority.ts';
import { checkpointText } from './checkpoint.ts';
import { type SigningCosigner, signCheckpoint, signSubtree } from './cosignature.ts';
import type { LogKey } from './key-file.ts';
import { writeNote } from './note.ts';

export interface IssuanceLog {
  readonly policy: LogPolicy;
  /** Of the certificate that auditors and relying parties trust, PEM. */
  readonly anchorPem: string;
  readonly cosigner: SigningCosigner;
  /** Trust anchor id of the log, which is not that of its CA. */
  readonly logId: string;
  readonly sign: (order: LogOrder) => SignedLog;
}

export interface LogSettings {
  /** Trust anchor id of the CA. */
  readonly id: string;
  /** Where its logs are served, without a slash at the end. */
  readonly url: string;
  readonly intervalMs: number;
}

/** A CA numbers its logs from 1, and this one has no other. */
const NUMBER = 1;
/**
 * No time: the signature would say that the log was never larger at that moment, and another node with
 * the same key may be ahead.
 */
const TIMELESS = 0;

export function openIssuanceLog({ id, url, intervalMs }: LogSettings, file: LogKey): IssuanceLog {
  const { key, founder } = file;
  const { publicKey } = key;
  const cosigner = { id, publicKey: publicKey.bits, sign: key.sign };
  const logId = logIdOf(id, NUMBER);
  const name = hash('sha256', `${id} ${publicKey.spkiHash}`, 'base64url').slice(0, 22);
  return {
    policy: { id: name, founder, intervalMs },
    anchorPem: toPem('CERTIFICATE', logAuthorityCertificate(id, publicKey, url)),
    cosigner,
    logId,
    sign: (order) => {
      assert(order.log === name, 'the order is for this log');
      const text = checkpointText({ origin: nameOf(logId), ...order });
      const signatures = [signCheckpoint(cosigner, logId, order, TIMELESS)];
      return {
        note: writeNote({ text, signatures }),
        signatures: order.subtrees.map((each) => toBase64(signSubtree(cosigner, logId, each))),
      };
    },
  };
}
