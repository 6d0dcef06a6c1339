// The limits of the issuance log.
// Invariant: everything that it keeps in memory is bounded by one of these.

export const LOG_LIMITS = {
  /** Certificates that may be missing from the issuance log, tracked in memory. */
  logBacklog: 4_096,
  /** How often that backlog is saved, so that startup need not scan all certificates. */
  logNoteMs: 60_000,
  /** Startup scans all certificates anyway if the last full scan is older than this. */
  logWalkMs: 2_592_000_000,
  /** Orders that wait for an entry in the issuance log, in memory; others wait in the database. */
  loggedOrders: 4_096,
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
  /** How far an epoch may be ahead of the highest one seen. */
  logEpochs: 1_048_576,
} as const;
