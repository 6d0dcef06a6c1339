// The focus of a seed: its workload, and the option values that make one kind of fault or one rare
// state common. Options that a focus does not name get their usual swarm values.
// Seeds take turns, so any `TURNS.length` consecutive seeds include every focus.

import type { OptionName, Options } from '../plan/options.ts';
import { type WorkloadName, workloadError } from '../plan/workload.ts';

type Swarm = { readonly [name in OptionName]?: readonly number[] };

export interface Focus {
  readonly name: string;
  readonly swarm: Swarm;
  /** Options that it does not name keep their defaults, which inject no faults. */
  readonly isQuiet?: boolean;
}

const DAY_SECS = 86_400;
const CLUSTER: Swarm = { nodes: [3, 3, 4, 5] };
/** For a focus that is costly for other reasons. */
const LIGHT: Swarm = { safetySecs: [300], clients: [2, 4], gossipIntervalMs: [1000, 2000, 5000] };

const MIXED: Focus = { name: 'mixed faults', swarm: {} };

/** Clocks differ by more than the TTL, so GC has to wait for the slowest. */
const GC: Focus = {
  name: 'tombstone GC',
  swarm: {
    nodes: [2, 3, 3, 4],
    safetySecs: [600],
    clients: [2, 4],
    flowsPerHour: [60, 240],
    operatorsPerHour: [120],
    gossipIntervalMs: [2000, 5000],
    pageRecords: [1000, 3, 2],
    tombstoneTtlSecs: [10, 40],
    ownershipTtlSecs: [5, 10],
    sweepIntervalMs: [5000],
    sweepCautionMs: [21_000],
    skewMs: [0, 90_000, 90_000],
    clockToleranceSecs: [604_800],
    crashesPerHour: [6, 20, 20],
    absences: [1, 2, 3],
  },
};

/** Real TTLs. Gossip is slow, because it is all that happens between the bursts. */
const DAYS: Focus = {
  name: 'days of uptime',
  swarm: {
    nodes: [2, 3, 3],
    safetySecs: [4 * DAY_SECS, 10 * DAY_SECS],
    activeSecs: [600],
    clients: [2, 4],
    flowsPerHour: [60, 240],
    operatorsPerHour: [60],
    gossipIntervalMs: [900_000, 1_800_000],
    ownershipTtlSecs: [5400],
    tombstoneTtlSecs: [DAY_SECS, 7 * DAY_SECS],
    logSecs: [0],
    crashesPerHour: [0, 6],
    absences: [0, 1, 1],
  },
};

const RESTORES: Focus = {
  name: 'restores',
  swarm: { ...CLUSTER, ...LIGHT, restoresPerHour: [30, 60], pageRecords: [1000, 50, 3, 3] },
};

const EMPTY_DISKS: Focus = {
  name: 'empty disks',
  swarm: {
    ...CLUSTER,
    ...LIGHT,
    emptiesPerHour: [15, 40],
    rebuilds: [0, 1, 1],
    pageRecords: [50, 3],
  },
};

const CLONES: Focus = {
  name: 'cloned disks',
  swarm: { ...CLUSTER, ...LIGHT, clonesPerHour: [10, 20] },
};

const WRONG_CLOCKS: Focus = {
  name: 'wrong clocks',
  swarm: {
    ...CLUSTER,
    ...LIGHT,
    clockCheck: [1],
    clockJumpsPerHour: [60, 120],
    clockToleranceSecs: [604_800, 30],
  },
};

/** Nothing excuses an error here, so the checkers are at their strictest. */
const NO_FAULTS: Focus = {
  name: 'no faults',
  isQuiet: true,
  swarm: {
    nodes: [2, 3],
    safetySecs: [60],
    flowsPerHour: [720],
    sticky: [0],
    gossipIntervalMs: [5000],
    availableFromSecs: [10],
    realCrypto: [1],
  },
};

/** Long transfers that overlap, so that records arrive below the cursors of other transfers. */
const REORDERING: Focus = {
  name: 'reordering',
  swarm: {
    ...CLUSTER,
    ...LIGHT,
    flowsPerHour: [240],
    reorderPpm: [500_000, 900_000],
    duplicatePpm: [100_000, 300_000],
    delayUs: [20_000, 150_000],
    linkFaultsPerHour: [120],
    partitionsPerHour: [40],
    pageRecords: [1, 2, 3],
    fanOut: [0, 1],
  },
};

/**
 * Outages outlast the leases, so work is orphaned. Meanwhile the survivors keep renewing other
 * leases: the write slot, and the jobs lease, which servers poll at a multiple of the operators' rate.
 */
const TAKEOVERS: Focus = {
  name: 'lease takeovers',
  swarm: {
    ...CLUSTER,
    ...LIGHT,
    flowsPerHour: [240],
    gossipIntervalMs: [500, 1000],
    clients: [4, 6],
    operatorsPerHour: [600],
    logSecs: [0, 2, 2],
    ownershipTtlSecs: [3, 10, 15],
    serverFailPpm: [200_000, 400_000],
    crashesPerHour: [60, 120],
    pausesPerHour: [30, 120],
    driftPpm: [0, 20_000],
    faultSecs: [20, 40],
  },
};

/**
 * A backlog in tiny batches keeps the writer busy, so faults hit it in the middle of a Paxos round.
 * The write slot expires during most of them, and two nodes then append at once.
 */
const LOG_WRITERS: Focus = {
  name: 'duelling log writers',
  swarm: {
    ...CLUSTER,
    ...LIGHT,
    flowsPerHour: [60, 240],
    archive: [120, 260],
    logBatchEntries: [1, 2],
    pageRecords: [1000, 50],
    logSecs: [1, 2],
    older: [0],
    gossipIntervalMs: [1000],
    ownershipTtlSecs: [3, 5],
    delayUs: [20_000, 150_000],
    partitionsPerHour: [240, 480],
    linkFaultsPerHour: [60, 240],
    pausesPerHour: [30, 120],
    crashesPerHour: [30, 120],
    restoresPerHour: [0, 0, 12],
    faultSecs: [10],
  },
};

const TURNS: readonly (readonly [Focus, WorkloadName])[] = [
  [LOG_WRITERS, 'acme'],
  [GC, 'kv'],
  [MIXED, 'acme'],
  [RESTORES, 'acme'],
  [DAYS, 'acme'],
  [REORDERING, 'kv'],
  [CLONES, 'acme'],
  [LOG_WRITERS, 'acme'],
  [GC, 'acme'],
  [RESTORES, 'kv'],
  [MIXED, 'acme'],
  [TAKEOVERS, 'acme'],
  [GC, 'kv'],
  [EMPTY_DISKS, 'acme'],
  [LOG_WRITERS, 'acme'],
  [NO_FAULTS, 'acme'],
  [DAYS, 'acme'],
  [REORDERING, 'acme'],
  [WRONG_CLOCKS, 'acme'],
  [TAKEOVERS, 'kv'],
];

export function focusOf(seed: number, overrides: Partial<Options>): Focus {
  const [focus] = turnOf(seed, overrides);
  // Any given option may be a fault.
  if (focus === NO_FAULTS && Object.keys(overrides).length > 0) return MIXED;
  // A run with a given length or gossip interval gets its GC from short TTLs, not from days.
  const isPaced = (overrides.safetySecs ?? overrides.gossipIntervalMs) !== undefined;
  return focus === DAYS && isPaced ? GC : focus;
}

/** The workload that a seed picks, unless it cannot run with the given options. */
export function workloadFor(seed: number, overrides: Partial<Options>): WorkloadName {
  const [, workload] = turnOf(seed, overrides);
  return workloadError(workload, overrides) === undefined ? workload : 'acme';
}

function turnOf(seed: number, { focus }: Partial<Options>): (typeof TURNS)[number] {
  return focus === 0 ? [MIXED, 'acme'] : TURNS[seed % TURNS.length]!;
}
