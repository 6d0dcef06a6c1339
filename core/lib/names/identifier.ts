// Parses, compares and sorts identifiers of any type. Name policy is applied elsewhere.
// Invariant: every Identifier returned from here is canonical.

import { readDnsName, readIpAddress } from './host.ts';
import type { Identifier, IdentifierReading, IdentifierType } from './identifier-type.ts';
import { ACME_TYPES, NAME_TYPES } from './name-types.ts';

export type { Identifier, IdentifierReading, IdentifierType };
export { readDnsName, readIpAddress };

/** Reads the `{type, value}` object that an ACME client sent. */
export function readIdentifier(input: unknown): IdentifierReading {
  if (typeof input !== 'object' || input === null || Array.isArray(input)) {
    return malformed('an identifier must be an object with "type" and "value"');
  }
  const { type, value } = input as Record<string, unknown>;
  if (typeof type !== 'string' || typeof value !== 'string') {
    return malformed('an identifier\'s "type" and "value" must be strings');
  }
  const known = ACME_TYPES.find((each) => each === type);
  return known === undefined ? unsupported(type) : NAME_TYPES[known].read(value);
}

/** The error for a type that is unknown or disabled. */
export function unsupported(type: string): Extract<IdentifierReading, { ok: false }> {
  const reason = `identifier type "${type.slice(0, 40)}" is not supported; use dns or ip`;
  return { ok: false, problem: 'unsupportedIdentifier', reason };
}

/** True for `*.example.com`. */
export function isWildcard(identifier: Identifier): boolean {
  return identifier.type === 'dns' && identifier.value.startsWith('*.');
}

/** The key an identifier sorts and compares by. */
export function identifierKey(identifier: Identifier): string {
  return `${identifier.type}:${identifier.value}`;
}

/** How the names of a CSR differ from those of its order (RFC 8555 §7.4); undefined when they do not. */
export function csrNamesError(
  ordered: readonly Identifier[],
  names: readonly Identifier[],
): string | undefined {
  const requested = new Set(names.map(identifierKey));
  const missing = [...new Set(ordered.map(identifierKey))].filter(
    (name) => !requested.delete(name),
  );
  if (missing.length === 0 && requested.size === 0) return undefined;
  const parts = [
    ...(missing.length > 0 ? [`missing ${missing.join(', ')}`] : []),
    ...(requested.size > 0 ? [`unexpected ${[...requested].join(', ')}`] : []),
  ];
  return `the names in the CSR do not match the order: ${parts.join('; ')}`;
}

/** Canonical order and no duplicates, so that two equal sets are equal lists. */
export function sortIdentifiers(identifiers: Iterable<Identifier>): Identifier[] {
  const byKey = new Map<string, Identifier>();
  for (const identifier of identifiers) byKey.set(identifierKey(identifier), identifier);
  return [...byKey].sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0)).map(([, value]) => value);
}

function malformed(reason: string): IdentifierReading {
  return { ok: false, problem: 'malformed', reason };
}
