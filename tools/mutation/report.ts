// Formats the score: a table by folder, and lists of mutants.

import { WIDTH } from '../../sim/report/layout.ts';
import type { Site } from './instrument.ts';

export interface Mutant extends Site {
  /** `passed` means that some run reached it, and none failed. */
  readonly fate: 'caught' | 'passed' | 'unreached';
}

const FOLDER_WIDTH = 32;
const COLUMNS = ['mutants', 'caught', 'passed', 'unreached', 'score'];

export function tableLines(mutants: readonly Mutant[]): readonly string[] {
  const folders = [...new Set(mutants.map(folderOf))].sort();
  const inFolder = (folder: string) => mutants.filter((mutant) => folderOf(mutant) === folder);
  return [
    tableLine('folder', COLUMNS),
    ...folders.map((folder) => tableLine(folder, counts(inFolder(folder)))),
    tableLine('total', counts(mutants)),
  ];
}

/** A titled list with a line for each site, or nothing if there are none. */
export function listLines(title: string, sites: readonly Site[]): readonly string[] {
  return sites.length === 0 ? [] : ['', `${title}:`, ...sites.map(siteLine)];
}

export function siteLine({ file, line, mutation, code }: Site): string {
  const place = `${file}:${line} ${mutation} `;
  const room = Math.max(WIDTH - place.length, 1);
  return place + (code.length <= room ? code : `${code.slice(0, room - 1)}…`);
}

export function percent(part: number, whole: number): string {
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
  return /^core(?:\/features)?(?:\/[^/]+(?=\/))?/.exec(file)![0];
}
