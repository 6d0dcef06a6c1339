// The focus of a seed: its workload, and the option values that make one kind of fault or one rare
// state common. Options that a focus does not name get their usual swarm values.
// Seeds take turns, so any `TURNS.length` consecutive seeds include every focus.

import { LIMITS } from '../../core/lib/limits.ts';
import type { OptionName, Options } from '../plan/options.ts';
import type { WorkloadName } from '../plan/plan.ts';
import { workloadError } from './workload.ts';

export type Swarm = { readonly [name in OptionName]?: readonly number[] };

export interface Focus {
  readonly name: string;
  readonly swarm: Swarm;
  /** Options that it does not name keep their defaults, which inject no faults. */
  readonly isQuiet?: boolean;
}

const DAY_SECS = 86_400;
const RARELY = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1];
const CLUSTER: Swarm = { nodes: [2, 3, 3, 3, 4] };
/** For a focus that is costly for other reasons. */
const LIGHT: Swarm = { safetySecs: [45], clients: [2, 3], gossipIntervalMs: [2000, 5000, 5000] };
const PRUNING: Swarm = { retentionHours: [0, 36, 36, 36] };

/** With a single token, even a few clients have to queue. The other runs never do. */
const THROTTLING: Swarm = {
  throttleBurst: [1],
  throttleRefillMs: [1500],
  throttleSlowRefillMs: [3000],
  throttleQueue: [2, 3],
};

const MIXED: Focus = { name: 'mixed faults', swarm: {} };

/** Clocks differ by more than the TTL, so GC has to wait for the slowest. */
const GC: Focus = {
  name: 'tombstone GC',
  swarm: {
    nodes: [2, 3, 3],
    safetySecs: [160],
    clients: [2, 3],
    flowsPerHour: [180],
    operatorsPerHour: [180],
    gossipIntervalMs: [5000],
    pageRecords: [1000, 3, 2],
    tombstoneTtlSecs: [10, 20],
    ownershipTtlSecs: [5, 10],
    sweepIntervalMs: [5000],
    sweepCautionMs: [21_000],
    skewMs: [0, 30_000, 30_000],
    clockToleranceSecs: [604_800],
    crashesPerHour: [15, 40, 40],
    partitionsPerHour: [1, 1, 80, 180],
    absences: [1, 2],
  },
};

/** Real TTLs. Gossip is slow, because it is all that happens between the bursts. */
const DAYS: Focus = {
  name: 'days of uptime',
  swarm: {
    ...PRUNING,
    nodes: [2, 2, 3],
    safetySecs: [4 * DAY_SECS, 4 * DAY_SECS, 9 * DAY_SECS],
    // Nodes would check their CA every second.
    rekeySecs: [0],
    caChangesPerHour: [0],
    activeSecs: [180],
    clients: [2, 3],
    flowsPerHour: [180],
    resumesPerHour: [360],
    // A drifting clock would exceed a small tolerance within the first hour.
    clockToleranceSecs: [604_800],
    operatorsPerHour: [120],
    gossipIntervalMs: [3_600_000],
    ownershipTtlSecs: [10_800],
    tombstoneTtlSecs: [DAY_SECS, 7 * DAY_SECS],
    logSecs: [0],
    pruneStepMs: [21_600_000],
    pruneCheckMs: [3_600_000],
    crashesPerHour: [0, 15],
    partitionsPerHour: [1, 1, 80, 180],
    absences: [0, 1, 1],
    sweepIntervalMs: [3_600_000],
  },
};

/**
 * Single-node mode has its own code for restarts, sweeps and signer outages. Without gossip, a run
 * can also afford every feature and every edge case.
 */
const SINGLE_NODE: Focus = {
  name: 'single node',
  swarm: {
    ...DAYS.swarm,
    nodes: [1],
    clients: [3],
    edgeCases: [56],
    followUps: [1],
    rules: [1],
    operatorsPerHour: [240],
    manualPerHour: [480],
    importsPerHour: [720],
    ssoPerHour: [480],
    reloadsPerHour: [120],
    caaLookupMs: [500],
    serverFailPpm: [100_000],
    signerFailPpm: [200_000],
    crashesPerHour: [100],
    restoresPerHour: [40],
    emptiesPerHour: [15],
    journal: [1],
    hostChanges: [1],
    faultSecs: [1],
    lossPpm: [0],
  },
};

const RESTORES: Focus = {
  name: 'restores',
  swarm: {
    ...PRUNING,
    ...CLUSTER,
    ...LIGHT,
    restoresPerHour: [100, 180],
    manualPerHour: [900],
    secretsPerHour: [0, 240, 240],
    dnsTtlSecs: [0, 80],
    importsPerHour: [720],
    pageRecords: [1000, 50, 3, 3],
  },
};

/** Most key-value records can be deleted, so the manifest must tell a lost one from a purged one. */
const REPAIRS: Focus = {
  name: 'repairs',
  swarm: {
    ...GC.swarm,
    safetySecs: [120],
    flowsPerHour: [360],
    gossipIntervalMs: [2000],
    // A sweep has to notice the loss before a peer repairs it.
    sweepIntervalMs: [1000],
    sweepCautionMs: [5000],
    damagesPerHour: [120],
    restoresPerHour: [20, 60],
    emptiesPerHour: [1],
    rebuilds: [1],
    comebacks: [1],
    joins: [0],
    faultSecs: [2],
    sketchWidth: [4096, 1],
  },
};

const EMPTY_DISKS: Focus = {
  name: 'empty disks',
  swarm: {
    ...PRUNING,
    ...CLUSTER,
    ...LIGHT,
    emptiesPerHour: [60, 120],
    importsPerHour: [0, 720],
    rebuilds: [0, 1, 1],
    damagesPerHour: [0, 90, 90],
    sketchWidth: [4096, 1],
    // Some downloads are too slow for answers to wait for them, and no other peer is there yet.
    pageRecords: [3, 50],
    delayUs: [2000, 20_000, 150_000],
    archive: [0, 60, 60],
    joins: [0, 2, 2],
  },
};

/** Without the issuance log: a voter that runs twice can fork it, like any Paxos acceptor. */
const CLONES: Focus = {
  name: 'cloned disks',
  swarm: {
    ...LIGHT,
    nodes: [3, 3, 3, 3, 2, 4],
    clonesPerHour: [1, 1, 30],
    comebacks: [1],
    gossipIntervalMs: [2000],
    // A restart would end the wait of a copy that has yielded.
    crashesPerHour: [1, 1, 40],
    logSecs: [0],
    // A copy resumes without its operator only if all its peers can agree.
    joins: [0],
    removals: [0],
    destroy: [0],
    secretsPerHour: [0],
    rebuilds: RARELY,
    permanentFault: RARELY,
  },
};

const WRONG_CLOCKS: Focus = {
  name: 'wrong clocks',
  swarm: {
    ...PRUNING,
    ...CLUSTER,
    ...LIGHT,
    clockCheck: [1],
    clockJumpsPerHour: [120, 240],
    // The checker cannot follow clocks that drift, or that other faults hide.
    driftPpm: [0],
    lossPpm: [0],
    linkFaultsPerHour: [0],
    pausesPerHour: [0],
    joins: [0],
    gossipIntervalMs: [2000],
    clockToleranceSecs: [604_800, 30],
  },
};

/** Enough orders to exhaust the rate limits, while reloads change the rules for those in flight. */
const POLICY_CHANGES: Focus = {
  name: 'policy changes',
  swarm: {
    ...THROTTLING,
    ...LIGHT,
    nodes: [2, 3],
    clients: [4],
    flowsPerHour: [720],
    edgeCases: [6],
    rules: [1],
    grants: [1],
    manualPerHour: [900],
    reloadsPerHour: [360],
    racesPerHour: [360],
    caaLookupMs: [500],
  },
};

/** Nothing excuses an error here, so the checkers are at their strictest. */
const NO_FAULTS: Focus = {
  name: 'no faults',
  isQuiet: true,
  swarm: {
    nodes: [2, 3],
    safetySecs: [30],
    flowsPerHour: [480],
    sticky: [0],
    gossipIntervalMs: [5000],
    availableFromSecs: [10],
    invalidPerHour: [3600],
    everyMistake: [1],
    impatientPpm: [600_000],
    edgeCases: [16],
    followUps: [1],
    lookupsPerHour: [2400],
    manualPerHour: [900],
    realCrypto: [1],
    clients: [3],
  },
};

/** Little else happens, so that each race finds the cluster in the state that it expects. */
const RACES: Focus = {
  name: 'races',
  isQuiet: true,
  swarm: {
    racesPerHour: [450],
    safetySecs: [130],
    clients: [3],
    flowsPerHour: [30],
    resumesPerHour: [90],
    sticky: [0],
    caaLookupMs: [200],
    gossipIntervalMs: [2000],
    exchangeTimeoutMs: [3000],
    ownershipTtlSecs: [4],
    pageRecords: [20],
    logSecs: [2],
    rules: [0, 1],
    grants: [0, 1, 1],
    retentionHours: [36],
    // A rate of 0 would rule out the races that need it.
    partitionsPerHour: [1],
    clockJumpsPerHour: [1],
    reloadsPerHour: [1],
    caChangesPerHour: [1],
    secretsPerHour: [1],
  },
};

/** Timeouts are short, and faults are far enough apart for most windows to open. */
const AIMED: Focus = {
  name: 'aimed faults',
  isQuiet: true,
  swarm: {
    aimedPpm: [1_000_000],
    safetySecs: [100],
    manualPerHour: [600],
    clients: [3],
    flowsPerHour: [60],
    sticky: [0],
    caaLookupMs: [200, 2000],
    gossipIntervalMs: [2000],
    exchangeTimeoutMs: [3000],
    ownershipTtlSecs: [4],
    pageRecords: [20],
    sketchWidth: [4096, 1],
    rebuilds: [0, 1],
    journal: [0, 1],
    logSecs: [0, 2],
    retentionHours: [36],
    pruneStepMs: [10_000],
    faultSecs: [2],
    crashesPerHour: [40],
    pausesPerHour: [25],
    clockJumpsPerHour: [0, 10],
    diskFaultsPerHour: [10],
    diskHangsPerHour: [10],
    restoresPerHour: [10],
    emptiesPerHour: [5],
    damagesPerHour: [5],
    partitionsPerHour: [100],
    linkFaultsPerHour: [80],
  },
};

/** Long transfers that overlap, so that records arrive below the cursors of other transfers. */
const REORDERING: Focus = {
  name: 'reordering',
  swarm: {
    ...CLUSTER,
    ...LIGHT,
    reorderPpm: [500_000, 900_000],
    duplicatePpm: [100_000, 300_000],
    delayUs: [20_000, 150_000],
    linkFaultsPerHour: [360],
    partitionsPerHour: [120],
    ssoPerHour: [720],
    pageRecords: [1, 2, 3],
    fanOut: [0, 1],
  },
};

/** Forged data excuses the findings of many checkers, so other faults would be wasted here. */
const FUZZING: Focus = {
  name: 'fuzzed messages',
  isQuiet: true,
  swarm: {
    liars: [1],
    liesPpm: [400_000],
    safetySecs: [45],
    clients: [2],
    flowsPerHour: [240],
    operatorsPerHour: [480],
    sticky: [0],
    pageRecords: [50, 3],
  },
};

/**
 * Outages outlast the leases, so work is orphaned. Meanwhile the survivors keep renewing other
 * leases: the write slot, and the jobs lease, which servers poll at a multiple of the operators' rate.
 */
const TAKEOVERS: Focus = {
  name: 'lease takeovers',
  swarm: {
    ...PRUNING,
    ...CLUSTER,
    ...LIGHT,
    // A sweep finds the leases that a node had no room to watch.
    sweepIntervalMs: [5000],
    watchedLeases: [3, 3, LIMITS.watchedLeases],
    flowsPerHour: [480],
    gossipIntervalMs: [1000],
    clients: [3, 4],
    operatorsPerHour: [600],
    logSecs: [0, 2, 2],
    ownershipTtlSecs: [3, 6, 10],
    serverFailPpm: [200_000, 400_000],
    crashesPerHour: [120, 180],
    pausesPerHour: [60, 180],
    driftPpm: [0, 20_000],
    faultSecs: [12, 25],
    dnsTtlSecs: [0, 80],
    sticky: [0],
    nodes: [3, 3, 4],
  },
};

/** Key-value runs are cheap, and a third of their windows are those of leases. */
const AIMED_TAKEOVERS: Focus = {
  name: 'aimed takeovers',
  swarm: {
    ...TAKEOVERS.swarm,
    safetySecs: [90],
    clients: [2],
    aimedPpm: [1_000_000],
    crashesPerHour: [60],
    pausesPerHour: [120],
    faultSecs: [3],
  },
};

/**
 * Leases are long, and so are validations and signatures. Little else happens, so the clients of a
 * lost node reach its peers, which have to assist.
 */
const FAILOVERS: Focus = {
  name: 'failovers',
  isQuiet: true,
  swarm: {
    nodes: [2, 3, 3],
    safetySecs: [90],
    clients: [4],
    flowsPerHour: [240],
    sticky: [0, 1],
    aimedPpm: [600_000],
    impatientPpm: [0, 300_000],
    gossipIntervalMs: [2000, 5000],
    ownershipTtlSecs: [45, 45, 10],
    crashesPerHour: [10],
    pausesPerHour: [0, 10],
    partitionsPerHour: [80],
    serverFailPpm: [0, 200_000],
    signerFailPpm: [0, 0, 100_000],
    reloadsPerHour: [0, 80],
    durability: [0, 1],
    listenOnlyWhenReady: [1],
    dnsTtlSecs: [0, 0, 80],
    rules: [0, 1],
    logSecs: [0, 0, 2],
  },
};

/** Scripts change the settings of single nodes, which then assist, or serve devices and workloads. */
const DRIFT: Focus = {
  name: 'failovers with drifting settings',
  isQuiet: true,
  swarm: { ...FAILOVERS.swarm, reloadsPerHour: [1], rules: [1], manualPerHour: [600] },
};

/**
 * Slow links and a steady flow of entries keep the writer busy, so faults hit it in the middle of a
 * Paxos round. Its successor has more entries by then, and so proposes a different batch.
 */
const LOG_WRITERS: Focus = {
  name: 'duelling log writers',
  swarm: {
    ...CLUSTER,
    ...LIGHT,
    nodes: [3],
    manualPerHour: [1800],
    edgeCases: [6],
    flowsPerHour: [240],
    clockToleranceSecs: [604_800],
    lossPpm: [0, 20_000],
    joins: [0],
    removals: [0],
    destroy: [0],
    reloadsPerHour: [0],
    archive: [0, 0, 120],
    // With tiny batches, all writers would propose the same oldest entries.
    buggifyPpm: [0],
    pageRecords: [1000, 50],
    logSecs: [1],
    gossipIntervalMs: [1000],
    ownershipTtlSecs: [2],
    delayUs: [300_000],
    partitionsPerHour: [360],
    linkFaultsPerHour: [120],
    pausesPerHour: [60],
    crashesPerHour: [60, 120],
    restoresPerHour: [0, 0, 30],
    faultSecs: [5],
  },
};

/**
 * Syncs grow with the square of the cluster's size. Fast rounds and tiny deltas would multiply them
 * into many millions of events, so a large cluster gossips as it does in production.
 */
const LARGE_CLUSTER: Focus = {
  name: 'large cluster',
  swarm: {
    safetySecs: [120],
    gossipIntervalMs: [15_000],
    ownershipTtlSecs: [150],
    pageRecords: [500],
    pageBytes: [500_000],
    buggifyPpm: [0],
    crashesPerHour: [6, 15],
  },
};
const LARGE_FROM_NODES = 12;

const TURNS: readonly (readonly [Focus, WorkloadName])[] = [
  [RACES, 'acme'],
  [GC, 'kv'],
  [FAILOVERS, 'acme'],
  [RESTORES, 'acme'],
  [DAYS, 'acme'],
  [REORDERING, 'kv'],
  [CLONES, 'acme'],
  [LOG_WRITERS, 'acme'],
  [GC, 'acme'],
  [REPAIRS, 'kv'],
  [POLICY_CHANGES, 'acme'],
  [TAKEOVERS, 'acme'],
  [AIMED, 'acme'],
  [EMPTY_DISKS, 'acme'],
  [MIXED, 'acme'],
  [NO_FAULTS, 'acme'],
  [SINGLE_NODE, 'acme'],
  [FUZZING, 'acme'],
  [WRONG_CLOCKS, 'acme'],
  [AIMED_TAKEOVERS, 'kv'],
  [MIXED, 'acme'],
  [DRIFT, 'acme'],
];

export function focusOf(seed: number, overrides: Partial<Options>): Focus {
  if ((overrides.nodes ?? 0) >= LARGE_FROM_NODES && overrides.focus !== 0) return LARGE_CLUSTER;
  const [focus] = turnOf(seed, overrides);
  // Any given option may be a fault, and needs all the checkers.
  const hasOverrides = Object.keys(overrides).length > 0;
  if (focus === NO_FAULTS && hasOverrides) return MIXED;
  if (focus === FUZZING && hasOverrides) return REORDERING;
  // A run with a given length or gossip interval gets its GC from short TTLs, not from days.
  const isPaced = (overrides.safetySecs ?? overrides.gossipIntervalMs) !== undefined;
  if ((focus === DAYS || focus === SINGLE_NODE) && isPaced) return GC;
  return focus === SINGLE_NODE && (overrides.nodes ?? 1) > 1 ? DAYS : focus;
}

/** The workload that a seed picks, unless it cannot run with the given options. */
export function workloadFor(seed: number, overrides: Partial<Options>): WorkloadName {
  const [, workload] = turnOf(seed, overrides);
  return workloadError(workload, overrides) === undefined ? workload : 'acme';
}

function turnOf(seed: number, { focus }: Partial<Options>): (typeof TURNS)[number] {
  return focus === 0 ? [MIXED, 'acme'] : TURNS[seed % TURNS.length]!;
}
