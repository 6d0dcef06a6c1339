// Encodes `name_constraints` for a CA that Akamu creates or signs (RFC 5280 §4.2.1.10).
// Invariant: a CA with constraints can certify no host name, address or mailbox outside them, even
// of a type that the setting does not mention.
// Never here: reading constraints (limits.ts).

import { type IpNetwork, parseNetwork } from '../../../../../core/lib/names/ip-network.ts';
import { characterString, contextTag, encode, sequence } from '../../../../../io/pki/der.ts';
import { extension, GENERAL_NAME } from '../../../../../io/pki/x509/extensions.ts';

/** A type without a permitted subtree is unconstrained, so permit a name that cannot exist. */
export const NO_DOMAIN = 'invalid';
/**
 * The same for each IP version, which GnuTLS treats as a type of its own. Excluding `::/0` instead
 * would make Java reject every IPv4 address.
 */
export const NO_HOSTS: readonly string[] = ['255.255.255.255/32', '::/128'];
const ALL_ADDRESSES = ['0.0.0.0/0', '::/0'].map((text) => parseNetwork(text)!);

/** The extension for these domains and networks; none if the list is empty. */
export function nameConstraints(permitted: readonly string[] = []): readonly Uint8Array[] {
  return encodeConstraints(permitted, ['email']);
}

/** The same for a subordinate CA. Akamu's policy does not bind it, so URIs are constrained too. */
export function subordinateConstraints(permitted: readonly string[]): readonly Uint8Array[] {
  const lengths = networksIn(permitted).map(({ prefix }) => prefix.length);
  const isMissing = (text: string) => !lengths.includes(parseNetwork(text)!.prefix.length);
  const fillers = lengths.length === 0 ? [] : NO_HOSTS.filter(isMissing);
  return encodeConstraints([...permitted, ...fillers], ['email', 'uri']);
}

function encodeConstraints(
  permitted: readonly string[],
  hostTypes: readonly ('email' | 'uri')[],
): readonly Uint8Array[] {
  if (permitted.length === 0) return [];
  const networks = networksIn(permitted);
  const named = permitted.filter((text) => parseNetwork(text) === undefined);
  const domains = named.length === 0 ? [NO_DOMAIN] : named.map((text) => text.replace(/^\*/, ''));
  // For mailboxes and URIs, a domain does not include its subdomains.
  const hosts = domains.flatMap((base) => (base.startsWith('.') ? [base] : [base, `.${base}`]));
  const bases = [
    ...domains.map((base) => characterString(GENERAL_NAME.dns, base)),
    ...hostTypes.flatMap((type) => hosts.map((base) => characterString(GENERAL_NAME[type], base))),
    ...networks.map(networkBase),
  ];
  const excluded = networks.length === 0 ? [subtrees(1, ALL_ADDRESSES.map(networkBase))] : [];
  return [extension('nameConstraints', 'critical', sequence(subtrees(0, bases), ...excluded))];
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
