// The faults that an auditor can find in a log, and what to do about each.
// Invariant: every fault has one of these kinds, so that scripts can tell them apart.

import { OperatorError } from '../../../../io/operator-error.ts';

/** What to do, by kind. */
const LOG_ERRORS = {
  unsigned: "compare the trust anchor with the one published by the CA's operators",
  missing:
    'try another node or copy the log again; if it is still missing, the operators must restore it',
  damaged:
    'try another node or copy the log again; if it is still corrupted, the operators must restore it',
  shorter:
    'a node can lag by a few minutes and a copy can be outdated; if this persists, entries were removed',
  forked: "keep both checkpoints: they prove that the log's key signed two conflicting histories",
  unknown: "upgrade Akamu, or ask the CA's operators about this entry",
} as const;
export type LogErrorKind = keyof typeof LOG_ERRORS;

export class LogError extends OperatorError {
  override readonly name = 'LogError';
  readonly kind: LogErrorKind;

  /** A valid checkpoint that contradicts another. */
  readonly evidence: string | undefined;

  constructor(kind: LogErrorKind, what: string, evidence?: string) {
    super({ problem: what, fix: LOG_ERRORS[kind] });
    this.kind = kind;

    this.evidence = evidence;
  }
}
