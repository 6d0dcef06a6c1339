// What an actor or a checker is still waiting for. If the deadline passes, the report leads to its
// last progress (sim/trace/last-changes.ts).

/** An event, by its number in `--trace`. */
export interface Moment {
  readonly event: number;
  readonly atUs: number;
}

/** How the versions of a record differ (sim/check/versions.ts). */
export interface Difference {
  readonly field: string;
  /** For each version: its holder, its value and its writer. */
  readonly values: readonly string[];
}

/** Why something has not settled, and where a report looks for its last progress. */
export interface Wait {
  /** If there is nothing else to go by, one that begins with a node's name blames that node. */
  readonly reason: string;
  /** The records that have to change or replicate, as `kind/id`. */
  readonly records?: readonly string[];
  /** The event that began the work, for work that has no record. */
  readonly since?: Moment | undefined;
  /** Called only if the deadline passes. */
  readonly difference?: () => Difference | undefined;
}

/** A wait or only its reason; undefined once there is none. */
export type Unsettled = Wait | string | undefined;

export function waitOf(unsettled: Unsettled): Wait | undefined {
  return typeof unsettled === 'string' ? { reason: unsettled } : unsettled;
}
