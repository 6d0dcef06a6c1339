// Encodes `name_constraints` for a CA that Akamu creates or signs (RFC 5280 §4.2.1.10).
// Invariant: a CA with constraints can certify no host name, address or mailbox outside them, even
// of a type that the setting does not mention.
// Never here: reading constraints (limits.ts).

import { equalBytes } from '../../../core/lib/bytes.ts';
import { type IpNetwork, parseNetwork } from '../../../core/lib/names/ip-network.ts';
import {
  constraintViolation,
  type NameConstraints,
} from '../../../core/lib/names/name-constraints.ts';
import { GENERAL_NAME } from '../../../core/lib/names/name-types.ts';
import { characterString, contextTag, encode, sequence } from '../../../io/pki/der.ts';
import { readSubtrees } from '../../../io/pki/x509/compare-constraints.ts';
import { extension } from '../../../io/pki/x509/extensions.ts';
import { isPlaceholder, NO_DOMAIN, NO_HOSTS } from '../../../io/pki/x509/placeholders.ts';

const ALL_ADDRESSES = ['0.0.0.0/0', '::/0'].map((text) => parseNetwork(text)!);

/** The extension for these domains and networks; none if the list is empty. */
export function nameConstraints(
  permitted: readonly string[] = [],
  { includesUris = false } = {},
): readonly Uint8Array[] {
  if (permitted.length === 0) return [];
  const networks = networksIn(permitted);
  const named = permitted.filter((text) => parseNetwork(text) === undefined);
  const domains = named.length === 0 ? [NO_DOMAIN] : named.map((text) => text.replace(/^\*/, ''));
  // For mailboxes and URIs, a domain does not include its subdomains.
  const hosts = domains.flatMap((base) => (base.startsWith('.') ? [base] : [base, `.${base}`]));
  const hostTypes = includesUris ? (['email', 'uri'] as const) : (['email'] as const);
  // A CA with both IP versions needs both placeholders, for the CAs below it that have only one.
  const placeholders = NO_HOSTS.filter(({ bits }) =>
    networks.some((each) => bitsOf(each) !== bits),
  );
  const bases = [
    ...domains.map((base) => characterString(GENERAL_NAME.dns, base)),
    ...hostTypes.flatMap((type) => hosts.map((base) => characterString(GENERAL_NAME[type], base))),
    ...networks.map(networkBase),
    ...networksIn(placeholders.map(({ network }) => network)).map(networkBase),
  ];
  const excluded = networks.length === 0 ? [subtrees(1, ALL_ADDRESSES.map(networkBase))] : [];
  return [extension('nameConstraints', 'critical', sequence(subtrees(0, bases), ...excluded))];
}

/**
 * What a cross-certificate can repeat of the extension with this value. Java 17 fails on a chain with
 * two constrained CAs if either has a /0 network (JDK-8267617), unless only one excludes addresses.
 * So the intermediate below it enforces those. Permitting the placeholders instead of excluding all
 * addresses would open an IP version in GnuTLS (see `versionOpenInGnutls`).
 */
export function crossConstraints(value: Uint8Array): readonly Uint8Array[] {
  const { permitted, excluded } = readSubtrees(value);
  const wholeVersions = ALL_ADDRESSES.map(networkBase);
  if (permitted.some(({ bytes }) => wholeVersions.some((all) => equalBytes(all, bytes)))) return [];
  const kept = [permitted, excluded.filter(({ tag }) => tag !== GENERAL_NAME.ip)];
  const fields = ([0, 1] as const).flatMap((field) => {
    const bases = kept[field]!.map(({ bytes }) => bytes);
    return bases.length === 0 ? [] : [subtrees(field, bases)];
  });
  return fields.length === 0 ? [] : [extension('nameConstraints', 'critical', sequence(...fields))];
}

/** Akamu neither certifies nor shows the addresses that only close an IP version. */
export function withoutPlaceholders(names: NameConstraints): NameConstraints {
  const ip = names.permitted.ip?.filter((each) => !isPlaceholder(each));
  return ip === undefined ? names : { ...names, permitted: { ...names.permitted, ip } };
}

/**
 * GnuTLS intersects the permitted networks of a chain. If that removes a placeholder, and its IP
 * version has no other network, GnuTLS takes the version to be unconstrained.
 */
export function versionOpenInGnutls(
  permitted: readonly string[],
  parents: readonly NameConstraints[],
): string | undefined {
  const listed = networksIn(permitted).map(bitsOf);
  const missing = NO_HOSTS.find(({ bits }) => !listed.includes(bits));
  if (listed.length === 0 || missing === undefined) return undefined;
  const isRemoved = constraintViolation(parents, { type: 'ip', value: missing.address });
  const isExcluded = networksIn(parents.flatMap(({ excluded }) => excluded.ip ?? [])).some(
    (each) => each.bits === 0 && bitsOf(each) === missing.bits,
  );
  return isRemoved && !isExcluded ? missing.version : undefined;
}

/** The length of its addresses. */
function bitsOf({ prefix }: IpNetwork): number {
  return 8 * prefix.length;
}

function networksIn(permitted: readonly string[]): readonly IpNetwork[] {
  return permitted.flatMap((text) => parseNetwork(text) ?? []);
}

function subtrees(field: 0 | 1, bases: readonly Uint8Array[]): Uint8Array {
  return encode(contextTag(field, 'constructed'), ...bases.map((base) => sequence(base)));
}

function networkBase({ prefix, bits }: IpNetwork): Uint8Array {
  const mask = prefix.map((_, at) => 0xff00 >> Math.min(Math.max(bits - 8 * at, 0), 8));
  return encode(GENERAL_NAME.ip, prefix, mask);
}
