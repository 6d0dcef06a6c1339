// Generates a seed's faults: a sequence of times per kind and machine, at the rates in the options.
// A fault's random draws depend only on its kind, machine and index, so changing other rates or
// removing machines does not affect it. sim/faults.ts injects the faults.

import type { JsonObject } from '../../core/lib/json.ts';
import { HOUR, SECOND } from '../lib/clock.ts';
import { type Draws, type Sequence, stream } from '../lib/prng.ts';
import type { Options } from './options.ts';
import { type Decision, type Fault, FIREWALLS, HOST_CHANGES, PEER_LISTS } from './plan.ts';

/** Draws the application's settings that a reload changes. */
type SettingChanges = (draw: Sequence, options: Options) => JsonObject;

/** Creates a fault, or a series of them, at `atUs` for a node or the cluster. */
type Make = (
  draw: Sequence,
  atUs: number,
  entity: number,
  options: Options,
  changes: SettingChanges,
) => Fault | readonly Fault[];

interface Kind {
  readonly name: string;
  readonly rate: keyof Options;
  /** One sequence per node, or one for the cluster (only if it has at least two nodes). */
  readonly each: 'node' | 'cluster';
  /** Selects the nodes that are exempt. */
  readonly spares?: (node: number, options: Options) => boolean;
  readonly make: Make;
}

/** A crash waits for fewer boundaries than this. A busy request crosses about a dozen. */
export const BOUNDARIES = 24;
const MAX_FAULTS = 100_000;

const KINDS: readonly Kind[] = [
  {
    name: 'crash',
    rate: 'crashesPerHour',
    each: 'node',
    make: (draw, atUs, node, options) => {
      const boundary = draw.below(BOUNDARIES);
      const unsynced = draw.chance(600_000);
      const downUs = lengthUs(draw, options);
      return { kind: 'crash', atUs, node, boundary, unsynced, downUs };
    },
  },
  {
    name: 'pause',
    rate: 'pausesPerHour',
    each: 'node',
    make: (draw, atUs, node, options) => {
      const suspend = draw.chance(300_000);
      return { kind: 'pause', atUs, node, suspend, forUs: lengthUs(draw, options) };
    },
  },
  { name: 'clock', rate: 'clockJumpsPerHour', each: 'node', make: makeClock },
  {
    name: 'disk',
    rate: 'diskFaultsPerHour',
    each: 'node',
    make: (draw, atUs, node, options) => {
      const fails = draw.chance(500_000);
      const slowdown = fails ? 1 : draw.pick([5, 50, 500]);
      return {
        kind: 'disk',
        atUs,
        node,
        fails,
        slowdown,
        hangs: false,
        forUs: lengthUs(draw, options),
      };
    },
  },
  {
    name: 'hang',
    rate: 'diskHangsPerHour',
    each: 'node',
    make: (draw, atUs, node, options) => {
      // Most hangs should outlast the deadline.
      const forUs = lengthUs(draw, options) + draw.below(60 * SECOND);
      const hang = { kind: 'disk', node, fails: false, slowdown: 1, hangs: true } as const;
      if (draw.chance(500_000)) return { ...hang, atUs, forUs };
      // A failing disk often responds for a moment, and then hangs again.
      const halfUs = Math.floor(forUs / 2);
      const startsUs = [atUs, atUs + halfUs + 1 + draw.below(SECOND)];
      const inTime = startsUs.filter((startUs) => startUs < options.safetySecs * SECOND);
      return inTime.map((startUs) => ({ ...hang, atUs: startUs, forUs: halfUs }));
    },
  },
  {
    name: 'restore',
    rate: 'restoresPerHour',
    each: 'node',
    make: (draw, atUs, node, options) => {
      const backupUs = draw.below(atUs + 1);
      return { kind: 'restore', atUs, node, backupUs, downUs: lengthUs(draw, options) };
    },
  },
  {
    name: 'empty',
    rate: 'emptiesPerHour',
    each: 'node',
    make: (draw, atUs, node, options) => {
      return { kind: 'empty', atUs, node, downUs: lengthUs(draw, options) };
    },
  },
  {
    name: 'damage',
    rate: 'damagesPerHour',
    each: 'node',
    spares: (_, { nodes }) => nodes < 2,
    make: (draw, atUs, node, options) => {
      const pick = draw.below(1000);
      const loses = pick < 200 ? 'validity' : 'any';
      return { kind: 'damage', atUs, node, loses, pick, downUs: lengthUs(draw, options) };
    },
  },
  {
    name: 'clone',
    rate: 'clonesPerHour',
    each: 'node',
    make: (draw, atUs, node, options) => {
      const source = (node + 1 + draw.below(Math.max(1, options.nodes - 1))) % options.nodes;
      return { kind: 'clone', atUs, node, source, downUs: lengthUs(draw, options) };
    },
  },
  {
    name: 'protocol',
    rate: 'otherProtocolsPerHour',
    each: 'node',
    spares: (_, { nodes }) => nodes < 2,
    make: (draw, atUs, node, options) => {
      const newer = draw.chance(500_000);
      return { kind: 'protocol', atUs, node, newer, forUs: lengthUs(draw, options) };
    },
  },
  {
    name: 'reload',
    rate: 'reloadsPerHour',
    each: 'node',
    make: (draw, atUs, node, options, changes) => {
      return {
        kind: 'reload',
        atUs,
        node,
        policy: changes(draw, options),
        peers: draw.pick(PEER_LISTS),
      };
    },
  },
  { name: 'partition', rate: 'partitionsPerHour', each: 'cluster', make: makePartition },
  { name: 'link', rate: 'linkFaultsPerHour', each: 'cluster', make: makeLink },
];

export function planFaults(
  draws: Draws,
  options: Options,
  changes: SettingChanges = () => ({}),
): readonly Fault[] {
  const endUs = options.safetySecs * SECOND;
  const faults = KINDS.flatMap((kind) => {
    const rate = options[kind.rate];
    if (rate === 0 || (kind.each === 'cluster' && options.nodes < 2)) return [];
    const entities = kind.each === 'node' ? options.nodes : 1;
    return Array.from({ length: entities }, (_, entity) => {
      if (kind.spares?.(entity, options)) return [];
      return drawTimes(draws, `fault.${kind.name}`, entity, HOUR / rate, endUs).flatMap(
        (atUs, count) => {
          const draw = draws.sequence(stream(`fault.${kind.name}.${count}`), entity);
          return kind.make(draw, atUs, entity, options, changes);
        },
      );
    }).flat();
  });
  if (options.journal === 0 || options.hostChanges === 0) return faults;
  return faults.flatMap((fault) => withHostChange(fault, draws)).filter(({ atUs }) => atUs < endUs);
}

/** False for a fault whose rate is 0. */
export function isEnabled({ kind }: Decision, options: Options): boolean {
  return KINDS.every(({ name, rate }) => name !== kind || options[rate] > 0);
}

/** Changes the host at some restarts. A node with another disk may crash in or after its download. */
function withHostChange(fault: Fault, draws: Draws): readonly Fault[] {
  if (fault.kind !== 'crash' && fault.kind !== 'restore' && fault.kind !== 'empty') return [fault];
  const { node, atUs, downUs } = fault;
  const draw = draws.sequence(stream(`fault.host.${atUs}`), node);
  if (draw.chance(400_000)) return [fault];
  if (fault.kind === 'crash')
    return [{ ...fault, host: draw.pick(['renamed', 'shared'] as const) }];
  const boundary = draw.below(BOUNDARIES);
  const crash = {
    kind: 'crash',
    node,
    boundary,
    unsynced: false,
    downUs: SECOND,
  } as const;
  const crashes = [
    { ...crash, atUs: atUs + downUs, when: 'merging' },
    { ...crash, atUs: atUs + downUs + draw.below(5 * SECOND) },
  ];
  const host = draw.pick([...HOST_CHANGES, 'standby'] as const);
  return [{ ...fault, host }, ...crashes.filter(() => draw.chance(400_000))];
}

/** Times before `endUs`, separated by exponentially distributed gaps with mean `meanUs`. */
export function drawTimes(
  draws: Draws,
  name: string,
  entity: number,
  meanUs: number,
  endUs: number,
): readonly number[] {
  const gaps = draws.sequence(stream(name), entity);
  const moments: number[] = [];
  let atUs = gaps.exponential(Math.floor(meanUs));
  while (atUs < endUs && moments.length < MAX_FAULTS) {
    moments.push(atUs);
    atUs += gaps.exponential(Math.floor(meanUs)) + 1;
  }
  return moments;
}

/** A fault lasts at least a tenth of a second. */
function lengthUs(draw: Sequence, { faultSecs }: Options): number {
  return SECOND / 10 + draw.exponential(faultSecs * SECOND);
}

function makeClock(draw: Sequence, atUs: number, node: number, options: Options): Fault {
  const forUs = lengthUs(draw, options);
  const still = { kind: 'clock', atUs, node, forUs, wallByUs: 0, monoByUs: 0 } as const;
  const even = { wallPpm: 0, monoPpm: 0 };
  switch (draw.below(4)) {
    case 0: {
      const max = draw.pick([SECOND, 60 * SECOND, HOUR, 24 * 40 * HOUR]);
      return { ...still, ...even, wallByUs: draw.between(-max, max) };
    }
    case 1:
      return { ...still, ...even, monoByUs: draw.between(1, 600 * SECOND) };
    case 2:
      // The wall clock stops.
      return { ...still, wallPpm: -SECOND, monoPpm: 0 };
    default: {
      const ppm = draw.pick([-500_000, -20_000, 20_000, 1_000_000]);
      return { ...still, wallPpm: ppm, monoPpm: draw.pick([0, ppm]) };
    }
  }
}

function makePartition(draw: Sequence, atUs: number, _: number, options: Options): Fault {
  const order = shuffled(draw, options.nodes);
  const split = draw.between(1, options.nodes - 1);
  // In a partial partition, some machines can still reach both sides.
  const rest = order.slice(split);
  const to = draw.chance(300_000) ? rest.slice(0, draw.between(1, rest.length)) : rest;
  const bothWays = draw.chance(700_000);
  const forUs = lengthUs(draw, options);
  return {
    kind: 'partition',
    atUs,
    forUs,
    from: sortedList(order.slice(0, split)),
    to: sortedList(to),
    bothWays,
    firewall: bothWays ? 'none' : draw.pick(FIREWALLS),
  };
}

function makeLink(draw: Sequence, atUs: number, _: number, options: Options): Fault {
  const from = draw.below(options.nodes);
  const to = (from + 1 + draw.below(options.nodes - 1)) % options.nodes;
  return {
    kind: 'link',
    atUs,
    forUs: lengthUs(draw, options),
    from,
    to,
    delayUs: draw.pick([options.delayUs, 300_000, 2_000_000]),
    lossPpm: draw.pick([0, 100_000, 900_000]),
    duplicatePpm: draw.pick([0, 300_000]),
    corruptPpm: draw.pick([0, 0, 100_000]),
  };
}

/** The numbers below `count`, in a random order. */
export function shuffled(draw: Sequence, count: number): number[] {
  const order = Array.from({ length: count }, (_, index) => index);
  for (let i = count - 1; i > 0; i--) {
    const j = draw.below(i + 1);
    [order[i], order[j]] = [order[j]!, order[i]!];
  }
  return order;
}

function sortedList(list: readonly number[]): readonly number[] {
  return [...list].sort((a, b) => a - b);
}
