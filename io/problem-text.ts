// The one layout of the errors and warnings that commands print. On a terminal:
//
//   akamu revoke: error: certificate not found
//     fix: check the serial number with:
//       akamu cert list
//
// A pipe gets the problem and its fix on one line, for grep.
// Invariant: no line is broken inside a command or a quoted word, so both can be pasted.

import { type Advice, type Explanation, explanationText } from '../core/lib/explanation.ts';
import { wrap } from './printable.ts';

export interface ProblemReport extends Explanation {
  readonly severity: 'error' | 'warning';
  /** The command, or a position in a file. */
  readonly where?: string | undefined;
  /** Lines that are printed as they are, between the problem and its fix. */
  readonly excerpt?: readonly string[];
}

/** The programs that prose may mention. Their arguments are kept on one line. */
const PROGRAM = /^[(`"]?(?:akamu|npx|sudo|systemctl|openssl|base64|chown|chgrp|chmod|namei|GRANT)$/;
const PLAIN_WORD = /^[a-z]+[,;.:)`"]*$/;
const ENDS_CLAUSE = /[,;.:)`"]$/;

/** Ends with a newline. `width` is that of the terminal, and undefined for a pipe or a file. */
export function problemText(report: ProblemReport, width: number | undefined): string {
  const { severity, where, problem, excerpt = [], details = [] } = report;
  const label = where === undefined ? `${severity}: ` : `${where}: ${severity}: `;
  if (width === undefined && excerpt.length === 0) {
    return `${label}${explanationText(report).trimEnd()}\n`;
  }
  const lines = [
    ...wrapLines(label + problem, width),
    ...excerpt,
    ...fixLines(report, width),
    ...details.flatMap((text) => wrapLines(text, width, '  ')),
  ];
  return `${lines.join('\n')}\n`;
}

/** The command gets a line of its own, unless everything fits on one. */
function fixLines({ fix, command }: Advice, width = Infinity): readonly string[] {
  if (!fix) return [];
  if (command === undefined) return wrapLines(`fix: ${fix}`, width, '  ');
  const line = `  fix: ${fix}: ${command}`;
  return line.length <= width
    ? [line]
    : [...wrapLines(`fix: ${fix}:`, width, '  '), `    ${command}`];
}

/** Lines after the first are indented. Those that are indented already stay as they are. */
function wrapLines(text: string, width: number | undefined, indent = ''): readonly string[] {
  return text
    .trimEnd()
    .split('\n')
    .flatMap((line, index) => {
      return line.startsWith(' ') ? line : wrapProse(line, width, index === 0 ? indent : '  ');
    });
}

/** Wraps with a hanging indent. If the text must wrap, a command at its end gets its own line. */
export function wrapProse(text: string, width = Infinity, indent = ''): readonly string[] {
  if (indent.length + text.length <= width) return [indent + text];
  const phrases = phrasesOf(text);
  const last = phrases.at(-1)!;
  const endsInCommand = PROGRAM.test(last.split(' ', 1)[0]!) && phrases.at(-2)?.endsWith(':');
  const lines = endsInCommand
    ? [...wrap(phrases.slice(0, -1), width - indent.length - 2), last]
    : wrap(phrases, width - indent.length - 2);
  return lines.map((line, index) => (index === 0 ? indent + line : `${indent}  ${line}`));
}

/** The words, with each command joined into one. */
export function phrasesOf(text: string): readonly string[] {
  const words = wordsOf(text);
  const phrases: string[] = [];
  for (let start = 0, end = 1; start < words.length; start = end++) {
    if (PROGRAM.test(words[start]!)) {
      while (end < words.length && continuesCommand(words, start, end)) end++;
    }
    phrases.push(words.slice(start, end).join(' '));
  }
  return phrases;
}

/**
 * A command after "run:" or "with:" runs to the end of its clause. Inside a sentence, it ends at the first
 * plain word that is neither part of its name nor the value of an option.
 */
function continuesCommand(words: readonly string[], start: number, at: number): boolean {
  const previous = words[at - 1]!;
  if (ENDS_CLAUSE.test(previous)) return false;
  if (words[start - 1]?.endsWith('run:') || words[start - 1]?.endsWith('with:')) return true;
  return at - start <= 2 || /^[-|]/.test(previous) || !PLAIN_WORD.test(words[at]!);
}

/** Splits at spaces, except inside the single quotes of a shell word. */
function wordsOf(text: string): readonly string[] {
  const words: string[] = [];
  let isQuoted = false;
  for (const part of text.split(' ')) {
    if (isQuoted) words[words.length - 1] += ` ${part}`;
    else words.push(part);
    const hasOddQuotes = part.replaceAll("\\'", '').split("'").length % 2 === 0;
    if (hasOddQuotes && (isQuoted || part.startsWith("'"))) isQuoted = !isQuoted;
  }
  return words;
}
