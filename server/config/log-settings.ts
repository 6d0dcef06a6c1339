// Constraints and warnings for [mtc]. The section's settings predate this issuance log, so some of
// them have no effect.
// Invariant: a setting that has no effect produces a warning, never an error.

import { join, resolve } from 'node:path';
import { readTrustAnchorId } from '../../core/features/issuance-log/trust-anchor.ts';
import { keyFolder } from '../../io/pki/signer/token-uri.ts';
import { quote } from '../../io/printable.ts';
import type { Path } from './locate.ts';
import type { Config } from './setting/config.ts';
import { MTC } from './setting/schema-issuing.ts';
import type { Violation } from './violation.ts';

/** Matches absolute OIDs, as opposed to ids relative to IANA's enterprise number arc. */
const ELSEWHERE = /^[0-2]\./;
const ID: Path = ['mtc', 'trust_anchor_id'];
const OWN_NUMBER =
  'your IANA Private Enterprise Number followed by a number you choose, such as "32473.1"';

export function logViolations({ mtc, ca }: Config): readonly Violation[] {
  const { enabled, trustAnchorId, cosigners } = mtc;
  const found: Violation[] = cosigners.flatMap((each, index) => {
    if (each.trustAnchorId === undefined || each.cosignerIdCertPem !== undefined) return [];
    const path = ['mtc', 'cosigners', index];
    return {
      paths: [
        [...path, 'trust_anchor_id'],
        [...path, 'cosigner_id_cert_pem'],
      ],
      message: 'trust_anchor_id cannot be verified without a certificate',
      fix: 'add cosigner_id_cert_pem, or remove trust_anchor_id',
    };
  });
  if (!enabled) return found;
  const paths = [ID, ['mtc', 'enabled']];
  if (trustAnchorId === undefined) {
    const message = 'the issuance log needs a unique ID';
    found.push({ paths, message, fix: `set trust_anchor_id to ${OWN_NUMBER}` });
  } else if (trustAnchorIdOf(trustAnchorId) === undefined) {
    const message = `${quote(trustAnchorId)} is not an OID under 1.3.6.1.4.1`;
    found.push({ paths, message, fix: `use ${OWN_NUMBER}` });
  }
  const index = ca.findIndex(({ id }) => id === 'log');
  if (index >= 0) {
    const message = 'the ID "log" is reserved for the issuance log';
    found.push({ paths: [['ca', index, 'id']], message, fix: 'give the CA a different id' });
  }
  return found;
}

/** The path of the log's signing key. */
export function logKeyFile({ mtc, ca }: Pick<Config, 'mtc' | 'ca'>): string {
  const folder = keyFolder(ca.find(({ isDefault }) => isDefault)!);
  return resolve(mtc.signingKey?.keyFile ?? join(folder, 'log-key.pem'));
}

/** The id in the log's form; undefined if it is invalid. */
export function trustAnchorIdOf(text: string): string | undefined {
  const id = readTrustAnchorId(text);
  return id === undefined || ELSEWHERE.test(id) ? undefined : id;
}

export function logWarnings({ mtc }: Config): readonly Violation[] {
  const { signingKey, landmarkIntervalSecs, cosigners } = mtc;
  const found = cosigners.flatMap(({ cosignerIdCertPem: file }, index): Violation[] => {
    if (file !== undefined) return [];
    const message = 'this cosigner is ignored because its signatures cannot be verified';
    const fix = 'set cosigner_id_cert_pem to a file with its verifier key or its certificate';
    return [{ paths: [['mtc', 'cosigners', index, 'url']], message, fix }];
  });
  const usual = 'default' in MTC.landmark_interval_secs && MTC.landmark_interval_secs.default;
  if (landmarkIntervalSecs !== usual) {
    const message = 'landmark_interval_secs has no effect: this log has no landmarks';
    found.push({ paths: [['mtc', 'landmark_interval_secs']], message, fix: 'remove it' });
  }
  if (signingKey !== undefined && signingKey.keyType !== 'ml-dsa-44') {
    const message = `the log key is always ml-dsa-44, not ${signingKey.keyType}`;
    found.push({ paths: [['mtc', 'signing_key', 'key_type']], message, fix: 'remove it' });
  }
  return found;
}
