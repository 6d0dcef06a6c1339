// Runs a plan with everything attached that a report needs, prints `--trace` and saves `--html`.

import type { Result } from '../../check/verdict.ts';
import { TRACERS } from '../../features.ts';
import type { Plan } from '../../plan/plan.ts';
import { RecentEvents } from '../../report/failure-report.ts';
import { Story } from '../../report/story.ts';
import type { Setup } from '../../run.ts';
import { type Diagnosis, diagnose } from '../../trace/diagnosis.ts';
import { DiagramBuilder } from '../../trace/diagram.ts';
import { failuresOf, quotedEvent } from '../../trace/failure.ts';
import { formatLine } from '../../trace/line.ts';
import type { TraceSink } from '../../trace/recorder.ts';
import { Requests } from '../../trace/requests.ts';
import type { Session } from '../command/session.ts';
import { writePage } from '../html/page.ts';
import { progressSink } from './progress.ts';
import { tracePrinter } from './trace-printer.ts';

/** Runs a plan. `notes` are lines to print just before the trace hash. */
export type Execute = (setup: Setup) => {
  readonly result: Result;
  readonly notes?: readonly string[];
};

export interface Watched extends Required<ReturnType<Execute>> {
  readonly story: Story;
  readonly failures: readonly Diagnosis[];
  /** The trace line of each failure, by its event number. */
  readonly traceLines: ReadonlyMap<number, string | undefined>;
  readonly hostMs: number;
}

export function watch(session: Session, plan: Plan, setup: Setup, execute: Execute): Watched {
  const { values, flags } = session.arguments;
  const story = new Story(plan);
  const recent = new RecentEvents();
  const diagram = values.html === undefined ? undefined : new DiagramBuilder(plan, TRACERS);
  const requests = new Requests(TRACERS);
  const sinks = [
    story.sink,
    recent.sink,
    requests.sink,
    progressSink(session, plan, `Seed ${plan.seed}`),
    ...(diagram === undefined ? [] : [diagram.sink]),
  ];
  if (flags.has('trace')) sinks.push(tracePrinter(session));
  const startMs = performance.now();
  const { result, notes = [] } = execute({ ...setup, traceSink: together(sinks) });
  const hostMs = performance.now() - startMs;
  const failures = failuresOf(result).map((failure) => diagnose(failure, requests));
  const events = failures.map(quotedEvent);
  const traceLines = new Map(events.map((event) => [event, recent.line(event)]));
  // Neither a diagram nor the recent events hold all of a long run, so a report may need a second.
  const isDrawn = diagram === undefined || diagram.covers(events[0] ?? 1);
  const focused = isDrawn ? undefined : new DiagramBuilder(plan, TRACERS, events[0]);
  if (focused !== undefined || [...traceLines.values()].includes(undefined)) {
    const collect: TraceSink = (seen, index, hash, world) => {
      if (traceLines.has(index + 1)) traceLines.set(index + 1, formatLine(seen, index, TRACERS));
      focused?.sink(seen, index, hash, world);
    };
    const traceSink = together([
      collect,
      progressSink(session, plan, 'Second run, for the report'),
    ]);
    execute({ ...setup, traceSink, ...(isDrawn && { maxEvents: Math.max(...events) }) });
  }
  if (diagram !== undefined) {
    const summary = { facts: story.facts(), divergence: story.divergence.series };
    writePage(values.html!, (focused ?? diagram).finish(result, failures, summary));
  }
  return { result, notes, story, failures, traceLines, hostMs };
}

function together(sinks: readonly TraceSink[]): TraceSink {
  return (seen, index, hash, world) => {
    for (const sink of sinks) sink(seen, index, hash, world);
  };
}
