// The settings of [mtc]. The section predates this issuance log, so some of them have no effect.
// Invariant: a setting that has no effect produces a warning, never an error.

import { join, resolve } from 'node:path';
import { MTC_PROFILE } from '../../../core/features/issuance-log/contract.ts';
import { readTrustAnchorId } from '../../../core/features/issuance-log/trust-anchor.ts';
import { isJsonObject, type JsonObject } from '../../../core/lib/json.ts';
import { keyFolder } from '../../../io/pki/signer/token-uri.ts';
import { KEY_TYPES } from '../../../io/pki/x509/key-type.ts';
import { quote } from '../../../io/printable.ts';
import type { Config, RustSettings, Settings } from '../../config/config.ts';
import type { Path } from '../../config/locate.ts';
import { ignored, only } from '../../config/rust-settings.ts';
import type { SettingTable, Values } from '../../config/setting/setting.ts';
import { type Violation, violation } from '../../config/violation.ts';
import { profilesIn } from '../ca/settings/profiles.ts';

export const LOG_KEY_NAME = 'log-key.pem';
/** The servers that the log connects to, as [outbound] client_cert_for names them. */
export const LOG_DESTINATION = 'cosigners';
/** Not passed on to a new node, which keeps the key at the default path. */
export const LOG_KEY_SECTION = ['mtc', 'signing_key'] as const;

/** Matches absolute OIDs, as opposed to ids relative to IANA's enterprise number arc. */
const ABSOLUTE_OID = /^[0-2]\./;
const ID: Path = ['mtc', 'trust_anchor_id'];
const OWN_NUMBER =
  'your IANA Private Enterprise Number followed by a number you choose, such as "32473.1"';

const MTC = {
  enabled: {
    type: 'flag',
    scope: 'cluster',
    default: false,
    doc: 'Record every certificate in an issuance log (Merkle Tree Certificates).',
    breaks: 'Certificates issued while this is off are added when you turn it on.',
  },
  checkpoint_interval_secs: {
    type: 'integer',
    scope: 'node',
    unit: 'seconds',
    min: 1,
    max: 604800,
    default: 3600,
    doc: 'How often to add new certificates to the log and sign a checkpoint.',
    breaks: 'Auditors see a certificate only after the next checkpoint.',
  },
  landmark_interval_secs: {
    type: 'integer',
    scope: 'node',
    unit: 'seconds',
    min: 60,
    max: 2592000,
    default: 86400,
    doc:
      'Ignored, because this log has no landmarks. Accepted for compatibility with older ' +
      'config files.',
  },
  trust_anchor_id: {
    type: 'text',
    scope: 'cluster',
    format: 'oid',
    optional: true,
    example: '32473.1',
    doc:
      'Trust anchor ID of the log: your IANA Private Enterprise Number, followed by a number ' +
      'you choose.',
    breaks: 'Use the same ID on every node. Changing it starts a new log.',
  },
  signing_key: {
    type: 'section',
    optional: true,
    doc: "The log's signing key.",
    breaks:
      'The log stalls if the key is missing. Without this section, the key is log-key.pem ' +
      'next to the CA key.',
    keys: {
      key_file: {
        type: 'text',
        scope: 'node',
        use: 'state',
        format: 'path',
        required: true,
        example: 'data/mtc/key.pem',
        doc:
          'Private key file. Use the same key on every node; in single-node mode it is created ' +
          'automatically.',
        breaks: 'Changing the key starts a new log.',
      },
      key_type: {
        type: 'choice',
        scope: 'node',
        values: KEY_TYPES,
        default: 'ml-dsa-44',
        doc:
          'Ignored, because the log key is always ml-dsa-44. Accepted for compatibility with ' +
          'older config files.',
      },
    },
  },
  cosigners: {
    type: 'sections',
    min: 0,
    max: 16,
    doc: 'External witnesses that cosign every checkpoint (c2sp.org/tlog-witness).',
    breaks: 'Without one, only auditors who saved an earlier checkpoint can detect a forked log.',
    keys: {
      url: {
        type: 'text',
        scope: 'node',
        format: 'url',
        required: true,
        example: 'https://cosigner.example.com',
        doc: "The witness's submission prefix. Checkpoints are sent to URL/add-checkpoint.",
      },
      cosigner_id_cert_pem: {
        type: 'text',
        scope: 'node',
        format: 'path',
        optional: true,
        example: '/etc/akamu/cosigner.pem',
        doc: "File with the witness's verifier key, or a certificate for its ML-DSA-44 key.",
        breaks: 'The witness is not contacted unless this is set.',
      },
      trust_anchor_id: {
        type: 'text',
        scope: 'node',
        format: 'oid',
        optional: true,
        example: '32473.3',
        doc: 'ID that the witness must sign with. Not needed with a verifier key, which includes it.',
        breaks: 'Signatures with any other ID are rejected.',
      },
    },
  },
} satisfies SettingTable;

const SECTIONS = {
  mtc: {
    type: 'section',
    doc: 'The issuance log, a tamper-evident record of every certificate.',
    breaks: 'Once you publish a log, keep it running.',
    keys: MTC,
  },
} satisfies SettingTable;

declare module '../../config/config.ts' {
  interface Config extends Values<typeof SECTIONS> {}
}

const LOG_RETENTION = ignored('Akamu manages checkpoints and landmarks itself');

const RUST_SETTINGS: RustSettings = {
  mtc: {
    checkpoint_retention_count: LOG_RETENTION,
    hash_alg: only('sha256', 'the issuance log always uses SHA-256'),
    log_number: ignored('Akamu numbers its logs itself'),
    log_path: ignored('the issuance log is kept in the database'),
    max_active_landmarks: LOG_RETENTION,
    tree_minimum_index: ignored('the issuance log has no such setting'),
  },
  'mtc.signing_key': { hash_alg: ignored('the hash algorithm is determined by key_type') },
};

export const settings: Settings = {
  groups: [{ order: 40, keys: SECTIONS }],
  errors: [logErrors, reservedProfileErrors],
  warnings: [logWarnings],
  rustSettings: RUST_SETTINGS,
};

/** The path of the log's signing key. */
export function logKeyFile({ mtc, ca }: Pick<Config, 'mtc' | 'ca'>): string {
  const folder = keyFolder(ca.find(({ isDefault }) => isDefault)!);
  return resolve(mtc.signingKey?.keyFile ?? join(folder, LOG_KEY_NAME));
}

/** Another node's settings, without the sections that name the log's files on its host. */
export function withoutLogFiles(table: JsonObject): JsonObject {
  if (!isJsonObject(table['mtc'])) return table;
  const { signing_key: _, cosigners: __, ...mtc } = table['mtc'];
  return { ...table, mtc };
}

/** The id in the log's form; undefined if it is invalid. */
export function parseTrustAnchorId(text: string): string | undefined {
  const id = readTrustAnchorId(text);
  return id === undefined || ABSOLUTE_OID.test(id) ? undefined : id;
}

function logErrors({ mtc, ca }: Config): readonly Violation[] {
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
  } else if (parseTrustAnchorId(trustAnchorId) === undefined) {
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

function logWarnings({ mtc }: Config): readonly Violation[] {
  if (!mtc.enabled) return [];
  const { signingKey, landmarkIntervalSecs, cosigners } = mtc;
  const found = cosigners.flatMap(({ cosignerIdCertPem: file }, index): Violation[] => {
    if (file !== undefined) return [];
    const message = 'this cosigner is ignored because its signatures cannot be verified';
    const fix = 'set cosigner_id_cert_pem to a file with its verifier key or its certificate';
    return [{ paths: [['mtc', 'cosigners', index, 'url']], message, fix }];
  });
  if (landmarkIntervalSecs !== MTC.landmark_interval_secs.default) {
    const message = 'landmark_interval_secs has no effect: this log has no landmarks';
    found.push({ paths: [['mtc', 'landmark_interval_secs']], message, fix: 'remove it' });
  }
  if (signingKey !== undefined && signingKey.keyType !== 'ml-dsa-44') {
    const message = `the log key is always ml-dsa-44, not ${signingKey.keyType}`;
    found.push({ paths: [['mtc', 'signing_key', 'key_type']], message, fix: 'remove it' });
  }
  return found;
}

function reservedProfileErrors(config: Config): readonly Violation[] {
  const message = `${quote(MTC_PROFILE)} is reserved for Merkle Tree Certificates`;
  return profilesIn(config).flatMap(({ name, path }) => {
    return name === MTC_PROFILE ? violation([path], message, 'rename this profile') : [];
  });
}
