// The features' limits, in addition to the runtime's, and the relations between them. Operator
// settings are in policy.ts, and the shell's limits in io/.
// Invariant: everything that grows in the core is bounded by one of these.

import { assert } from '../lib/assert.ts';
import { LIMITS as RUNTIME_LIMITS } from '../lib/limits.ts';

export const LIMITS = {
  ...RUNTIME_LIMITS,
  /** Authorizations indexed per page at startup. */
  indexPage: 200,
  /** Valid authorizations in the in-memory index. */
  reusableAuthorizations: 8_192,
  /** Accounts, names and clients that have rate limit counters. */
  rates: 65_536,
  /** Bloom filter bits for names evicted from that index: 1% false positives at 400,000 names. */
  reusableFilterBits: 4_194_304,

  /** Pages in a node's audit log, and the approximate characters per page. */
  auditPages: 8_192,
  auditPageLength: 6_000,
  /** Characters per line. */
  auditLineLength: 4_000,
  /** Lines of one chain that wait for the node to become ready. More are appended at once. */
  auditBacklogLines: 200,
  /** Operators, not counting deleted ones. Both sides of a partition may fill it. */
  operators: 200,
  /** Rotations of the cluster secret. A share holds all earlier secrets, and must fit its field. */
  secretRotations: 600,

  /** How long a forwarded request waits for the peer. The shell times out a little sooner. */
  relayMs: 5500,
  /** The peer's deadline for responding, even if it forwards the request to a third node. */
  relayedMs: 4000,
  relayedSpentMs: 3000,
  /** Nonces that a legacy peer may redeem in one call. */
  redemptionNonces: 64,
  /** How long a request then waits for the issuer's earlier writes, if one delta was not enough. */
  coverageMs: 1000,
  /** The size of the delta in a redemption response. */
  redemptionRecords: 200,
  redemptionBytes: 262_144,

  /** Certificates that may be missing from the issuance log, tracked in memory. */
  logBacklog: 4_096,
  /** How often that backlog is saved, so that startup need not scan all certificates. */
  logNoteMs: 60_000,
  /** Startup scans all certificates anyway if the last full scan is older than this. */
  logWalkMs: 2_592_000_000,
  /** Orders that wait for an entry in the issuance log, in memory; others wait in the database. */
  loggedOrders: 4_096,
  /** Certificates issued in one step after the log is signed. Each takes a few milliseconds. */
  provenOrders: 256,
  /** Entries per log batch. A batch also ends where its tile does. */
  logBatchEntries: 256,
  /** Characters per log batch, so batches of large entries have fewer of them. */
  logBatchLength: 262_144,
  /** The pause between batches while there is a backlog. */
  logPauseMs: 100,
  /** The retry delay for issuance log requests. */
  logRetryMs: 1_000,
  /** The minimum interval between signed checkpoints. */
  logSignPauseMs: 1_000,
  /** How long a stopping node waits for its peers to learn of the leases it has released. */
  leaveMs: 2_000,
  /** How many leases it releases, and for how long it stops writing the log. */
  leftAtOnce: 256,
  awayMs: 30_000,
  /** How far an epoch may be ahead of the highest one seen. */
  logEpochs: 1_048_576,

  /** Identifiers in one order. */
  orderIdentifiers: 100,
  /** Labels in a parent domain that is searched for a subdomain authorization. */
  domainLabels: 16,
  /** Orders on one page of an account's list, and their authorizations in total. */
  ordersPage: 100,
  ordersPageAuthorizations: 1_000,
  /**
   * Characters in a CA file. Versions that do not know this record kind reject larger fields. The
   * root CRL grows with each revocation, by about 70.
   */
  caFileLength: 15_000,
  /** CA files on one page of the list. */
  caFilesPage: 500,
  /** Certificates recalled by one command: one page, in one transaction. */
  recalledAtOnce: 200,
  /** Notifications handled by one command. */
  noticesAtOnce: 200,
  /** How long a CAA result is valid (CA/Browser Forum BR 3.2.2.8). */
  caaFreshMs: 28_800_000,
  /** Contacts of one account. */
  contacts: 10,
  /** Length of one contact URL, characters. */
  contactLength: 320,
  /** Earlier keys of an account for dns-persist-01. Its set has room for concurrent additions. */
  formerKeys: 200,
  /** The names and networks that one EAB key can grant. */
  grants: 100,
  /** Orders by one account for one name in an hour, up to which due renewals skip rate limits. */
  exemptRenewals: 100,
  /** Authorizations examined per account and name when searching for one to reuse. */
  reuseCandidates: 10,
  /** The remaining lifetime that an authorization needs for reuse, unless orders expire sooner. */
  reuseMinMs: 3_600_000,
  /** Length of a JSON payload's `csr`, characters: room for ML-DSA-87 and a hundred names. */
  csrLength: 49_152,
  /** Length of an `attObj`, characters: room for a TPM with a chain of RSA certificates. */
  attestationLength: 32_768,

  /** The number of recent nonces that are tracked, at one bit each. */
  nonceWindow: 4_194_304,
  /** Clients pool nonces and send them much later. */
  nonceLifetimeMs: 86_400_000,

  /** How long a poll of an order or authorization in progress is held. */
  longPollMs: 1000,
  /** A finalize request waits this long for its certificate before it answers `processing`. */
  finalizeWaitMs: 10_000,
  /** Retry-After for a client that has to wait. */
  retryAfterSecs: 1,
} as const;

assert(LIMITS.ordersPage < LIMITS.selectionPage, 'an order list page is one selection');
assert(LIMITS.orderIdentifiers * 8 < LIMITS.cacheRecords, 'an order and its parts fit the cache');
assert(LIMITS.ordersPageAuthorizations * 4 < LIMITS.cacheRecords, 'a list and its parts fit too');
assert(LIMITS.relayedSpentMs + 2 * LIMITS.waitCheckMs < LIMITS.relayedMs, 'hops fit each other');
assert(LIMITS.relayedMs + 2 * LIMITS.waitCheckMs < LIMITS.relayMs, 'an answer comes in time');
assert(LIMITS.waitCheckMs < LIMITS.longPollMs, 'waiting ends about when it should');
assert(LIMITS.nonceLifetimeMs >= 3_600_000, 'clients send nonces after many minutes');
