// Names that no host has. A type without a permitted subtree is unconstrained, so a CA permits one of
// these in order to permit nothing of its type (RFC 5280 §4.2.1.10).

export const NO_DOMAIN = 'invalid';

/**
 * One for each IP version, which GnuTLS treats as a type of its own. Excluding `::/0` instead would
 * make Java reject every IPv4 address.
 */
export const NO_HOSTS = [
  { version: 'IPv4', address: '255.255.255.255', bits: 32 },
  { version: 'IPv6', address: '::', bits: 128 },
].map((host) => ({ ...host, network: `${host.address}/${host.bits}` }));

/** `base` is a domain, or a network in CIDR notation. */
export function isPlaceholder(base: string): boolean {
  return [NO_DOMAIN, `.${NO_DOMAIN}`, ...NO_HOSTS.map(({ network }) => network)].includes(base);
}
