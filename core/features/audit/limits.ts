// The limits of the audit log.

export const AUDIT_LIMITS = {
  /** Pages in a node's audit log, and the approximate characters per page. */
  auditPages: 8_192,
  auditPageLength: 6_000,
  /** Characters per line. */
  auditLineLength: 4_000,
  /** Lines of one chain that wait for the node to become ready. More are appended at once. */
  auditBacklogLines: 200,
} as const;
