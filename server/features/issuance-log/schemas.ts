// Response schemas for the issuance log.

import type {
  LogStatus as NodeLogStatus,
  Voter,
} from '../../../core/features/issuance-log/status.ts';
import {
  either,
  flag,
  integer,
  list,
  nullable,
  object,
  type Schema,
  text,
  texts,
  time,
} from '../../api/schema.ts';
import type { CosignerStatus } from './cosigners.ts';

/** A certificate that should be in the log. */
export interface KnownCertificate {
  readonly serial: string;
  readonly notBeforeMs: number;
  /** Every possible hash of its log entry, in base64. Empty if it cannot be parsed. */
  readonly hashes: readonly string[];
}

/** The log is disabled on this node, or unavailable for the reason in `fault`. */
export interface NoLog {
  readonly isOn: false;
  readonly fault: string | null;
}

/** The status of the log on this node. */
export interface LogStatus extends NodeLogStatus {
  readonly isOn: true;
  /** The newest checkpoint; null while there is none. */
  readonly signed: {
    readonly size: number;
    readonly hash: string;
    readonly atMs: number | null;
  } | null;
  readonly cosigners: readonly CosignerStatus[];
  /** The search results; null if there was no search. */
  readonly certificates: readonly PlacedCertificate[] | null;
  /** More certificates match than are listed. */
  readonly isTruncated: boolean;
}

export interface PlacedCertificate {
  readonly serial: string;
  readonly names: readonly string[];
  readonly notBeforeMs: number;
  /** The index of its log entry, from 0; null if it is not logged yet. */
  readonly place: number | null;
}

/** A log entry and its certificate. */
export interface KnownEntry {
  readonly serial: string;
  /** DER in base64; null where this node does not have the certificate any more. */
  readonly der: string | null;
  /** In base64. */
  readonly entry: string;
}

type Checkpoint = NonNullable<LogStatus['signed']>;

const SERIAL = text('Serial number, in lowercase hex.');
const NOT_BEFORE = time('Start of validity');

const VOTER = object<Voter>('LogVoter', 'A node that votes on new log entries.', {
  node: text('Node ID.'),
  url: nullable(text('Null if the node is not a known cluster member.')),
  votes: flag('True if the node can vote now.'),
  reason: nullable(text('Why the node cannot vote.')),
});

const CHECKPOINT = object<Checkpoint>('LogCheckpoint', 'A signed checkpoint.', {
  size: integer('Number of entries that it covers.'),
  hash: text('Merkle tree root hash, in base64.'),
  atMs: nullable(time('Signing time')),
});

const COSIGNER = object<CosignerStatus>('LogCosigner', 'An external cosigner of the log.', {
  url: text('Cosigner URL.'),
  size: integer('Largest log size that it has cosigned since this node started.'),
  reason: nullable(text('Why the last cosigning request failed.')),
});

const MATCH = object<PlacedCertificate>('LogMatch', 'A certificate and its position in the log.', {
  serial: SERIAL,
  names: texts('SANs.'),
  notBeforeMs: NOT_BEFORE,
  place: nullable(integer('Entry index, starting at 0. Null if not logged yet.')),
});

export const LOG_STATUS: Schema = either(
  'The status of the issuance log. `isOn` tells the two forms apart.',
  object<LogStatus>('LogStatus', 'The issuance log is running on this node.', {
    isOn: { ...flag('Always true.'), enum: [true] },
    size: integer('Number of entries on this node.'),
    waiting: integer('Number of certificates waiting to be logged.'),
    isCounting: flag('True while the node is still scanning for unlogged certificates.'),
    voters: list(VOTER, 'The nodes that vote on new entries.'),
    stopped: nullable(text('Why the log is stalled. Null if it can grow.')),
    signed: nullable(CHECKPOINT, 'The latest checkpoint. Null if there is none yet.'),
    cosigners: list(COSIGNER, 'The configured cosigners.'),
    certificates: nullable(list(MATCH, 'Certificates that match `find`. Null without `find`.')),
    isTruncated: flag('True if more certificates match than are listed.'),
  }),
  object<NoLog>('LogOff', 'The issuance log is not running on this node.', {
    isOn: { ...flag('Always false.'), enum: [false] },
    fault: nullable(text('Why the log failed to start. Null if it is not enabled.')),
  }),
);

const CERTIFICATE = object<KnownCertificate>(
  'LogCertificate',
  'A certificate that belongs in the log.',
  {
    serial: SERIAL,
    notBeforeMs: NOT_BEFORE,
    hashes: texts('Possible hashes of its log entry, in base64. Empty if it cannot be parsed.'),
  },
);

export const LOG_CERTIFICATES: Schema = object('LogCertificates', 'One page of certificates.', {
  certificates: list(CERTIFICATE, 'Certificates, sorted by serial number.'),
  last: nullable(text('Send as `after` to get the next page. Null on the last page.')),
});

const ENTRY = object<KnownEntry>('LogEntry', 'A log entry and its certificate.', {
  serial: SERIAL,
  der: nullable(text('The certificate (DER), in base64. Null if this node does not have it.')),
  entry: text('The log entry, in base64.'),
});

export const LOG_TILE: Schema = object('LogTile', 'One tile of the issuance log.', {
  size: integer('Number of entries that the latest checkpoint covers.'),
  entries: list(ENTRY, 'Up to 256 entries, in log order.'),
});
