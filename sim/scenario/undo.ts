// A kept bug's undo: the source edits that put the bug back, and the invariant that then breaks.
// A run drifts as the code changes, so a scenario may need a later seed to reach its bug.

/** Replaces the text `fixed` with `broken` in a source file of the core. */
export interface Edit {
  readonly file: string;
  readonly fixed: string;
  readonly broken: string;
}

export interface Undo {
  readonly violates: string;
  readonly edits: readonly Edit[];
}

/** A kept bug must reproduce within this many consecutive seeds. */
export const UNDO_SEEDS = 10;

/** Returns the edited sources by file, or an error message if an edit does not match exactly once. */
export function applyEdits(
  edits: readonly Edit[],
  readSource: (file: string) => string | undefined,
): ReadonlyMap<string, string> | string {
  const sources = new Map<string, string>();
  for (const { file, fixed, broken } of edits) {
    const source = sources.get(file) ?? readSource(file);
    if (source === undefined) return `${file} does not exist; update undo.edits`;
    const parts = source.split(fixed);
    if (fixed === '' || parts.length !== 2) {
      const count = parts.length === 1 ? 'no match' : 'several matches';
      return `${file} has ${count} for ${JSON.stringify(fixed)}; update undo.edits`;
    }
    sources.set(file, parts.join(broken));
  }
  return sources;
}

/** The edits that revert the output of `git diff --no-prefix`, one for each hunk. */
export function revertingEdits(diff: string): readonly Edit[] {
  return diff.split(/^diff --git /m).flatMap((section) => {
    const [header = '', ...hunks] = section.split(/^@@.*\n/m);
    const file = /^\+\+\+ (.+)/m.exec(header)?.[1] ?? '';
    return hunks.map((hunk) => ({ file, fixed: sideOf(hunk, '+'), broken: sideOf(hunk, '-') }));
  });
}

function sideOf(hunk: string, sign: '+' | '-'): string {
  const lines = hunk.split('\n').filter((line) => line[0] === sign || line[0] === ' ');
  return lines.map((line) => line.slice(1)).join('\n');
}
