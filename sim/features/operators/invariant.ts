// Checks that a node rejects a disabled operator, or an ended session, as soon as it learns of it.
// Detects: logins accepted from stale state, with any kind of credential.

import { storedStatus } from '../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../core/crdt/record.ts';
import { SCHEMA } from '../../../core/modules.ts';
import type { Checker } from '../../check/checker.ts';
import { recordFinding } from '../../check/explanation.ts';
import { bodyOf } from '../../check/response-body.ts';
import { perWrite } from '../../check/writes.ts';

const INVARIANT = 'a disabled operator is refused';

export function disabledOperators(): Checker {
  /** The logins whose session had already ended on arrival. */
  const ended = new WeakSet<object>();
  const hooks = perWrite((node, world) => ({
    step: ({ input }, held) => {
      if (input.kind !== 'command' || input.command.kind !== 'identify') return;
      const { proof } = input.command;
      if (proof.kind !== 'session') return;
      if (proof.sinceMs <= Number(held({ kind: 'operator', id: proof.operator })?.fields['ended']))
        ended.add(input);
    },
    reply: ({ input, response, after }) => {
      if (input.kind !== 'command' || input.command.kind !== 'identify') return undefined;
      world.judged();
      if (response.status !== 200) return undefined;
      const { proof } = input.command;
      // A certificate proof does not name its operator, but the response does.
      const id = proof.kind === 'certificate' ? String(bodyOf(response)['id']) : proof.operator;
      const key = { kind: 'operator', id };
      const record = after(key) ?? world.ledger.tombstonesOf(key)[0]?.record;
      if (!ended.has(input) && !(record && isGone(record))) return undefined;
      const what = `admits operator ${key.id}, who is disabled or logged out`;
      return recordFinding(world, INVARIANT, node, key, what);
    },
  }));
  return { name: 'disabled-operators', ...hooks };
}

function isGone(record: StoredRecord): boolean {
  return SCHEMA.isTombstone(record) || storedStatus(record, 'status') === 'disabled';
}
