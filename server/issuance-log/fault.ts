// What can be wrong with a log that an auditor reads, and what to do then.
// Invariant: every fault is one of these, so a program that runs the auditor can tell them apart.

import { OperatorError } from '../../io/operator-error.ts';

/** What to do, by kind. */
export const LOG_FAULTS = {
  unsigned: 'compare the anchor with the one that the operators of the CA hand out',
  missing:
    'try another node, or copy it again; if it is missing there as well, the operators have to restore it',
  damaged:
    'try another node, or copy it again; if it is the same there, the operators have to restore the log',
  shorter:
    'a node can be some minutes behind, and a copy old; if it stays so, entries were taken away',
  forked: 'keep both checkpoints: they prove that the key of the log has signed two histories',
  unknown: 'use a later version of Akamu, or ask the operators of the CA what this is',
} as const;
export type LogFaultKind = keyof typeof LOG_FAULTS;

export class LogFault extends OperatorError {
  override readonly name = 'LogFault';
  readonly kind: LogFaultKind;
  /** What was found, as a sentence without its end. */
  readonly what: string;
  /** A checkpoint that is good by itself, and contradicts another. */
  readonly evidence: string | undefined;

  constructor(kind: LogFaultKind, what: string, evidence?: string) {
    super(`${what}; ${LOG_FAULTS[kind]}`);
    this.kind = kind;
    this.what = what;
    this.evidence = evidence;
  }
}
