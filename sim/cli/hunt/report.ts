// The text that `--hunt` prints. Lines fit 80 columns, unless a single word or path does not.

import { shellWord, wrap } from '../../../io/printable.ts';
import { WIDTH } from '../../../server/cli/layout.ts';
import { MARKS } from '../../check/marks.ts';
import type { Seeds, Tally } from '../../hunt/tally.ts';
import { countText } from '../../report/layout.ts';
import { flagsText } from '../command/arguments.ts';
import { interruptedVerdict } from '../command/interruption.ts';
import type { Session } from '../command/session.ts';
import type { Saved } from './scenarios.ts';
import type { HuntSettings } from './settings.ts';

export interface Progress {
  readonly tally: Tally;
  readonly saved: ReadonlyMap<string, Saved>;
  readonly elapsedMs: number;
  readonly isInterrupted: boolean;
}

const RAREST_SHOWN = 10;

export function openingLines(session: Session, settings: HuntSettings): readonly string[] {
  const { from, minutes, maxRuns, jobs, maxEvents } = settings;
  const limits = [
    ...(Number.isFinite(minutes) ? [countText(minutes, 'minute')] : []),
    ...(Number.isFinite(maxRuns) ? [countText(maxRuns, 'run')] : []),
  ];
  const flags = flagsText(session.arguments);
  return [
    ...indented(`Hunting from seed ${from} for ${limits.join(' or ')}, ${countText(jobs, 'job')}.`),
    ...indented(`Runs are capped at ${maxEvents} events${flags && ` and use${flags}`}.`),
  ];
}

export function progressLine({ tally, elapsedMs }: Progress): string {
  const probes = countText(tally.reached().length, 'probe');
  return `${clockText(elapsedMs)}  ${countText(tally.runs, 'run')}, ${tally.failed} failed, ${probes}`;
}

export function failureLines(seed: number, cause: string): readonly string[] {
  return indented(`seed ${seed} failed: ${cause}`);
}

export function summaryLines(session: Session, progress: Progress): readonly string[] {
  const { tally, saved, elapsedMs, isInterrupted } = progress;
  const outcomes = [...tally.outcomes].sort(([, a], [, b]) => b.count - a.count);
  const capped = tally.outcomes.get('capped');
  // The probes can fill several screens, so the results follow them.
  const sections = [
    rarestLines(tally),
    neverReachedLines(tally),
    [
      `${isInterrupted ? 'Interrupted: ' : ''}${countText(tally.runs, 'run')} in ${clockText(elapsedMs)}`,
      ...outcomes.map(([name, { count }]) => `  ${name.padEnd(18)}${String(count).padStart(8)}`),
    ],
    capped === undefined ? [] : cappedLines(capped),
    ...[...tally.failures].map(([cause, seeds]) => {
      return causeLines(session, cause, seeds, saved.get(cause));
    }),
    [verdictLine(progress)],
  ];
  return sections.flatMap((lines) => (lines.length === 0 ? [] : ['', ...lines]));
}

function cappedLines(seeds: Seeds): readonly string[] {
  return [
    'Capped runs had no violation so far, but skipped the final checks:',
    ...indented(`seeds ${seedsText(seeds)}`, 2),
  ];
}

function causeLines(
  session: Session,
  cause: string,
  seeds: Seeds,
  saved: Saved | undefined,
): readonly string[] {
  const check = session.arguments.flags.has('check') ? ' --check' : '';
  const replay = `${session.called} --seed ${seeds.first[0]}${flagsText(session.arguments)}${check}`;
  const lines = [...indented(`FAILED ${cause}`), ...commandLines(replay)];
  if (saved instanceof Error) lines.push(...indented(`no scenario: ${saved.message}`, 2));
  else if (saved !== undefined) {
    lines.push(...commandLines(`${session.called} --replay`, shellWord(saved.file)));
    lines.push(...indented(saved.summary, 2));
  }
  if (seeds.count > 1) lines.push(...indented(`${seeds.count} seeds: ${seedsText(seeds)}`, 2));
  return lines;
}

function rarestLines(tally: Tally): readonly string[] {
  const rarest = tally.reached().slice(0, RAREST_SHOWN);
  if (rarest.length === 0) return [];
  const width = Math.max('seed'.length, ...rarest.map(({ seed }) => String(seed).length));
  const row = (runs: string, seed: string, name: string): readonly string[] => {
    const left = `${runs.padStart(6)}  ${seed.padStart(width)}  `;
    return wrap(name, WIDTH - left.length).map((line, index) => {
      return (index === 0 ? left : '').padEnd(left.length) + line;
    });
  };
  return [
    `Rarest of the ${tally.reached().length} probes reached:`,
    ...row('runs', 'seed', 'probe'),
    ...rarest.flatMap(({ runs, seed, name }) => row(String(runs), String(seed), name)),
  ];
}

function neverReachedLines(tally: Tally): readonly string[] {
  const missed = tally.neverReached(Object.keys(MARKS));
  if (missed.length === 0) return ['Every probe was reached.'];
  if (tally.runs === 0) return [];
  return [
    `${countText(missed.length, 'probe')} never reached:`,
    ...missed.flatMap((name) => indented(name, 2)),
  ];
}

function verdictLine({ tally, isInterrupted }: Progress): string {
  if (tally.failed > 0) return `verdict: ${tally.failed} failed`;
  if (isInterrupted) return interruptedVerdict(0);
  return tally.outcomes.has('pass')
    ? 'verdict pass'
    : 'verdict: every run was capped; raise --max-events';
}

/** Wraps text with a hanging indent. */
export function indented(text: string, indent: number = 0): readonly string[] {
  return wrap(text, WIDTH - indent - 2).map((line, index) => {
    return ' '.repeat(index === 0 ? indent : indent + 2) + line;
  });
}

/** Wraps a shell command between its flags, with line continuations. `last` is never split. */
function commandLines(command: string, last?: string): readonly string[] {
  const [first, ...parts] = [...command.split(/ (?=--\w)/), ...(last === undefined ? [] : [last])];
  const lines = [`  ${first}`];
  for (const part of parts) {
    const line = lines.pop()!;
    if (`${line} ${part} \\`.length <= WIDTH) lines.push(`${line} ${part}`);
    else lines.push(`${line} \\`, `    ${part}`);
  }
  return lines;
}

function seedsText({ count, first }: Seeds): string {
  return first.join(', ') + (count > first.length ? ` and ${count - first.length} more` : '');
}

function clockText(ms: number): string {
  const secs = Math.round(ms / 1000);
  return `${Math.floor(secs / 60)}m${String(secs % 60).padStart(2, '0')}s`;
}
