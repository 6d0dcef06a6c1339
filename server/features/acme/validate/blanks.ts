// Trims spaces and tabs from untrusted text in email and DNS records.
// Invariant: runs in linear time, however many blanks the text contains.
// Never here: other whitespace, because a byte of a multibyte character can look like it.

/** The text without spaces and tabs around it. */
export function trimBlanks(text: string): string {
  return /^[ \t]*((?:.*[^ \t])?)/s.exec(text)![1]!;
}
