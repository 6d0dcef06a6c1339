// The reference model for the server's internal commands: writes appear in the node's records, and
// reads match those records.
// The rules in command.ts apply.

import { EAB } from '../../../../core/features/acme/records/kinds.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import { readCaFile } from '../../../../core/features/ca/files.ts';
import type { JsonObject } from '../../../../core/lib/json.ts';
import type { WebResponse } from '../../../../core/lib/web.ts';
import { readField } from '../../../check/read-field.ts';
import { bodyOf } from '../../../check/response-body.ts';
import type { TaskCommand } from '../server-tasks.ts';
import type { NodeModelStore } from './store.ts';

/** Describes a defect in a response; undefined if there is none. */
export function wrongTaskAnswer(
  command: TaskCommand,
  response: WebResponse,
  model: NodeModelStore,
): string | undefined {
  const { status } = response;
  if (status === 503) return undefined;
  const body = bodyOf(response);
  if (command.kind === 'log-status') return undefined;
  if (command.kind === 'create-eab') {
    const key = model.get('eab', command.kid);
    if (status === 409) return key === undefined ? 'a key exists that is not there' : undefined;
    return readField(EAB, key, 'secret') === undefined
      ? 'a key was created but not stored'
      : undefined;
  }
  if (status !== 200) return `${status} for a valid command`;
  return matchesRecords(command, body, model) ? undefined : 'the answer differs from the records';
}

function matchesRecords(command: TaskCommand, body: JsonObject, model: NodeModelStore): boolean {
  if (command.kind === 'note-notices') {
    const { ids, what, atMs } = command;
    return ids.every((id) => Number(model.get('notice', id)?.fields[what]) >= atMs);
  }
  if (command.kind === 'own-certificate') {
    const record = model.get('certificate', command.certificate.serial);
    return record !== undefined && certificateSpec(record).der === command.certificate.der;
  }
  if (command.kind === 'add-ca-file') {
    const record = model.get('ca-file', String(body['file']));
    return record !== undefined && readCaFile(record).pem === command.pem;
  }
  if (command.kind !== 'operators') return true;
  return (body['operators'] as readonly JsonObject[]).every(({ id, status }) => {
    const { fields } = model.get('operator', String(id)) ?? {};
    // The operator may have been disabled or deleted since the list was loaded.
    return fields && (status === 'active' || 'deleted' in fields || fields['status'] === status);
  });
}
