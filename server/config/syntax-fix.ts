// Suggests a fix for a TOML syntax error; the parser only reports what is wrong.
// Invariant: every message gets a suggestion.

const FIXES: readonly (readonly [RegExp, string])[] = [
  [/redefine/, 'remove one of the two definitions'],
  [/end-of-line/, 'put each key = value on its own line, and quote strings'],
  [/unfinished string/, 'add the closing quote'],
  [/escape/, 'escape a backslash as \\\\, or use single quotes'],
  [/unfinished array|end of structure/, 'separate elements with commas and close the bracket'],
  [/unfinished table/, 'close the inline table with }'],
  [/invalid value|illegal leading zero/, 'quote strings, and write numbers without leading zeros'],
  [/numeric|underscore/, 'use a plain number such as 86400, or quote the value if it is a string'],
  [/losslessly/, 'use a smaller number'],
  [/find end of key|in key|of key|bare key/, 'use key = value, or put [section] on its own line'],
  [/table array/, 'use [[section]], with two brackets on each side'],
  [/date/, 'quote the value; no setting takes a date'],
  [/nested/, 'reduce the nesting of arrays and tables'],
  [/control characters/, 'add the closing quote, or remove the invisible character'],
];

/** Characters that web pages and word processors substitute for plain ASCII. */
const LOOKALIKES: readonly (readonly [RegExp, what: string, instead: string])[] = [
  [/[\u00a0\u2000-\u200a\u202f\u3000]/, 'replace the no-break space', ' with a regular space'],
  [/[\u00ad\u200b-\u200f\u2060\ufeff]/, 'remove the invisible character', ''],
  [/[\u201c-\u201f\u00ab\u00bb]/, 'replace the typographic quotation marks', ' with "'],
  [/[\u2018-\u201b]/, 'replace the typographic quotation marks', " with '"],
  [/[\u2010-\u2015\u2212]/, 'replace the typographic dash', ' with -'],
  [/[\uff01-\uff5e]/, 'replace the full-width character', ' with its ASCII equivalent'],
];

/** `rest` is the remainder of the line, starting at the error. */
export function syntaxFix(message: string, rest: string): string {
  if (rest.startsWith('```')) return 'remove the ``` lines (Markdown code fences)';
  if (/^\r./s.test(rest)) return 'save the file with LF or CRLF line endings, not a bare CR';
  const isText = /unfinished string/.test(message);
  // Inside a string these characters are legal, so only a curly closing quote is suspect.
  const suspect = isText ? rest.replace(/[^\u2018-\u201f]/g, '') : /^[^"'#]*/.exec(rest)![0];
  const lookalike = LOOKALIKES.find(([pattern]) => pattern.test(suspect));
  if (lookalike !== undefined) {
    const [pattern, what, instead] = lookalike;
    const code = pattern.exec(suspect)![0].charCodeAt(0).toString(16).toUpperCase();
    return `${what} (U+${code.padStart(4, '0')}) on this line${instead}`;
  }
  // The error in a header points after its opening brackets.
  const section = /^([^=#]*?)\]/.exec(rest)?.[1]?.trim();
  if (/redefine/.test(message) && section !== undefined) {
    return `merge the two sections into one${section === 'ca' ? '; for several CAs, use [[ca]]' : ''}`;
  }
  const [word, isTrue] = /^(?:(yes|on|true)|no|off|false)(?![^\s,#\]}])/i.exec(rest) ?? [];
  if (/invalid value/.test(message) && word !== undefined) {
    return `use ${isTrue !== undefined}, or "${word}" in quotes if you mean a string`;
  }
  return (
    FIXES.find(([pattern]) => pattern.test(message))?.[1] ??
    'fix the TOML syntax at the marked position'
  );
}
