// Lays out reports as a column of labels and a column of text.
// Invariant: no line contains a control character or is wider than WIDTH. The one exception is a
// longer word in a command, such as a file name, which stays whole so that it can be copied.

export const WIDTH = 80;
export const LABEL_WIDTH = 10;
export const TEXT_WIDTH: number = WIDTH - LABEL_WIDTH;

/** A label and its text, wrapped between words. */
export function row(label: string, text: string): readonly string[] {
  return labelled(label, fill(text.split(/\s+/), ' ', TEXT_WIDTH));
}

/** Text without a label, wrapped between words. */
export function paragraph(text: string): readonly string[] {
  return fill(text.split(/\s+/), ' ', WIDTH);
}

/** A label and a list, wrapped between items. */
export function listRow(label: string, items: readonly string[], gap = ', '): readonly string[] {
  const comma = gap.trimEnd();
  const parts = items.map((item, index) => (index < items.length - 1 ? item + comma : item));
  return labelled(label, fill(parts, gap.slice(comma.length), TEXT_WIDTH));
}

/** A label and one wrapped bullet for each text. */
export function bulletRow(label: string, texts: readonly string[]): readonly string[] {
  const lines = texts.flatMap((text) => {
    const wrapped = fill(text.split(/\s+/), ' ', TEXT_WIDTH - 2);
    return wrapped.map((line, index) => `${index === 0 ? '-' : ' '} ${line}`);
  });
  return labelled(label, lines);
}

/**
 * A label and a command that a shell accepts as printed. `parts` are quoted already, and each stays
 * on one line if it fits. Otherwise a flag's value gets its own line, with less indentation if needed.
 */
export function commandRow(label: string, parts: readonly string[]): readonly string[] {
  const continuation = ' \\';
  const pieces = parts.map(visible).flatMap((part) => {
    const fits = part.length + continuation.length <= TEXT_WIDTH;
    return fits ? [part] : (/^(--[\w-]+) (.+)/.exec(part)?.slice(1) ?? [part]);
  });
  const lines: string[] = [];
  let line = label.padEnd(LABEL_WIDTH - 1);
  for (const [index, piece] of pieces.entries()) {
    const room = WIDTH - piece.length - (index < pieces.length - 1 ? continuation.length : 0);
    if (index === 0 || line.length < room) {
      line += ` ${piece}`;
    } else {
      lines.push(line + continuation);
      line = ''.padEnd(Math.min(LABEL_WIDTH, room)) + piece;
    }
  }
  return [...lines, line];
}

/** `1,234`. */
export function numberText(count: number): string {
  return String(count).replace(/\B(?=(\d{3})+$)/g, ',');
}

/** `1 crash`, `1,234 crashes`. */
export function countText(count: number, one: string, many = `${one}s`): string {
  return `${numberText(count)} ${count === 1 ? one : many}`;
}

function labelled(label: string, lines: readonly string[]): readonly string[] {
  return lines.map((line, index) => `${(index === 0 ? label : '').padEnd(LABEL_WIDTH)}${line}`);
}

/** Fills lines with parts, and splits a part only if it is longer than a line. */
function fill(parts: readonly string[], gap: string, width: number): readonly string[] {
  const lines: string[] = [];
  for (const part of parts.map(visible)) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + gap.length + part.length <= width) {
      lines[lines.length - 1] = last + gap + part;
    } else {
      for (let at = 0; at < part.length; at += width) lines.push(part.slice(at, at + width));
    }
  }
  return lines;
}

function visible(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}]/gu, '\uFFFD');
}
