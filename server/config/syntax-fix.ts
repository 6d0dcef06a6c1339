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

/** `rest` is the remainder of the line, starting at the error. */
export function syntaxFix(message: string, rest: string): string {
  if (rest.startsWith('```')) return 'remove the ``` lines (Markdown code fences)';
  if (/^\r./s.test(rest)) return 'save the file with LF or CRLF line endings, not a bare CR';
  const isText = /unfinished string/.test(message);
  // Inside a string these characters are legal, so only a curly closing quote is suspect.
  const suspect = isText ? rest.replace(/[^\u2018-\u201f]/g, '') : /^[^"'#]*/.exec(rest)![0];
  // Web pages and word processors substitute these, and some are invisible.
  const code = /\P{ASCII}/u.exec(suspect)?.[0].codePointAt(0);
  if (code !== undefined) {
    const name = `U+${code.toString(16).toUpperCase().padStart(4, '0')}`;
    return `replace the non-ASCII character (${name}) on this line, or put it in plain quotes`;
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
