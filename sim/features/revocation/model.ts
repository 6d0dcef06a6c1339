// The reference model for recall commands: given a node's records, each named certificate that is
// still valid gains the recall, or loses it when the recall ends.

import { storedStatus } from '../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../core/crdt/record.ts';
import { NOTICE } from '../../../core/features/acme/records/kinds.ts';
import { replacedMsOf } from '../../../core/features/acme/records/recall.ts';
import { certificateSpec } from '../../../core/features/acme/records/records.ts';
import type { RecallCommand } from '../../../core/features/revocation/recall.ts';
import { recallOf } from '../acme/model/status.ts';
import type { Call } from '../operators/command-checker.ts';

/** Describes a defect in a response; undefined if there is none. */
export function wrongRecallAnswer(call: Call<RecallCommand['kind']>): string | undefined {
  const { command, status, value, wallMs } = call;
  const revokes =
    command.kind === 'recall' && (command.revokeMs !== undefined || command.revokesReplaced);
  if (status === 409 && revokes && call.world.excused('clock-doubt', !call.clocks.areAllCorrect))
    return undefined;
  if (status !== 200) return `${status} for a valid recall`;
  const before = command.serials
    .flatMap((serial) => call.before('certificate', serial) ?? [])
    .filter((record) => isUnrevoked(record) && certificateSpec(record).notAfterMs > wallMs);
  const { current, changed } = value;
  if (current !== before.length)
    return `reports ${current} certificates to renew instead of ${before.length}`;
  const different = before.filter(({ id, fields }) => {
    const { recall, renewed } = call.after('certificate', id)!.fields;
    return fields['recall'] !== recall || fields['renewed'] !== renewed;
  });
  if (changed !== different.length)
    return `reports ${changed} changed certificates instead of ${different.length}`;
  const end = 'recall' in command ? call.before('notice', `recall/${command.recall}`) : undefined;
  const odd = before.find(({ id }) => !isDone(command, call.after('certificate', id)!, end));
  return odd && `returns 200, but leaves ${odd.id} unchanged`;
}

export function isUnrevoked(record: StoredRecord): boolean {
  return 'made' in record.fields && storedStatus(record, 'status') !== 'revoked';
}

/** `end` is the record of an earlier recall of this name having ended, if there is one. */
function isDone(
  command: RecallCommand,
  record: StoredRecord,
  end: StoredRecord | undefined,
): boolean {
  const recall = recallOf(record);
  switch (command.kind) {
    case 'recall':
      return recall?.id === command.recall && recall.reason === command.reason;
    case 'end-recall':
      // When cleaning up an ended recall, a newer recall of the same name must survive.
      return (
        recall?.id !== command.recall ||
        (!command.isWhole && end !== undefined && recall.atMs > Number(NOTICE.read(end, 'over')))
      );
    case 'note-replaced':
      return replacedMsOf(record) !== undefined;
  }
}
