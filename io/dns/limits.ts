// The timeouts and size limits of DNS lookups. Invariant: every limit is finite.

export const DNS_LIMITS = {
  /** The initial DNS timeout, which increases on retries. */
  dnsTimeoutMs: 2_000,
  dnsTries: 2,
  /** How long a DNS server that timed out is asked last. */
  dnsBackOffMs: 30_000,
  /** How long to wait for the other address family once one has resolved (RFC 8305 §3). */
  otherFamilyMs: 50,
  /** How many CNAMEs we follow when the DNS server does not. */
  cnames: 8,
  hostsFileBytes: 1_048_576,
};

export type DnsLimits = Readonly<typeof DNS_LIMITS>;
