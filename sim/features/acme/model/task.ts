// The reference model for the server's internal commands: writes appear in the node's records, and
// reads match those records.
// The rules in command.ts apply.

import { storedStatus } from '../../../../core/crdt/fields.ts';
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
    // A feature gate may be closed.
    if (command.grants !== undefined && body['code'] === 'conflict') return undefined;
    if (status === 409) return key === undefined ? 'a key exists that is not there' : undefined;
    return readField(EAB, key, 'secret') === undefined
      ? 'a key was made and is not there'
      : undefined;
  }
  const hasLocalKey = command.kind === 'add-ca-file' && command.records?.issuers[0]?.local;
  // It needs a feature gate too.
  if (hasLocalKey && body['code'] === 'conflict') return undefined;
  if (status !== 200) return `${status} to what makes sense`;
  const isRight = MATCHES_RECORDS[command.kind]?.(command as never, body, model) ?? true;
  return isRight ? undefined : 'the answer is not what stands in the records';
}

type RecordCheck = (command: never, body: JsonObject, model: NodeModelStore) => boolean;

const MATCHES_RECORDS: { readonly [kind: string]: RecordCheck } = {
  'note-notices': ({ ids, what, atMs }: TaskOf<'note-notices'>, _, model) => {
    return ids.every((id) => Number(model.get('notice', id)?.fields[what]) >= atMs);
  },
  'own-certificate': ({ certificate }: TaskOf<'own-certificate'>, _, model) => {
    const record = model.get('certificate', certificate.serial);
    return record !== undefined && certificateSpec(record).der === certificate.der;
  },
  'add-ca-file': ({ pem }: TaskOf<'add-ca-file'>, { file }, model) => {
    const record = model.get('ca-file', String(file));
    return record !== undefined && readCaFile(record).pem === pem;
  },
  operators: (_, { operators }, model) => {
    return (operators as readonly JsonObject[]).every(({ id, status }) => {
      const record = model.get('operator', String(id));
      // The operator may have been disabled or deleted since the list was loaded.
      if (record?.fields['deleted'] !== undefined) return true;
      return (
        record !== undefined && (status === 'active' || storedStatus(record, 'status') === status)
      );
    });
  },
};

type TaskOf<K extends TaskCommand['kind']> = Extract<TaskCommand, { readonly kind: K }>;
