// The frame of a checker that judges each successful command of one kind by the node's records.
// Invariant: it follows certificates and notices only, so it costs little in runs without jobs.

import type { Record } from '../../../core/crdt/record.ts';
import type { Command, ValueOf } from '../../../core/modules.ts';
import { type Checker, type Finding, perProcess } from '../../check/checker.ts';
import { bodyOf } from '../../check/response-body.ts';

type Lookup = (kind: 'certificate' | 'notice', id: string) => Record | undefined;

export interface Call<K extends Command['kind']> {
  readonly command: Extract<Command, { readonly kind: K }>;
  readonly value: ValueOf<K>;
  readonly wallMs: number;
  /** The node's records before and after the command's commit. */
  readonly before: Lookup;
  readonly after: Lookup;
}

/** A violation, and the record that it concerns as `kind/id`. */
export type Wrong = readonly [record: string, what: string];

/** `judge` describes the violation, if there is one. `see` gets every record that a node stores. */
export function commandChecker<K extends Command['kind']>(
  {
    name,
    invariant,
    kind,
  }: { readonly name: string; readonly invariant: string; readonly kind: K },
  judge: (call: Call<K>) => Wrong | undefined,
  see?: (record: Record) => void,
): Checker {
  const store = (rows: Map<string, Record>, record: Record): void => {
    if (record.kind !== 'certificate' && record.kind !== 'notice') return;
    rows.set(`${record.kind}/${record.id}`, record);
    see?.(record);
  };
  const hooks = perProcess(
    ({ disk }) => {
      const rows = new Map<string, Record>();
      for (const record of disk.records()) store(rows, record);
      return { rows, open: new Map<number, Call<K>['command']>() };
    },
    ({ rows, open }, { node, input, effects, now }, world) => {
      if (input.kind === 'command' && input.command.kind === kind) {
        open.set(input.request, input.command as Call<K>['command']);
      }
      let finding: Finding | undefined;
      let previous = rows;
      for (const effect of effects) {
        if (effect.kind === 'persist') {
          previous = open.size > 0 ? new Map(rows) : rows;
          for (const record of effect.records) store(rows, record);
          for (const key of effect.forget) rows.delete(`${key.kind}/${key.id}`);
        }
        if (effect.kind !== 'respond') continue;
        const command = open.get(effect.request);
        open.delete(effect.request);
        if (command !== undefined && effect.response.status === 200) {
          world.judged();
          const value = bodyOf(effect.response) as ValueOf<K>;
          const [before, after] = [lookupIn(previous), lookupIn(rows)];
          const wrong = judge({ command, value, wallMs: now.wallMs, before, after });
          const explanation = wrong ? [`n${node}: ${kind}: ${wrong[1]}`] : [];
          finding ??= wrong && { invariant, nodes: [node], record: wrong[0], explanation };
        }
        previous = rows;
      }
      return finding;
    },
  );
  return { name, assumesHonestPeers: true, ...hooks };
}

function lookupIn(rows: ReadonlyMap<string, Record>): Lookup {
  return (kind, id) => rows.get(`${kind}/${id}`);
}
