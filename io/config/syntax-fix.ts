// What to do about a syntax error: the parser says what is wrong, this says how to mend it.
// Invariant: every message gets an answer.

const FIXES: readonly (readonly [RegExp, string])[] = [
  [/redefine/, 'keep one of the two definitions; several CAs are written as [[ca]]'],
  [/end-of-line/, 'start a new line after each key = value, and put text in quotes'],
  [/unfinished string/, 'close the text with the quote it began with'],
  [/escape/, 'write a backslash as \\\\, or put the text in single quotes'],
  [/unfinished array|end of structure/, 'separate elements with commas and close the bracket'],
  [/unfinished table/, 'close the inline table with }'],
  [/invalid value|illegal leading zero/, 'put text in quotes; write numbers without leading zeros'],
  [/numeric|underscore/, 'write a plain number such as 86400, or put text in quotes'],
  [/losslessly/, 'write a smaller number'],
  [
    /find end of key|in key|of key|bare key/,
    'write key = value, or [section] on a line of its own',
  ],
  [/table array/, 'write [[section]] with two brackets on each side'],
  [/date/, 'put text in quotes; no setting is a date'],
  [/nested/, 'nest arrays and tables less deeply'],
  [
    /control characters/,
    'close the text with the quote it began with, or remove the invisible character',
  ],
];

/** What web pages and word processors write in place of a plain character. */
const LOOKALIKES: readonly (readonly [RegExp, what: string, instead: string])[] = [
  [/[\u00a0\u2000-\u200a\u202f\u3000]/, 'replace the no-break space', ' with an ordinary blank'],
  [/[\u00ad\u200b-\u200f\u2060\ufeff]/, 'remove the invisible character', ''],
  [/[\u201c-\u201f\u00ab\u00bb]/, 'replace the typographic quotation marks', ' with "'],
  [/[\u2018-\u201b]/, 'replace the typographic quotation marks', " with '"],
  [/[\u2010-\u2015\u2212]/, 'replace the typographic dash', ' with -'],
  [/[\uff01-\uff5e]/, 'replace the wide character', ' with an ordinary one'],
];

/** `rest`: the line from the place of the error on. */
export function syntaxFix(message: string, rest: string): string {
  if (rest.startsWith('```')) return 'remove the lines of ``` that stood around the text';
  const isText = /unfinished string/.test(message);
  // Within quotes these characters are as good as others, but for the one that was to end them.
  const suspect = isText ? rest.replace(/[^\u2018-\u201f]/g, '') : /^[^"'#]*/.exec(rest)![0];
  const lookalike = LOOKALIKES.find(([pattern]) => pattern.test(suspect));
  if (lookalike !== undefined) {
    const [pattern, what, instead] = lookalike;
    const code = pattern.exec(suspect)![0].charCodeAt(0).toString(16).toUpperCase();
    return `${what} (U+${code.padStart(4, '0')}) in this line${instead}`;
  }
  const [word, isTrue] = /^(?:(yes|on|true)|no|off|false)(?![^\s,#\]}])/i.exec(rest) ?? [];
  if (/invalid value/.test(message) && word !== undefined) {
    return `write ${isTrue !== undefined}, or "${word}" in quotes if it is text`;
  }
  return FIXES.find(([pattern]) => pattern.test(message))?.[1] ?? 'correct the TOML at the caret';
}
