// Remembers the steps that changed each record and node, so that a liveness violation can point at
// the last progress of whatever is stuck. Polls, merges and lease renewals are not progress: they
// can go on for as long as it is stuck.

import { sameJson } from '../../core/crdt/canonical.ts';
import { keyText, type StoredRecord } from '../../core/crdt/record.ts';
import { isJsonObject } from '../../core/lib/json.ts';
import type { Finding, Observed } from '../check/checker.ts';
import { timeText, versionText } from '../check/explanation.ts';
import { isMergeAt } from '../check/writes.ts';
import type { Observation } from '../world/observation.ts';
import type { Moment, Wait } from '../world/wait.ts';
import type { NodeView } from '../world/world.ts';
import type { Tracer } from './tracer.ts';

/** The subject of a reason such as "n2 is down", but not of a pair. */
const NODE = /^n(\d+)\b(?! and n\d)/;
/** A history has this many changes before the last progress, and this many after it. */
const BEFORE = 1;
const AFTER = 3;

interface Change extends Moment {
  readonly node: number;
  /** What the node did, such as `writes`. */
  readonly verb: string;
  readonly version?: StoredRecord;
}

export class LastChanges {
  readonly #tracers: readonly Tracer[];
  /** By `kind/id`, or by a node's name, oldest first. */
  readonly #changes = new Map<string, Change[]>();
  /** Why each node is not ready. */
  readonly #unready: (string | undefined)[] = [];

  constructor(tracers: readonly Tracer[]) {
    this.#tracers = tracers;
  }

  /** `event` is the observation's number, as in `--trace`. */
  observe(seen: Observation, event: number, nodes: readonly NodeView[]): void {
    if (seen.kind === 'step') this.#observeRecords(seen, event);
    const verb = this.#nodeChange(seen, nodes);
    if (verb === undefined || !('node' in seen)) return;
    this.#add(`n${seen.node}`, { event, atUs: seen.atUs, node: seen.node, verb });
  }

  /**
   * Blames the latest progress of the records that are waited for, or else the start of the wait,
   * or else the last change of the node that the reason is about.
   */
  explain({
    reason,
    records = [],
    since,
  }: Wait): Pick<Finding, 'record' | 'explanation' | 'deadline'> {
    const [latest] = records
      .flatMap((record) => this.#lastProgress(record) ?? [])
      .sort((a, b) => b.change.event - a.change.event);
    if (latest === undefined && since !== undefined) {
      return { explanation: [], deadline: { stuck: { ...since, what: 'the wait began' } } };
    }
    const found = latest ?? this.#lastProgress(`n${NODE.exec(reason)?.[1]}`);
    if (found === undefined) return { explanation: [], deadline: { stuck: undefined } };
    const { name, change } = found;
    const what = `${latest ? `the ${name.split('/')[0]} record` : name} last changed`;
    return {
      ...(latest && { record: name }),
      explanation: this.#history(name, change).map(lineOf),
      deadline: { stuck: { what, event: change.event, atUs: change.atUs } },
    };
  }

  #observeRecords({ node, atUs, input, effects }: Observed<'step'>, event: number): void {
    // The result of a validation or a signature counts even if the node then writes nothing.
    for (const tracer of input.kind === 'request' ? [] : this.#tracers) {
      const record = tracer.record?.(input);
      if (record) this.#add(record, { event, atUs, node, verb: `gets the input "${input.kind}"` });
    }
    for (let at = 0; at < effects.length; at++) {
      const effect = effects[at]!;
      if (effect.kind !== 'persist') continue;
      const verb = isMergeAt(effects, at) ? 'merges' : 'writes';
      for (const version of effect.records)
        this.#add(keyText(version), { event, atUs, node, verb, version });
      for (const key of effect.forget)
        this.#add(keyText(key), { event, atUs, node, verb: 'deletes the record' });
    }
  }

  #nodeChange(seen: Observation, nodes: readonly NodeView[]): string | undefined {
    switch (seen.kind) {
      case 'start':
        this.#unready[seen.node] = 'starting';
        return seen.boot === 1 ? 'starts' : 'restarts';
      case 'crash':
        return 'crashes';
      case 'stop':
        return `stops: ${seen.reason}`;
      case 'disk':
        return `has its disk ${seen.how}`;
      // The host notices hung storage between two steps, and marks it.
      case 'mark':
      case 'step': {
        const view = nodes[seen.node];
        if (!view?.node) return undefined;
        const why = view.isStalled ? 'its storage hangs' : view.node.context.unready;
        if (why === this.#unready[seen.node]) return undefined;
        this.#unready[seen.node] = why;
        return why === undefined ? 'becomes ready' : `is not ready: ${why}`;
      }
      default:
        return undefined;
    }
  }

  #add(name: string, change: Change): void {
    const changes = this.#changes.get(name);
    if (changes === undefined) this.#changes.set(name, [change]);
    else changes.push(change);
  }

  #lastProgress(name: string): { readonly name: string; readonly change: Change } | undefined {
    const changes = this.#changes.get(name) ?? [];
    const change = changes.findLast((one, at) => one.verb !== 'merges' && !isRenewal(changes, at));
    return change && { name, change };
  }

  /** The changes around the last progress. Those that follow include the fate of its node. */
  #history(name: string, progress: Change): readonly Change[] {
    const changes = this.#changes.get(name)!;
    const at = changes.indexOf(progress);
    const isLater = ({ event }: Change): boolean => event > progress.event;
    const ofNode = this.#changes.get(`n${progress.node}`)?.filter(isLater) ?? [];
    const later = [...ofNode, ...changes.filter(isLater)].sort((a, b) => a.event - b.event);
    return [...changes.slice(Math.max(0, at - BEFORE), at + 1), ...later.slice(0, AFTER)];
  }
}

/** Whether a write differs from its node's previous version only in the renewals of a lease. */
function isRenewal(changes: readonly Change[], at: number): boolean {
  const { node, version } = changes[at]!;
  const before = changes.slice(0, at).findLast((one) => one.node === node && one.version)?.version;
  if (version === undefined || before === undefined) return false;
  return sameJson(withoutRenewals(before), withoutRenewals(version));
}

function withoutRenewals({ fields }: StoredRecord): StoredRecord['fields'] {
  const entries = Object.entries(fields).map(([name, value]) => {
    return [name, isJsonObject(value) && 'renewals' in value ? { ...value, renewals: 0 } : value];
  });
  return Object.fromEntries(entries);
}

function lineOf({ atUs, event, node, verb, version }: Change): string {
  return `${timeText(atUs)} n${node} ${verb}${version ? ` ${versionText(version)}` : ''} (event ${event})`;
}
