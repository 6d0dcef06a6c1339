// Sends the parts of a warning beside its text, so that a command can lay it out.

import { unescape as percentDecode } from 'node:querystring';
import { type Explanation, explanationText } from '../../core/lib/explanation.ts';
import { isJsonObject, parseJson } from '../../core/lib/json.ts';
import { printable } from '../../io/printable.ts';

/** The text of `Akamu-Warning` or of a health page, as percent-encoded JSON. */
export const EXPLANATION_HEADER = 'Akamu-Explanation';

export function encodeExplanation({ problem, fix, command }: Explanation): string {
  return encodeURIComponent(JSON.stringify({ problem, fix, command }));
}

/** Undefined if the header is missing or malformed. */
export function decodeExplanation(header: unknown): Explanation | undefined {
  const json = typeof header === 'string' ? parseJson(percentDecode(header)) : undefined;
  if (!isJsonObject(json)) return undefined;
  const [problem, fix, command] = ['problem', 'fix', 'command'].map((name) => {
    const value = json[name];
    return typeof value === 'string' ? printable(value) : undefined;
  });
  return problem === undefined ? undefined : { problem, fix, command };
}

/** The members of a response that has warnings. */
export function warningMembers(warnings: readonly Explanation[]) {
  return {
    warnings: warnings.map(explanationText),
    explanations: warnings.map(({ problem, fix, command }) => ({
      problem,
      ...(fix && { fix }),
      ...(command && { command }),
    })),
  };
}
