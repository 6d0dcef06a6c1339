// Checks that a node rejects a disabled operator, or an ended session, as soon as it learns of it.
// Detects: logins accepted from stale state, with any kind of credential.

import { storedStatus } from '../../../core/crdt/fields.ts';
import type { Record } from '../../../core/crdt/record.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { type Checker, type Finding, type Observed, perProcess } from '../../check/checker.ts';
import { nodeHistory } from '../../check/explanation.ts';
import { bodyOf } from '../../check/response-body.ts';
import type { WorldView } from '../../world/world.ts';

interface AtNode {
  /** Ids of operators that it knows to be disabled or deleted. */
  readonly gone: Set<string>;
  /** By operator: sessions that began at or before this time have ended. */
  readonly ended: Map<string, number>;
  /** By login request: the operator's id if the credential was already invalid on arrival. */
  readonly logins: Map<number, string | undefined>;
}

export function disabledOperators(): Checker {
  return {
    name: 'disabled-operators',
    ...perProcess(({ disk }): AtNode => {
      const gone = [...disk.records()].filter(isGone).map(({ id }) => id);
      const ended = [...disk.records()].flatMap(endIn);
      return { gone: new Set(gone), ended: new Map(ended), logins: new Map() };
    }, judge),
  };
}

function judge(
  { gone, ended, logins }: AtNode,
  { node, input, effects }: Observed<'step'>,
  world: WorldView,
): Finding | undefined {
  if (input.kind === 'command' && input.command.kind === 'identify') {
    const { proof } = input.command;
    const operatorId = proof.kind === 'certificate' ? '' : proof.operator;
    const isOver = proof.kind === 'session' && proof.sinceMs <= (ended.get(operatorId) ?? -1);
    logins.set(input.request, gone.has(operatorId) || isOver ? operatorId : undefined);
  }
  let finding: Finding | undefined;
  for (const effect of effects) {
    if (effect.kind === 'persist') {
      for (const record of effect.records) {
        if (isGone(record)) gone.add(record.id);
        for (const [id, atMs] of endIn(record)) ended.set(id, atMs);
      }
    }
    if (effect.kind !== 'respond') continue;
    const isLogin = logins.has(effect.request);
    const refused = logins.get(effect.request);
    logins.delete(effect.request);
    if (isLogin) world.judged();
    if (!isLogin || effect.response.status !== 200) continue;
    // A certificate proof does not name its operator, but the response does.
    const id = String(bodyOf(effect.response)['id']);
    const operator = refused ?? (gone.has(id) ? id : undefined);
    if (operator === undefined) continue;
    const end = `n${node} admits operator ${operator}, who is disabled or logged out`;
    const explanation = nodeHistory(world, node, end);
    const record = `operator/${operator}`;
    finding ??= { invariant: 'a disabled operator is refused', nodes: [node], record, explanation };
  }
  return finding;
}

function endIn({ kind, id, fields }: Record): readonly (readonly [string, number])[] {
  const { ended } = fields;
  return kind === 'operator' && typeof ended === 'number' ? [[id, ended]] : [];
}

function isGone(record: Record): boolean {
  if (record.kind !== 'operator') return false;
  return SCHEMA.isTombstone(record) || storedStatus(record, 'status') === 'disabled';
}
