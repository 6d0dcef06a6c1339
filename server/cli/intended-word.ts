// Guesses which word or option of a command was meant by an unknown one.
// Invariant: a guess is only ever suggested, never run.

import { nearest } from '../../core/lib/suggest.ts';

/** The words of each group are used for the same thing, in the console or in other tools. */
const SYNONYMS: readonly (readonly string[])[] = [
  ['ca', 'authority', 'authorities'],
  ['config', 'settings'],
  ['stats', 'statistics'],
  ['notify', 'notification', 'notifications'],
  ['operator', 'user', 'users'],
  ['node', 'member', 'members', 'peer', 'peers'],
  ['log', 'issuance-log'],
  ['list', 'ls', 'find', 'search'],
  ['show', 'get', 'info', 'inspect', 'describe'],
  ['create', 'add', 'new', 'issue'],
  ['delete', 'remove', 'rm'],
  ['disable', 'deactivate'],
];
/** A shorter word, such as `ca`, starts too many unrelated ones. */
const MIN_PREFIX_LENGTH = 3;

/** Recognizes synonyms, typos, plurals, long forms and abbreviations. */
export function intendedWord(typed: string, known: readonly string[]): string | undefined {
  const word = typed.toLowerCase();
  return (
    synonymOf(word, known) ??
    nearest(word, known) ??
    known.find((each) => isPrefix(each, word) || isPrefix(word, each))
  );
}

function synonymOf(word: string, known: readonly string[]): string | undefined {
  return SYNONYMS.find((group) => group.includes(word))?.find((each) => known.includes(each));
}

function isPrefix(prefix: string, word: string): boolean {
  return prefix.length >= MIN_PREFIX_LENGTH && word.startsWith(prefix);
}
