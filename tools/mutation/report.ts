// Formats the score: a table by folder, and lists of mutants.

import { countText, numberText, row, WIDTH } from '../../sim/report/layout.ts';
import type { Site } from './instrument.ts';
import type { Options } from './options.ts';
import type { Catches } from './search.ts';

interface Mutant extends Site {
  /** `passed` means that some run reached it, and none failed. */
  readonly fate: 'caught' | 'passed' | 'unreached';
}

const FOLDER_WIDTH = 34;
const COLUMNS = ['mutants', 'caught', 'passed', 'unreached', 'score'];

type IsReached = (site: number) => boolean;

export function reachLines(
  sites: readonly Site[],
  eligible: readonly number[],
  isReached: IsReached,
  { listsUnreached }: Options,
): readonly string[] {
  const unreached = eligible.filter((site) => !isReached(site)).map((site) => sites[site]!);
  const share = percent(unreached.length, eligible.length);
  const total = numberText(eligible.length);
  return [
    ...row('Sites', `${total}; ${unreached.length} never reached (${share})`),
    ...(listsUnreached ? [...unreached.map(siteLine), ''] : []),
  ];
}

export function sampleLines(chosen: readonly number[], { seed }: Options): readonly string[] {
  if (chosen.length === 0) return [];
  return row('Sample', `${countText(chosen.length, 'mutant')}, picked by --seed ${seed}`);
}

export function scoreLines(
  sites: readonly Site[],
  chosen: readonly number[],
  catches: Catches,
  isReached: IsReached,
  { isVerbose }: Options,
): readonly string[] {
  const mutants = chosen.map((site): Mutant => {
    const fate = catches.has(site) ? 'caught' : isReached(site) ? 'passed' : 'unreached';
    return { ...sites[site]!, fate };
  });
  const withFate = (fate: Mutant['fate']) => mutants.filter((mutant) => mutant.fate === fate);
  const caught = chosen
    .filter((site) => isVerbose && catches.has(site))
    .flatMap((site) => [siteLine(sites[site]!), ...row('', catches.get(site)!)]);
  return [
    ...titled('Caught', caught),
    ...titled('Reached, but passed', withFate('passed').map(siteLine)),
    ...titled('Never reached', withFate('unreached').map(siteLine)),
    '',
    ...tableLines(mutants),
  ];
}

function tableLines(mutants: readonly Mutant[]): readonly string[] {
  const folders = [...new Set(mutants.map(folderOf))].sort();
  const inFolder = (folder: string) => mutants.filter((mutant) => folderOf(mutant) === folder);
  return [
    tableLine('folder', COLUMNS),
    ...folders.map((folder) => tableLine(folder, counts(inFolder(folder)))),
    tableLine('total', counts(mutants)),
  ];
}

function titled(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : ['', `${title}:`, ...lines];
}

function siteLine({ file, line, mutation, code }: Site): string {
  const place = `${file}:${line} ${mutation} `;
  const room = Math.max(WIDTH - place.length, 1);
  return place + (code.length <= room ? code : `${code.slice(0, room - 1)}…`);
}

function percent(part: number, whole: number): string {
  return `${Math.round((100 * part) / whole)}%`;
}

function counts(mutants: readonly Mutant[]): readonly (number | string)[] {
  const count = (fate: Mutant['fate']) => mutants.filter((mutant) => mutant.fate === fate).length;
  const score = percent(count('caught'), mutants.length);
  return [mutants.length, count('caught'), count('passed'), count('unreached'), score];
}

function tableLine(folder: string, cells: readonly (number | string)[]): string {
  const padded = cells.map((cell, index) => String(cell).padStart(COLUMNS[index]!.length));
  return folder.padEnd(FOLDER_WIDTH) + padded.join('  ');
}

/** Each feature counts as a folder. */
function folderOf({ file }: Site): string {
  return /^\w+(?:\/features)?(?:\/[^/]+(?=\/))?/.exec(file)![0];
}
