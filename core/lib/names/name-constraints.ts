// Checks names against the name constraints of a CA's chain (RFC 5280 §4.2.1.10). Clients reject a
// certificate that violates them, so such orders are rejected up front. The constraints are parsed
// in server/ca/chain/limits.ts.
// Invariant: every verifier accepts a name that passes here, however it treats wildcards.

import type { Identifier, IdentifierType } from './identifier.ts';
import { NAME_TYPES } from './name-types.ts';

/** The bases of subtrees, by type. subtrees.ts has their syntax. */
export type Subtrees = { readonly [type in IdentifierType]?: readonly string[] };

export interface NameConstraints {
  /** A type that is absent is unconstrained. */
  readonly permitted: Subtrees;
  readonly excluded: Subtrees;
}

/** Why a chain with these constraints cannot certify a name; undefined if it can. */
export function chainConstraintError(
  constraints: readonly NameConstraints[],
  name: Identifier,
): string | undefined {
  const violation = constraintViolation(constraints, name);
  return (
    violation && `the CA certificate's name constraints do not allow "${name.value}": ${violation}`
  );
}

/** Describes the first constraint that a name violates; undefined if there is none. */
export function constraintViolation(
  limits: readonly NameConstraints[],
  { type, value }: Identifier,
): string | undefined {
  const rule = NAME_TYPES[type].subtrees;
  for (const { permitted, excluded } of limits) {
    const allowed = permitted[type];
    if (allowed !== undefined && !allowed.some((base) => rule?.isWithin(value, base))) {
      return allowed.length === 0
        ? 'no names of this type are permitted'
        : `permitted names are ${listed(allowed)}`;
    }
    const denied = excluded[type]?.find((base) => rule?.mayReach(value, base) ?? true);
    if (denied !== undefined) return `"${denied}" is excluded`;
  }
  return undefined;
}

/** Quotes the first five and counts the rest. */
function listed(bases: readonly string[]): string {
  const more = bases.length > 5 ? ` and ${bases.length - 5} more` : '';
  return (
    bases
      .slice(0, 5)
      .map((base) => `"${base}"`)
      .join(', ') + more
  );
}
