// The bounds of the features, on top of those of the runtime, and the relations between them.
// Invariant: nothing in the core grows without one of these. Never here: what an operator sets
// (policy.ts), or bounds of the shell (io/).

import { assert } from '../lib/assert.ts';
import { LIMITS as RUNTIME_LIMITS } from '../lib/limits.ts';

export const LIMITS = {
  ...RUNTIME_LIMITS,
  /** Authorizations that are indexed at once after a start. */
  indexPage: 200,
  /** Valid authorizations found by name without asking the database. */
  reusableAuthorizations: 8_192,
  /** Accounts, names and clients whose orders of the last hour are counted. */
  rates: 65_536,
  /** Bits of the filter for names beyond those: of 400,000, one new name in a hundred is asked. */
  reusableFilterBits: 4_194_304,

  /** Pages of a node's audit log, and about how many characters each of them has. */
  auditPages: 8_192,
  auditPageLength: 6_000,
  /** Of one line. */
  auditLineLength: 4_000,
  /** Lines of one chain that wait for the node to become ready. More are appended at once. */
  auditBacklogLines: 200,
  /** Operators that were not deleted. */
  operators: 200,

  /** How long a request waits for another node; the shell gives up a little sooner. */
  relayMs: 5500,
  /** When that node answers at the latest, also where it hands the request on to a third one. */
  relayedMs: 4000,
  relayedSpentMs: 3000,
  /** Nonces that a node of an older version has spent with one call. */
  redemptionNonces: 64,
  /** How long it then waits for what the issuer had written before, where a page was not enough. */
  coverageMs: 1000,
  /** What the answer about a nonce carries at most. */
  redemptionRecords: 200,
  redemptionBytes: 262_144,

  /** Certificates that the issuance log may lack, as far as this node remembers them. */
  logBacklog: 4_096,
  /** How often it is noted up to where they are known, so that a start need not read all certificates. */
  logNoteMs: 60_000,
  /** They are all read again if that was so long ago. */
  logWalkMs: 2_592_000_000,
  /** Orders that wait for an entry in the issuance log, in memory; others wait in the database. */
  loggedOrders: 4_096,
  /** Certificates that are made in one go when the log has proven their orders: some milliseconds each. */
  provenOrders: 256,
  /** Characters of a batch of the log: large entries come in smaller batches. */
  logBatchLength: 262_144,
  /** Pause between batches, while there is enough for more. */
  logPauseMs: 100,
  /** How soon questions about the log are asked again. */
  logRetryMs: 1_000,
  /** How far apart checkpoints are signed at least. */
  logSignPauseMs: 1_000,
  /** How long a node that is about to stop waits at most until others know what it leaves to them. */
  leaveMs: 2_000,
  /** How much that is, and how long it leaves the log alone. */
  leftAtOnce: 256,
  awayMs: 30_000,
  /** How far ahead of all that were heard of an epoch may be. */
  logEpochs: 1_048_576,

  /** Identifiers in one order. */
  orderIdentifiers: 100,
  /** Labels of a domain whose authorization is looked for when a name below it is ordered. */
  domainLabels: 16,
  /** Orders on one page of an account's list, and the authorizations that all of them have. */
  ordersPage: 100,
  ordersPageAuthorizations: 1_000,
  /**
   * Characters of what an operator adds to the files of a CA: versions that do not know the kind
   * take no larger fields.
   */
  caFileLength: 15_000,
  /** Certificates that one command of an operator recalls: a page, and one transaction. */
  recalledAtOnce: 200,
  /** Things that operators are told of at once. */
  noticesAtOnce: 200,
  /** How long an answer about CAA counts (CA/Browser Forum BR 3.2.2.8). */
  caaFreshMs: 28_800_000,
  /** Contacts of one account. */
  contacts: 10,
  /** Length of one contact URL, characters. */
  contactLength: 320,
  /** Valid authorizations of one account for one name that a search looks at. */
  reuseCandidates: 10,
  /** How long one must last to be used again, if orders last as long. */
  reuseMinMs: 3_600_000,
  /** Length of a JSON payload's `csr`, characters: room for ML-DSA-87 and a hundred names. */
  csrLength: 49_152,
  /** Length of an `attObj`, characters: room for a TPM with a chain of RSA certificates. */
  attestationLength: 32_768,

  /** Nonces issued and not yet spent that are remembered, one bit each. */
  nonceWindow: 4_194_304,
  /** Clients pool nonces and send them much later. */
  nonceLifetimeMs: 86_400_000,

  /** A request for something under way is answered no later than this. */
  longPollMs: 1000,
  /** A finalize request waits this long for its certificate before it answers `processing`. */
  finalizeWaitMs: 10_000,
  /** What a client that must wait is told (Retry-After). */
  retryAfterSecs: 1,
} as const;

assert(LIMITS.ordersPage < LIMITS.selectionPage, 'an order list page is one selection');
assert(LIMITS.orderIdentifiers * 8 < LIMITS.cacheRecords, 'an order and its parts fit the cache');
assert(LIMITS.ordersPageAuthorizations * 4 < LIMITS.cacheRecords, 'a list and its parts fit too');
assert(LIMITS.relayedSpentMs + 2 * LIMITS.waitCheckMs < LIMITS.relayedMs, 'hops fit each other');
assert(LIMITS.relayedMs + 2 * LIMITS.waitCheckMs < LIMITS.relayMs, 'an answer comes in time');
assert(LIMITS.waitCheckMs < LIMITS.longPollMs, 'waiting ends about when it should');
assert(LIMITS.nonceLifetimeMs >= 3_600_000, 'clients send nonces after many minutes');
