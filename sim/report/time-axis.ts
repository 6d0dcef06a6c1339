// Maps the time of a run to the columns of its timeline. Each phase has its own scale, so that
// seconds of recovery stay visible after days of faults.

import { SECOND } from '../lib/clock.ts';
import { durationText } from '../plan/text.ts';

/** A phase that follows the faults. */
export interface LaterPhase {
  readonly name: string;
  readonly fromUs: number;
}

/** The columns of one phase, under a heading of the same width. */
interface Section {
  readonly heading: string;
  readonly fromUs: number;
  readonly forUs: number;
  readonly firstCell: number;
}

export class TimeAxis {
  readonly cells: number = 0;
  readonly #sections: Section[] = [];

  /** `width` includes the bar that closes each phase. */
  constructor(phases: readonly LaterPhase[], endUs: number, width: number) {
    const starts = [0, ...phases.map(({ fromUs }) => fromUs)];
    const lengths = starts.map((fromUs, at) => (starts[at + 1] ?? endUs) - fromUs);
    const later = phases.map(({ name }, at) => `${name} ${roughDuration(lengths[at + 1]!)}`);
    const first = ruler(lengths[0]!, width - later.join('').length - starts.length);
    for (const [at, heading] of [first, ...later].entries()) {
      const firstCell = this.cells;
      this.#sections.push({ heading, fromUs: starts[at]!, forUs: lengths[at]!, firstCell });
      this.cells += heading.length;
    }
  }

  get heading(): string {
    return this.#sections.map(({ heading }) => `${heading}|`).join('');
  }

  cellOf(atUs: number): number {
    const section = this.#sections.findLast(({ fromUs }) => fromUs <= atUs)!;
    const { length } = section.heading;
    const cell = Math.floor(((atUs - section.fromUs) * length) / Math.max(1, section.forUs));
    return section.firstCell + Math.min(length - 1, cell);
  }

  /** Joins one character for each cell into a line. */
  line(cells: readonly string[]): string {
    const parts = this.#sections.map(({ firstCell, heading }) => {
      return `${cells.slice(firstCell, firstCell + heading.length).join('')}|`;
    });
    return parts.join('');
  }
}

/** A duration cut to its two largest units, such as `4d12h`. */
export function roughDuration(us: number): string {
  const roundedUs = us < 10 * SECOND ? us : us - (us % SECOND);
  const [first = '', second = ''] = durationText(roundedUs).match(/\d+[a-z]+/g) ?? [];
  if (/^\d+s$/.test(first)) return `${Math.floor(roundedUs / (SECOND / 10)) / 10}s`;
  return /[mu]s$/.test(first) ? first : first + second;
}

function ruler(forUs: number, width: number): string {
  const start = `${'|0s'.padEnd(Math.floor(width / 2))}|${roughDuration(Math.floor(forUs / 2))}`;
  return start + roughDuration(forUs).padStart(width - start.length);
}
