// What is wrong and what to do about it, as errors and warnings carry it. The parts stay separate
// until they are printed, so that a terminal can lay them out.
// Never here: splitting text back into these parts.

import { errorMessage } from './errors.ts';

export interface Advice {
  /** The next step, in lower case and without final punctuation. */
  readonly fix?: string | undefined;
  /** A shell command that follows `fix` after a colon. Quote its paths and names with `shellWord`. */
  readonly command?: string | undefined;
}

/** Advice that has a fix. */
export interface NextStep {
  readonly fix: string;
  readonly command?: string;
}

export interface Explanation extends Advice {
  readonly problem: string;
  /** Further lines. Those that are indented are never wrapped. */
  readonly details?: readonly string[] | undefined;
}

/** A string is a problem without a fix. */
export type Explained = string | Explanation;

/** An error whose `message` is its explanation as text. */
export class ExplainedError extends Error implements Explanation {
  readonly problem: string;
  readonly fix: string | undefined;
  readonly command: string | undefined;
  readonly details: readonly string[] | undefined;

  constructor(explanation: Explained, options?: ErrorOptions) {
    super(explanationText(explanation), options);
    const { problem, fix, command, details } = toExplanation(explanation);
    this.problem = problem;
    this.fix = fix;
    this.command = command;
    this.details = details;
  }
}

/** The explanation of a caught value, as plain data. */
export function explainError(error: unknown): Explanation {
  return toExplanation(error instanceof ExplainedError ? error : errorMessage(error));
}

/** Plain data with no other members. */
export function toExplanation(source: Explained): Explanation {
  if (typeof source === 'string') return { problem: source };
  const { problem, fix, command, details } = source;
  return { problem, ...(fix && { fix }), ...(command && { command }), ...(details && { details }) };
}

/** Puts `context` and a colon before the problem, and keeps the advice. */
export function withContext(context: string, source: Explained): Explanation {
  return withPrefix(`${context}: `, source);
}

export function withPrefix(prefix: string, source: Explained): Explanation {
  const explanation = toExplanation(source);
  return { ...explanation, problem: prefix + explanation.problem };
}

/** Appends to the fix, or to the problem if there is none. A command becomes part of the fix's text. */
export function withSuffix(source: Explained, suffix: string): Explanation {
  const explanation = toExplanation(source);
  return explanation.fix === undefined
    ? { ...explanation, problem: explanation.problem + suffix }
    : { ...explanation, fix: adviceText(explanation) + suffix, command: undefined };
}

/** Adds a next step, after any that `source` has already. */
export function withAdvice(source: Explained, advice: NextStep): Explanation {
  const explanation = toExplanation(source);
  if (explanation.fix === undefined) return { ...explanation, ...advice };
  return { ...withSuffix(explanation, `; ${advice.fix}`), command: advice.command };
}

export function withDetails(source: Explained, ...lines: readonly string[]): Explanation {
  const explanation = toExplanation(source);
  return { ...explanation, details: [...(explanation.details ?? []), ...lines] };
}

/** "PROBLEM; FIX: COMMAND" and then the details, for pipes, logs and JSON. */
export function explanationText(source: Explained): string {
  const { problem, details = [], ...advice } = toExplanation(source);
  return [advice.fix ? `${problem}; ${adviceText(advice)}` : problem, ...details].join('\n');
}

export function adviceText({ fix = '', command }: Advice): string {
  return command === undefined ? fix : `${fix}: ${command}`;
}

/** Leaves out those that repeat an earlier one. */
export function distinctExplanations(sources: readonly Explained[]): readonly Explained[] {
  return [...new Map(sources.map((each) => [explanationText(each), each])).values()];
}
