// A worker thread that runs seeds of the default swarm with some mutants enabled.

import { parentPort, workerData } from 'node:worker_threads';
import { causeOf } from '../../../sim/cli/hunt/work.ts';
import type { Bundle } from './bundle.ts';
import type { Outcome, Trial } from './trial.ts';

/** Enough for nodes to start and sync, which uses the core's shared constants and their caches. */
const CANARY_EVENTS = 500;

const pulse = workerData as Int32Array;
let loaded: { bundle: Bundle; atLoad: ReadonlySet<number>; canary: string } | undefined;

parentPort?.on('message', async ([url, trial]: [string, Trial]) => {
  loaded ??= await load(url);
  const { bundle, atLoad, canary } = loaded;
  const result = runTrial(bundle, trial);
  const isCapped = result.events >= trial.maxEvents;
  const failure = result.verdict === 'pass' ? undefined : causeOf(result);
  const outcome: Outcome = {
    failure: failure ?? (isCapped ? 'the run did not end' : undefined),
    events: result.events,
    reached: bundle.reachedSites(),
    atLoad,
  };
  parentPort?.postMessage({ outcome, isTainted: canaryHash(bundle) !== canary });
});

async function load(url: string): Promise<NonNullable<typeof loaded>> {
  const bundle: Bundle = await import(url);
  const atLoad = bundle.reachedSites();
  return { bundle, atLoad, canary: canaryHash(bundle) };
}

function runTrial(bundle: Bundle, { seed, mutants, maxEvents }: Trial): ReturnType<Bundle['run']> {
  bundle.enable([]);
  const plan = bundle.defaultPlan(seed, {}, 'any');
  bundle.enable(mutants);
  const traceSink = (): void => {
    bundle.nextEvent();
    Atomics.store(pulse, 0, 1);
  };
  return bundle.run(plan, { ...bundle.setupOf(plan), maxEvents, traceSink });
}

/** A mutant can leave a wrong value in a cache that outlives its run. This hash then changes. */
function canaryHash(bundle: Bundle): string {
  return runTrial(bundle, { seed: 2, mutants: [], maxEvents: CANARY_EVENTS }).traceHash;
}
