// Finds and describes the recalls that certificates are still subject to.
// Invariant: it reads one record for each recall, and none if no certificate is recalled.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { NOTICE } from '../../../../core/features/acme/records/kinds.ts';
import {
  endKey,
  isEnded,
  recallOf,
  replacedMsOf,
  revocationDueMs,
} from '../../../../core/features/acme/records/recall.ts';
import {
  certificateSpec,
  certificateStanding,
} from '../../../../core/features/acme/records/records.ts';
import { formatDate } from '../../../../io/printable.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { loadRecords } from '../../../api/find.ts';
import type { Infer } from '../../../api/schema.ts';
import type { CERTIFICATE_RECALL } from '../api/schemas/certificates.ts';

export type CertificateRecall = Infer<typeof CERTIFICATE_RECALL>;

/** By serial number. Leaves out ended recalls, and certificates that are revoked or expired. */
export async function recallsAmong(
  reader: Reader,
  records: readonly StoredRecord[],
  nowMs: number,
): Promise<ReadonlyMap<string, CertificateRecall>> {
  const recalled = records.filter(
    (record) => recallOf(record) && certificateStanding(record, [], nowMs) === 'valid',
  );
  const endId = (record: StoredRecord): string => endKey(recallOf(record)!.id).id;
  const ends = await loadRecords(reader, NOTICE.name, recalled.map(endId));
  const active = recalled.filter((record) => !isEnded(recallOf(record)!, ends.get(endId(record))));
  return new Map(active.map((record) => [record.id, describe(record)]));
}

/** Such as `to be revoked on 2027-01-31`. */
export function revocationText(
  { revokeMs, awaitsReplacement }: CertificateRecall,
  format: (ms: number) => string = formatDate,
): string {
  const when = [
    ...(awaitsReplacement ? ['once replaced'] : []),
    ...(revokeMs === null ? [] : [`on ${format(revokeMs)}`]),
  ];
  return when.length === 0 ? 'no revocation scheduled' : `to be revoked ${when.join(' or ')}`;
}

function describe(record: StoredRecord): CertificateRecall {
  const { id, revokesReplaced } = recallOf(record)!;
  const dueMs = revocationDueMs(record);
  return {
    id,
    revokeMs: dueMs < certificateSpec(record).notAfterMs ? dueMs : null,
    awaitsReplacement: revokesReplaced === true && replacedMsOf(record) === undefined,
  };
}
