// What a feature declares in order to report that something is wrong. The monitor (monitor.ts) runs
// the checks, and `akamu status`, the console, the metrics, notifications and the log show the result.
// Invariant: a check judges what is in use now, so a finding ends when its cause does.

import type { NodeNames } from '../../core/gossip/contract.ts';
import type { Role } from '../../core/lib/role.ts';
import type { Metrics } from '../../io/metrics.ts';
import type { ClusterSecret } from '../../io/peer/identity/cluster-secret.ts';
import { type ListTotal, shellOperand, truncateList } from '../../io/printable.ts';
import type { Reader } from '../../io/store/reader.ts';
import type { Config } from '../config/config.ts';
import type { Engine, OperatorSide, OperatorView } from '../node/engine.ts';

/**
 * `error`: clients or a guarantee are affected now. `warning`: they will be. `advice`: an open item
 * of the production checklist.
 */
export const SEVERITIES = ['error', 'warning', 'advice'] as const;
export type Severity = (typeof SEVERITIES)[number];

/** What all findings with one code have in common. */
export interface FindingType {
  readonly severity: Severity;
  /** `cluster`: every node finds it, so only one of them sends the notification. */
  readonly scope: 'node' | 'cluster';
  /** The cause, with a link to any longer steps, for the table in docs/topics/troubleshooting.md. */
  readonly doc: string;
  /** A restart causes it too, so it is logged and notified only if it lasts. */
  readonly canBeTransient?: true;
  /** Who may see it in the API (default: every operator). */
  readonly minRole?: Role;
  /** Who may also see its details. If this is set, notifications leave them out. */
  readonly detailsRole?: Role;
}

export interface Finding<Code extends string = string> {
  readonly code: Code;
  /** Tells findings with one code apart, and stays the same while the finding lasts. */
  readonly subject?: string;
  /** One sentence, without a final period. Text that clients chose belongs in `details`. */
  readonly message: string;
  /** The most urgent first: views show only the first few, and the log only one. */
  readonly details?: readonly string[];
  /** Set by `listDetails` if it has left some out. */
  readonly detailsTotal?: ListTotal;
  /** The next step, in lower case and without final punctuation. `command` follows it after a colon. */
  readonly fix: string;
  readonly command?: string;
  /** The console page that shows more, as in `ConsolePage.path`, with its query. */
  readonly page?: string;
  /** Operators who are restricted to this CA see it too. */
  readonly ca?: string;
  /** Its ID in webhooks, in place of one made of the code and subject. A new ID is sent again. */
  readonly alertId?: string;
  /** A notification that was sent before this time is out of date, and is sent again. */
  readonly staleBeforeMs?: number;
}

/** What checks can read. Features declare further members. */
export interface CheckContext {
  readonly nowMs: number;
  readonly config: Config;
  readonly node: OperatorView;
  readonly engine: Omit<Engine, 'answer' | 'operator'>;
  readonly secret: ClusterSecret;
  /** This node, as it is known without a database. `host` survives a change of name. */
  readonly self: { readonly name: string; readonly host: string };
  /** Undefined if the database is in memory, and so cannot be searched. */
  readonly reader: Reader | undefined;
  readonly metrics: Metrics;
}

/** `unknown`: the check cannot tell now, so the previous findings stand. */
type Outcome<Code extends string> = readonly Finding<Code>[] | 'unknown';

export interface Check<Code extends string = string, Context = CheckContext> {
  /** What it can find, by code. Codes are stable. */
  readonly finds: { readonly [code in Code]: FindingType };
  /** It searches the database or calls another server, so it runs less often when it is slow. */
  readonly isCostly?: true;
  /** It is slow only while it waits for another server, so it soon runs again. */
  readonly isRemote?: true;
  run(
    context: Context,
    previous: readonly Finding[],
  ): Outcome<NoInfer<Code>> | Promise<Outcome<NoInfer<Code>>>;
}

export interface RunningContext extends CheckContext {
  readonly node: OperatorSide;
}

/** A check with `needs` runs only while the node is in that state. Otherwise its outcome is unknown. */
type Definition<Code extends string> =
  | (Check<Code> & { readonly needs?: undefined })
  | (Check<Code, RunningContext> & { readonly needs: 'running' | 'ready' });

/** A node's name, or its ID if it has none. */
export function nodeName(names: NodeNames, node: string): string {
  return names[node] ?? node;
}

/** The command that removes a node. `names` has the ID itself where a name would be ambiguous. */
export function removalCommand(names: NodeNames, node: string): string {
  return `akamu node remove ${shellOperand(nodeName(names, node))}`;
}

/** Defines a check, and type-checks its findings against its codes. */
export function check<Code extends string>(definition: Definition<Code>): Check {
  if (definition.needs === undefined) return definition;
  const { needs, run, ...rest } = definition;
  const canRun = (context: CheckContext): context is RunningContext =>
    context.node !== 'stopped' &&
    (needs === 'running' || context.engine.unreadyReason === undefined);
  return {
    ...rest,
    run: (context, previous) => (canRun(context) ? run(context, previous) : 'unknown'),
  };
}

/** Lists the first of many items in a finding, with their total for views that show even fewer. */
export function listDetails<T>(
  entries: readonly T[],
  max: number,
  format: (entry: T) => string = String,
  total: ListTotal = { count: entries.length, isCapped: false },
): Pick<Finding, 'detailsTotal'> & { readonly details: readonly string[] } {
  const details = truncateList(entries, max, format, total);
  return total.count > max ? { details, detailsTotal: total } : { details };
}
