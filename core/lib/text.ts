// Linear replacements for regular expressions such as `/x+$/`, which start again at every x.

/** The text without any of `characters` at its end. */
export function trimEnd(text: string, characters: string): string {
  let end = text.length;
  while (end > 0 && characters.includes(text[end - 1]!)) end--;
  return text.slice(0, end);
}

/** The lines that are not blank, trimmed and joined by `separator`. */
export function joinLines(text: string, separator: string): string {
  const lines = text.split('\n').map((line) => line.trim());
  return lines.filter((line) => line !== '').join(separator);
}
