// Blanks around what strangers have written, in mails and in the DNS: of those within a text there can be
// as many as its sender likes. Invariant: the time it takes grows with the text, and no faster. Never
// here: other white space, since a byte of a letter can look like it.

/** The text without spaces and tabs around it. */
export function trimBlanks(text: string): string {
  return /^[ \t]*((?:.*[^ \t])?)/s.exec(text)![1]!;
}
