// Describes an earlier release as far as its peers can tell.
// Invariant: a description takes no kind, field or message from the current code, so a change to
// one meets the old rules in the simulator. release.slow.test.ts compares it with the compiled release.

import { type Field, type Kind, type KindSpec, kind } from '../../core/crdt/kind.ts';
import type { Shape } from '../../core/crdt/shape.ts';
import type { ChallengeType } from '../../core/features/acme/contract/validation.ts';
import type { Policy } from '../../core/features/acme/policy.ts';
import type { WireRelease } from '../world/types.ts';

export interface AkamuRelease extends WireRelease {
  /** The admin commands that it has, by their current names. */
  readonly commands: readonly string[];
  readonly challengeTypes: readonly ChallengeType[];
  /** The optional settings that it has. */
  readonly settings: readonly (keyof Policy)[];
  /** Whether it retries a failed validation, and can switch to a new CA key. */
  readonly retriesValidation: boolean;
  readonly rekeys: boolean;
}

/**
 * Whether a simulated node of this release runs a command. It waits for lost data as the current code
 * does, so it also has the command that ends that wait.
 */
export function runsCommand({ commands }: AkamuRelease, name: string): boolean {
  return name === 'stop-waiting' || commands.includes(name);
}

/** By kind, the fields that a release has added or changed. */
export type FieldChanges = { readonly [kind: string]: Kind['fields'] };

export function withFields({ kinds }: AkamuRelease, changes: FieldChanges): readonly Kind[] {
  return kinds.map((old) => ({ ...old, fields: { ...old.fields, ...changes[old.name] } }));
}

/** A register of an earlier release, whose value must also have the `added` shape. */
export function extended(
  { kinds }: AkamuRelease,
  kindName: string,
  fieldName: string,
  added: Shape<unknown>,
): Field {
  const old = kinds.find(({ name }) => name === kindName)!.fields[fieldName]!;
  return { ...old, shape: (value): value is unknown => old.shape!(value) && added(value) };
}

/** Peers cannot see a journal, so a release that has one keeps it by the current rules. */
export function releasedKind(
  name: string,
  spec: Omit<KindSpec<Kind['fields'], string>, 'journal'>,
): Kind {
  return kind(name, { ...spec, journal: 'never' });
}
