// A conflict between settings that are each valid on their own, and helpers to report one.

import type { Path } from './locate.ts';

export interface Violation {
  /** Every setting involved. The error points at the first one that appears in the file. */
  readonly paths: readonly Path[];
  readonly message: string;
  readonly fix: string;
  /** The server would start, but clients could not use it, so `akamu config check` fails. */
  readonly blocksClients?: boolean;
  /**
   * How `akamu status` shows a config warning: as a warning if it keeps clients out, or through a
   * finding of its own. Default: as advice. `warning if unused` becomes advice once a client has
   * registered, or the node has been in a cluster, because then a load balancer may be in front.
   * `warning until served` does once this node has served a client with these settings.
   */
  readonly reportedAs?:
    | 'warning'
    | 'warning if unused'
    | 'warning until served'
    | 'own finding'
    | undefined;
}

export function violation(
  paths: readonly Path[],
  message: string,
  fix: string,
): readonly Violation[] {
  return [{ paths, message, fix }];
}

export function pathsIn(section: string, ...keys: readonly string[]): readonly Path[] {
  return keys.map((key) => [section, key]);
}

/** Two settings that must be set together or not at all. */
export function requiredTogether(
  section: Path,
  left: string,
  leftValue: unknown,
  right: string,
  rightValue: unknown,
): readonly Violation[] {
  if ((leftValue === undefined) === (rightValue === undefined)) return [];
  const [given, missing] = leftValue === undefined ? [right, left] : [left, right];
  const paths = [given, missing].map((key) => [...section, key]);
  const fix = `add ${missing}, or remove ${given}`;
  return violation(paths, `${given} is set without ${missing}`, fix);
}

/** Settings in `section` that `cause` depends on. `subject` starts the message. */
export function required(
  section: string,
  cause: string,
  subject: string,
  values: Readonly<Record<string, unknown>>,
): readonly Violation[] {
  const missing = Object.keys(values).filter((key) => values[key] === undefined);
  if (missing.length === 0) return [];
  const names = missing.join(' and ');
  const paths = pathsIn(section, cause, ...missing);
  return violation(paths, `${subject} also need ${names}`, `set ${names} in [${section}]`);
}
