// Finds each `akamu …` in a message, and checks it with the real parser.

import { COMMANDS } from '../../commands.ts';
import { findCommand, nextWords } from '../command.ts';
import { parseCommandLine } from '../command-line.ts';

/** The program's name at the start of a command, and not in a path or as the name of a user. */
const PROGRAM = /(?<=^|[\s(`"])akamu (?=[a-z-])/g;
/** The program, its user or a token's label as a noun in a sentence. */
const NOUN = /^(?:on|and|read access|seed) ?\b|^--(?:server`|$)/;
/** What precedes a command that is meant to be pasted. A sentence may only name one. */
const INTRODUCTION = /(?:^ +|: )(?:sudo (?:-u \S+ )?)?$/;
/** Synopses, and comments in generated files. */
const NOT_ADVICE = /^(?:Usage:|#)/;
const SHELL_WORD = /(?:'[^']*'|\\.|\S)+/g;
const OPERATOR = /^(?:[#|&<>(]|\d>)/;
const END_OF_CLAUSE = /[,;.:)`"]+$/;

/** The parser's error for each command in `text` that it rejects. */
export async function commandErrors(text: string): Promise<readonly string[]> {
  const errors: string[] = [];
  for (const line of text.split('\n').filter((each) => !NOT_ADVICE.test(each))) {
    for (const { 0: program, index } of line.matchAll(PROGRAM)) {
      const rest = line.slice(index + program.length);
      if (NOUN.test(rest)) continue;
      const words = clauseOf(rest);
      const args = INTRODUCTION.test(line.slice(0, index)) ? words : mentionIn(words);
      const parsed = await parseCommandLine(args, COMMANDS);
      if (parsed.kind === 'mistake') errors.push(`${line.trim()} (${parsed.error.problem})`);
    }
  }
  return errors;
}

/** The words up to punctuation or a shell operator, without their quotes. */
function clauseOf(text: string): readonly string[] {
  const words: string[] = [];
  for (const [word] of text.matchAll(SHELL_WORD)) {
    if (OPERATOR.test(word)) break;
    words.push(word.replace(END_OF_CLAUSE, '').replace(/'([^']*)'|\\(.)/g, '$1$2'));
    if (END_OF_CLAUSE.test(word)) break;
  }
  return words;
}

/** The command and options that a sentence names, with placeholders for their values. */
function mentionIn(words: readonly string[]): readonly string[] {
  let length = 1;
  while (nextWords(words.slice(0, length), COMMANDS).includes(words[length] ?? '')) length++;
  const command = findCommand(words.slice(0, length), COMMANDS);
  if (command === undefined) return [...words.slice(0, length + 1), '--help'];
  const args = [...command.words, ...(command.argument ? [command.argument.name] : [])];
  let isValue = false;
  for (const word of words.slice(length)) {
    if (/^[a-z]+$/.test(word) && !isValue) break;
    isValue = command.options.some(
      ({ name, value }) => word === `--${name}` && value !== undefined,
    );
    if (word.startsWith('--')) args.push(isValue ? `${word}=VALUE` : word);
  }
  return args;
}
