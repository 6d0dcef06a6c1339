// Response schemas for the issuance log.

import type { Voter } from '../../../core/features/issuance-log/status.ts';
import * as s from '../../api/schema.ts';

export type LogStatus = s.Infer<typeof RUNNING_LOG>;
export type NoLog = s.Infer<typeof NO_LOG>;
export type KnownCertificate = s.Infer<typeof CERTIFICATE>;
export type KnownEntry = s.Infer<typeof ENTRY>;

const SERIAL = s.text('Serial number, in lowercase hex.');
const NOT_BEFORE = s.time('Start of validity');

const VOTER = s.object<Voter>('LogVoter', 'A node that votes on new log entries.', {
  node: s.text('Node ID.'),
  url: s.nullable(s.text('Null if the node is not a known cluster member.')),
  votes: s.flag('True if the node can vote now.'),
  reason: s.nullable(s.text('Why the node cannot vote.')),
});

const CHECKPOINT = s.object('LogCheckpoint', 'A signed checkpoint.', {
  size: s.integer('Number of entries that it covers.'),
  hash: s.text('Merkle tree root hash, in base64.'),
  atMs: s.nullable(s.time('Signing time')),
});

export const COSIGNER = s.object('LogCosigner', 'An external cosigner of the log.', {
  url: s.text('Cosigner URL.'),
  size: s.integer('Largest log size that it has cosigned since this node started.'),
  reason: s.nullable(s.text('Why the last cosigning request failed.')),
  isAhead: s.flag('True if it has seen more of the log than this node.'),
});

const MATCH = s.object('LogMatch', 'A certificate and its position in the log.', {
  serial: SERIAL,
  names: s.texts('SANs.'),
  notBeforeMs: NOT_BEFORE,
  place: s.nullable(s.integer('Entry index, starting at 0. Null if not logged yet.')),
});

const RUNNING_LOG = s.object('LogStatus', 'The issuance log is running on this node.', {
  isOn: s.always(true),
  size: s.integer('Number of entries on this node.'),
  waiting: s.integer('Number of certificates waiting to be logged.'),
  isCounting: s.flag('True while the node is still scanning for unlogged certificates.'),
  voters: s.list(VOTER, 'The nodes that vote on new entries.'),
  stopped: s.nullable(s.text('Why the log is stalled. Null if it can grow.')),
  signed: s.nullable(CHECKPOINT, 'The latest checkpoint. Null if there is none yet.'),
  cosigners: s.list(COSIGNER, 'The configured cosigners.'),
  certificates: s.nullable(s.list(MATCH, 'Certificates that match `find`. Null without `find`.')),
  isTruncated: s.flag('True if more certificates match than are listed.'),
});

const NO_LOG = s.object('LogOff', 'The issuance log is not running on this node.', {
  isOn: s.always(false),
  fault: s.nullable(s.text('Why the log failed to start. Null if it is not enabled.')),
});

export const LOG_STATUS = s.either(
  'The status of the issuance log. `isOn` tells the two forms apart.',
  RUNNING_LOG,
  NO_LOG,
);

const CERTIFICATE = s.object('LogCertificate', 'A certificate that belongs in the log.', {
  serial: SERIAL,
  notBeforeMs: NOT_BEFORE,
  hashes: s.texts('Possible hashes of its log entry, in base64. Empty if it cannot be parsed.'),
});

export const LOG_CERTIFICATES = s.object('LogCertificates', 'One page of certificates.', {
  certificates: s.list(CERTIFICATE, 'Certificates, sorted by serial number.'),
  last: s.nullable(s.text('Send as `after` to get the next page. Null on the last page.')),
});

const ENTRY = s.object('LogEntry', 'A log entry and its certificate.', {
  serial: SERIAL,
  der: s.nullable(s.text('The certificate (DER), in base64. Null if this node does not have it.')),
  entry: s.text('The log entry, in base64.'),
});

export const LOG_TILE = s.object('LogTile', 'One tile of the issuance log.', {
  size: s.integer('Number of entries that the latest checkpoint covers.'),
  entries: s.list(ENTRY, 'Up to 256 entries, in log order.'),
});
export type IndexedCertificate = NonNullable<LogStatus['certificates']>[number];
