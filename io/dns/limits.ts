// The timeouts and size limits of DNS lookups. Invariant: every limit is finite.

export interface DnsLimits {
  /** The initial DNS timeout, which increases on retries. */
  readonly dnsTimeoutMs: number;
  readonly dnsTries: number;
  /** How long a DNS server that timed out is asked last. */
  readonly dnsBackOffMs: number;
  /** How long to wait for the other address family once one has resolved (RFC 8305 §3). */
  readonly otherFamilyMs: number;
  /** How many CNAMEs we follow when the DNS server does not. */
  readonly cnames: number;
  readonly hostsFileBytes: number;
}

export const DNS_LIMITS: DnsLimits = {
  dnsTimeoutMs: 2_000,
  dnsTries: 2,
  dnsBackOffMs: 30_000,
  otherFamilyMs: 50,
  cnames: 8,
  hostsFileBytes: 1_048_576,
};
