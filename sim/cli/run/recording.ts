// `--capsule FILE`: replays a server's recording (`[debug] record_dir`) with the production
// primitives, and checks that every step produces the same effects. Exits with 0 if all steps
// match, 2 if the core threw in both the recording and the replay, and 5 if they differ.

import { readFileSync } from 'node:fs';
import { errorMessage } from '../../../core/lib/errors.ts';
import {
  digestEffects,
  type RecordingLine,
  readRecordingLine,
} from '../../../io/driver/recording.ts';
import { createPrimitives } from '../../../io/pki/crypto/primitives.ts';
import { readCertificate } from '../../../io/pki/x509/certificate.ts';
import { readCsr } from '../../../io/pki/x509/csr.ts';
import { readPublicKey } from '../../../io/pki/x509/public-key.ts';
import { readAttestation } from '../../../server/features/acme/validate/device-attest-01.ts';
import { type RecordedStep, replayRecording } from '../../akamu/recording.ts';
import { USAGE_CODE } from '../../check/verdict.ts';
import { TRACERS } from '../../features.ts';
import { RunningHash } from '../../lib/hash.ts';
import { foldObservation } from '../../trace/hash.ts';
import type { Observation } from '../../world/observation.ts';
import type { Command } from '../command/session.ts';
import { NOT_DETERMINISTIC } from './single-run.ts';
import { tracePrinter } from './trace-printer.ts';

type Line = RecordingLine<Parameters<typeof replayRecording>[0], RecordedStep['input']>;

const CRASH_CODE = 2;

export const runRecording: Command = (session) => {
  const { values, flags } = session.arguments;
  const file = values.capsule!;
  const read = readRecording(file);
  if (typeof read === 'string') {
    session.print(`${file}: ${read}`);
    return USAGE_CODE;
  }
  const { making, steps, notes } = read;
  session.print(`capsule=${file} node=${making.node} origin=${making.replica.origin}`);
  const trace = flags.has('trace') ? tracePrinter(session) : undefined;
  const hash = new RunningHash();
  const primitives = createPrimitives({
    readCsr,
    readCertificate,
    readAttestation,
    checkSpki: readPublicKey,
  });
  let index = 0;
  const replayed = replayRecording(making, steps, primitives, digestEffects, (step, effects) => {
    const seen = observe(step, effects);
    foldObservation(hash, seen, TRACERS);
    trace?.(seen, index);
    index++;
  });
  for (const note of notes) session.print(note);
  const { divergence } = replayed;
  session.print(`counts steps=${replayed.steps} of ${steps.length} effects=${replayed.effects}`);
  session.print(`trace hash ${hash.hex()}`);
  if (divergence !== undefined) {
    session.print(`step ${divergence.step} is not as recorded`);
    for (const line of divergence.explanation) session.print(`  ${line}`);
    session.print('verdict different');
    return NOT_DETERMINISTIC;
  }
  const death = steps.at(-1)?.end;
  session.print(death?.kind === 'threw' ? `verdict same crash: ${death.reason}` : 'verdict same');
  return death?.kind === 'threw' ? CRASH_CODE : 0;
};

interface Recording {
  readonly making: Extract<Line, { line: 'node' }>['making'];
  readonly steps: readonly RecordedStep[];
  readonly notes: readonly string[];
}

function readRecording(file: string): Recording | string {
  try {
    const texts = readFileSync(file, 'utf8').split('\n');
    // Text after the last newline was still being written when the process died.
    const cut = texts.pop();
    const lines = texts.map((text, index) => readLine(text, index + 1));
    const first = lines[0];
    if (first?.line !== 'node') return 'this is not a capsule: it does not begin with a node';
    const notes: string[] = [];
    if (lines.some(({ line }) => line === 'full')) {
      notes.push('the recording reached its size limit before the node stopped');
    }
    if (cut !== '') notes.push('the last line is cut off');
    return { making: first.making, steps: stepsOf(lines.slice(1)), notes };
  } catch (error) {
    return errorMessage(error);
  }
}

function readLine(text: string, number: number): Line {
  try {
    return readRecordingLine(text);
  } catch (error) {
    throw new Error(`line ${number}: ${errorMessage(error)}`);
  }
}

function stepsOf(lines: readonly Line[]): readonly RecordedStep[] {
  return lines.flatMap((line, index): RecordedStep[] => {
    if (line.line !== 'input') return [];
    const { now, input } = line;
    const end = lines[index + 1];
    if (end?.line === 'done') {
      const { keyed, effects, digest } = end;
      return [{ now, input, keyed, end: { kind: 'done', effects, digest } }];
    }
    if (end?.line === 'threw') {
      return [{ now, input, keyed: end.keyed, end: { kind: 'threw', reason: end.reason } }];
    }
    // An unfinished step has no recorded effects or keyed results, so it cannot be replayed.
    return [];
  });
}

function observe(
  { now, input }: RecordedStep,
  effects: Extract<Observation, { kind: 'step' }>['effects'],
): Observation {
  return { kind: 'step', atUs: Math.round(now.monoMs * 1000), node: 0, now, input, effects };
}
