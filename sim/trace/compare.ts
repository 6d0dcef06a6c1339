// Checks that a run depends on its plan alone: runs it twice, compares the trace hashes after
// every event, and names the first event that differs.

import { RunningHash } from '../lib/hash.ts';
import { formatLine } from './line.ts';
import type { TraceSink } from './recorder.ts';
import type { Tracer } from './tracer.ts';

/** Runs one plan from start to end, and shows every observation to the sink. */
export type Rerun = (sink: TraceSink) => void;

export interface CheckResult {
  readonly events: number;
  readonly hash: string;
  /** What differed, as lines to print; undefined if nothing did. */
  readonly divergence?: readonly string[];
}

interface Trace {
  /** 32 bits of the running hash after each event. */
  readonly links: readonly number[];
  readonly hash: string;
  /** The first event that was picked. Formatting every event would be too slow. */
  readonly picked: { readonly index: number; readonly line: string } | undefined;
}

const OVER = '(the run was over)';
const UNKNOWN = '(unknown: a third run differed from both)';

/** If the two runs differ, a third one recovers the text of the first run's event. */
export function checkDeterminism(rerun: Rerun, tracers: readonly Tracer[]): CheckResult {
  const first = trace(rerun, () => false, tracers);
  const second = trace(rerun, (index, link) => first.links[index] !== link, tracers);
  const events = first.links.length;
  const hash = first.hash;
  if (second.hash === hash && second.links.length === events) return { events, hash };
  const index = second.picked?.index ?? second.links.length;
  const third = trace(rerun, (at) => at === index, tracers);
  const repeated = third.links[index] === first.links[index] ? third.picked?.line : UNKNOWN;
  const divergence = [
    `two runs of one plan differ from event ${index + 1} on`,
    `  first run:  ${index < events ? repeated : OVER}`,
    `  second run: ${second.picked?.line ?? OVER}`,
    `  ${events} events, trace ${hash}; then ${second.links.length} events, trace ${second.hash}`,
  ];
  return { events, hash, divergence };
}

function trace(
  rerun: Rerun,
  isPicked: (index: number, link: number) => boolean,
  tracers: readonly Tracer[],
): Trace {
  const links: number[] = [];
  let running = new RunningHash();
  let picked: Trace['picked'];
  rerun((seen, index, hash) => {
    running = hash;
    links.push(hash.word);
    if (picked === undefined && isPicked(index, hash.word)) {
      picked = { index, line: formatLine(seen, index, tracers) };
    }
  });
  return { links, hash: running.hex(), picked };
}
