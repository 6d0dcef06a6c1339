// The limits of the audit log.

export const AUDIT_LIMITS = {
  /** Pages per chain, and the approximate characters per page, which each new line resends. */
  auditPages: 80_000,
  auditPageLength: 1_500,
  /** Characters per line. */
  auditLineLength: 4_000,
  /** Lines of one chain that wait for the node to become ready. More are appended at once. */
  auditBacklogLines: 200,
  /** How long a node waits for a full page before it keeps the lines that it knows as a fork. */
  auditPageWaitMs: 300_000,
} as const;
