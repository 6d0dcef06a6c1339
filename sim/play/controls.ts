// The playground's controls: which are available now, and the decisions that each one makes. The
// page renders a button for a control and passes its name back to `use`.

import { EPOCH_MS, HOUR, MS, SECOND } from '../lib/clock.ts';
import type { Machine } from '../world/machine.ts';
import type { Playground } from './playground.ts';

/** Longer than any playground runs, so the fault lasts until it is ended. */
const OPEN_ENDED_US: number = 24 * HOUR;
/** The most certificates that an operator's `pick` can address (features/acme/commands.ts). */
const MAX_PICK = 500;
export const BACKUP_AGE_SECS = 20;
/** How long a node is down while its disk is replaced. */
const DISK_SWAP_US: number = 2 * SECOND;

interface Control {
  isEnabled(play: Playground, machine: Machine): boolean;
  use(play: Playground, machine: Machine, argument: string): void;
}

const CONTROLS = {
  order: {
    isEnabled: (_, { isUp }) => isUp,
    use: (play, { index }) => {
      const { options, decisions } = play.plan;
      const client = index % options.clients;
      const value = `app${countOrders(decisions) + 1}.example`;
      play.act({ kind: 'client', client, operation: 'connect', with: { node: index } });
      const identifiers = [{ type: 'dns', value }];
      play.act({ kind: 'client', client, operation: 'certificate', with: { identifiers } });
    },
  },
  revoke: {
    isEnabled: (_, { isUp }) => isUp,
    use: (play, machine, serial) => {
      const valid = machine.disk.select({ kind: 'certificate', state: 'valid', limit: MAX_PICK });
      const pick = valid.findIndex(({ id }) => id === serial);
      // An operator's `node` is a position among the members.
      const node = play.run.world.cluster.indexOf(machine);
      if (pick < 0 || node < 0) return;
      play.act({ kind: 'operator', node, operation: 'revoke', with: { of: machine.index, pick } });
    },
  },
  partition: {
    isEnabled: (play) => startedMachines(play).length > 1,
    use: (play) => {
      const members = startedMachines(play).map(({ index }) => index);
      cutOff(play, members.slice(Math.ceil(members.length / 2)));
    },
  },
  isolate: {
    isEnabled: (play, { index }) => {
      return startedMachines(play).some(
        (other) => other.index !== index && !isCut(play, index, other.index),
      );
    },
    use: (play, { index }) => cutOff(play, [index]),
  },
  heal: {
    isEnabled: ({ activity }) => activity.partitions.size > 0,
    use: (play) => play.end([...play.activity.partitions]),
  },
  crash: {
    isEnabled: isRunning,
    use: (play, { index }) => {
      play.act({ kind: 'crash', node: index, boundary: 0, downUs: OPEN_ENDED_US });
    },
  },
  restart: {
    isEnabled: ({ activity }, { index }) => activity.crashes.get(index)?.downSinceUs !== undefined,
    use: (play, { index }) => play.end([play.activity.crashes.get(index)!.decision]),
  },
  wipe: {
    isEnabled: isRunning,
    use: (play, { index }) => play.act({ kind: 'empty', node: index, downUs: DISK_SWAP_US }),
  },
  restore: {
    isEnabled: (play, machine) => isRunning(play, machine) && play.nowUs > BACKUP_AGE_SECS * SECOND,
    use: (play, { index }) => {
      const backupUs = play.nowUs - BACKUP_AGE_SECS * SECOND;
      play.act({ kind: 'restore', node: index, backupUs, downUs: DISK_SWAP_US });
    },
  },
  skew: {
    isEnabled: () => true,
    use: (play, machine, hours) => jump(play, machine, Number(hours) * HOUR),
  },
  'reset-clock': {
    isEnabled: (play, machine) => skewUs(play, machine) !== 0,
    use: (play, machine) => jump(play, machine, -skewUs(play, machine)),
  },
  add: {
    isEnabled: (play) => spareOf(play) !== undefined,
    use: (play) => play.act({ kind: 'join', node: spareOf(play)!.index }),
  },
} as const satisfies { readonly [name: string]: Control };

export type ControlName = keyof typeof CONTROLS;

export function isControl(name: string): name is ControlName {
  return Object.hasOwn(CONTROLS, name);
}

/** `node` is the selected node. */
export function isEnabled(play: Playground, name: ControlName, node: number): boolean {
  return !play.isOver && CONTROLS[name].isEnabled(play, play.run.world.nodes[node]!);
}

/** Does nothing if the control is disabled. */
export function use(play: Playground, name: ControlName, node: number, argument = ''): void {
  if (isEnabled(play, name, node)) CONTROLS[name].use(play, play.run.world.nodes[node]!, argument);
}

/** The machines that have been started. */
export function startedMachines({ run }: Playground): readonly Machine[] {
  return run.world.nodes.filter(({ boot }) => boot > 0);
}

/** Whether a partition blocks either direction between two nodes. */
export function isCut({ activity }: Playground, a: number, b: number): boolean {
  return [...activity.partitions].some(({ from, to }) => {
    return (from.includes(a) && to.includes(b)) || (from.includes(b) && to.includes(a));
  });
}

/** How far a wall clock is ahead, in whole seconds. */
export function skewUs({ nowUs }: Playground, machine: Machine): number {
  return Math.round(((machine.now().wallMs - EPOCH_MS) * MS - nowUs) / SECOND) * SECOND + 0;
}

function countOrders(decisions: Playground['plan']['decisions']): number {
  return decisions.filter((one) => one.kind === 'client' && one.operation === 'connect').length;
}

/** False as soon as a crash is pending. */
function isRunning({ activity }: Playground, { index, isUp }: Machine): boolean {
  return isUp && !activity.crashes.has(index);
}

function spareOf({ run }: Playground): Machine | undefined {
  return run.world.nodes.find(({ boot }) => boot === 0);
}

/** Spare machines are on the other side, so that adding one does not bridge the partition. */
function cutOff(play: Playground, from: readonly number[]): void {
  const to = play.run.world.nodes.map(({ index }) => index).filter((one) => !from.includes(one));
  play.act({ kind: 'partition', from, to, bothWays: true, firewall: 'none', forUs: OPEN_ENDED_US });
}

function jump(play: Playground, { index: node }: Machine, wallByUs: number): void {
  play.act({ kind: 'clock', node, wallByUs, monoByUs: 0, wallPpm: 0, monoPpm: 0, forUs: 0 });
}
