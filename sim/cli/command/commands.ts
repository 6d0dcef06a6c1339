// Chooses the command for a set of arguments. The first match runs, and can ignore some flags.

import { flagOf } from '../../plan/options.ts';
import { runExhaustive } from '../exhaustive.ts';
import { writePlayground } from '../html/play.ts';
import { runHunt } from '../hunt/hunt.ts';
import { runMutants } from '../mutants/mutants.ts';
import { shrinkMutants } from '../mutants/shrink.ts';
import { runRecording } from '../run/recording.ts';
import { shrinkSeed } from '../run/shrink.ts';
import { runOne } from '../run/single-run.ts';
import { keep } from '../scenarios/keep.ts';
import { replay } from '../scenarios/replay.ts';
import { replayUndone } from '../scenarios/undo.ts';
import { runSwarm } from '../swarm/swarm.ts';
import type { Arguments } from './arguments.ts';
import type { Command } from './session.ts';

/** A command, and the flags that it reads. `options` stands for `--workload` and all overrides. */
type Mode = readonly [command: Command, reads: string];

const ONE_RUN = 'check trace verbose html max-events';

export function commandFor(given: Arguments): Command {
  return modeOf(given)[0];
}

/** Whether the command shrinks a run, and so has a result to save if it is interrupted. */
export function isInterruptible(given: Arguments): boolean {
  const command = commandFor(given);
  return command === replay ? given.flags.has('shrink') : [shrinkSeed, keep].includes(command);
}

/** Whether the command collects results from threads, and so can report them at any time. */
export function isSweep(given: Arguments): boolean {
  return [runSwarm, runHunt, runMutants, shrinkMutants, runExhaustive].includes(commandFor(given));
}

/** The flags that have no effect on the chosen command. */
export function ignoredFlags(given: Arguments): readonly string[] {
  const [command, reads] = modeOf(given);
  // These two check their flags themselves.
  if (command === runHunt || command === writePlayground) return [];
  const used = new Set(reads.split(' '));
  const flags = [...Object.keys(given.values), ...given.flags].map((name) => `--${name}`);
  const options = used.has('options') ? [] : Object.keys(given.overrides).map(flagOf);
  if (used.has('options')) used.add('workload');
  return [...flags.filter((flag) => !used.has(flag.slice(2))), ...options];
}

function modeOf({ flags, values }: Arguments): Mode {
  const isShrinking = flags.has('shrink');
  if (flags.has('hunt') || values.minutes !== undefined) return [runHunt, ''];
  if (values.play !== undefined) return [writePlayground, ''];
  if (flags.has('exhaustive')) return [runExhaustive, 'exhaustive only jobs'];
  if (flags.has('mutants') && isShrinking) return [shrinkMutants, 'mutants shrink only jobs'];
  if (flags.has('mutants')) return [runMutants, 'mutants seeds-per only jobs'];
  if (values.capsule !== undefined) return [runRecording, 'capsule trace'];
  if (values.keep !== undefined) return [keep, 'keep shrink seed seeds from options'];
  if (flags.has('undo')) return [replayUndone, `replay undo ${ONE_RUN}`];
  if (values.seeds !== undefined) return [runSwarm, 'seeds from jobs check verbose options'];
  if (values.replay !== undefined)
    return [replay, `replay ${isShrinking ? 'shrink out verbose' : ONE_RUN}`];
  if (isShrinking) return [shrinkSeed, 'seed shrink out options'];
  if (flags.has('plan')) return [runOne, 'seed plan options'];
  return [runOne, `seed options ${ONE_RUN}`];
}
