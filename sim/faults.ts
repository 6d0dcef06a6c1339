// Injects the faults of a plan (plan/faults.ts chooses them). Each fault ends when its duration is
// up or when the simulation heals, whichever comes first. After healing, only the effects on disks
// remain.

import { PROTOCOL } from '../core/gossip/versions/protocol.ts';
import type { Timer } from './lib/queue.ts';
import type { PermanentFault } from './outage.ts';
import { isJoiner } from './plan/members.ts';
import type {
  CrashDecision,
  Decision,
  DestroyDecision,
  Fault,
  MessageDecision,
  RestoreDecision,
} from './plan/plan.ts';
import { faultName } from './plan/text.ts';
import type { Simulation } from './simulation.ts';
import { Disk, type DiskImage, damaged, poisoned } from './world/disk.ts';
import type { Machine } from './world/machine.ts';
import { changesOf, keysOn } from './world/node-keys.ts';
import type { DiskExchange } from './world/observation.ts';
import { Rebuilds } from './world/rebuilds.ts';

const EXCHANGES = { restored: 'restore', emptied: 'empty', damaged: 'damage', cloned: 'clone' };
/** If a crash's boundary is not reached within this time, the crash happens between events. */
const BOUNDARY_TIMEOUT_US = 2_000_000;

interface Backup {
  readonly image: DiskImage;
  readonly secret: readonly string[];
}

export class Faults {
  readonly #world: Simulation;
  readonly #ends = new Set<Timer>();
  /** By the machine's index and the time of the backup. */
  readonly #backups = new Map<`${number} ${number}`, Backup>();
  /** The cluster secrets that restores have replaced, until the operator puts them back. */
  readonly #replacedSecrets = new Map<Machine, string[]>();
  readonly #rebuilds = new Rebuilds();
  /** The sidecar file of each machine from before it became a clone. */
  readonly #ownSidecars = new Map<Machine, string | undefined>();

  constructor(world: Simulation) {
    this.#world = world;
  }

  scheduleBackup({ node, anyNode, backupUs }: RestoreDecision): void {
    const { nodes } = this.#world;
    this.#world.schedule(backupUs, () => {
      for (const { index, disk, secret } of anyNode ? nodes : [nodes[node]!])
        this.#backups.set(`${index} ${backupUs}`, { image: disk.image(), secret: secret.saved });
    });
  }

  schedule(decision: Fault): void {
    if (decision.kind === 'message') {
      this.#world.network.plan(decision);
      return;
    }
    this.#world.schedule(decision.atUs, () => {
      if (this.#world.phase === 'safety') this.#begin(decision);
    });
  }

  /** Begins a fault right after `heal`. It lasts until the next. */
  impose(fault: PermanentFault): void {
    this.#begin(fault);
    if (fault.kind !== 'crash') return;
    this.#world.nodes[fault.node]!.crash();
    this.#world.startLater(fault.node, fault.downUs);
  }

  /** Ends all faults: restarts nodes, repairs clocks, disks and links, and lifts policy limits. */
  heal(): void {
    for (const timer of this.#ends) timer.cancel();
    this.#ends.clear();
    this.#world.network.heal();
    this.#world.liars.silence();
    for (const [{ secret }, replaced] of this.#replacedSecrets) {
      secret.merge(replaced);
      secret.save();
    }
    // A clone has advertised its own URL for its source, so a node that joined must list its peers.
    const hadClone = this.#world.ledger.replacements.has('cloned');
    for (const machine of this.#world.nodes) {
      machine.slowdown = 1;
      machine.diskFails = false;
      machine.armCrash(undefined);
      machine.onDeath = undefined;
      machine.releaseDisk();
      machine.clock.heal(this.#world.nowUs);
      if (machine.isPaused) machine.resume();
      else machine.clockTurned();
      if (!this.#world.isRetired(machine.index)) machine.mayRun = true;
      this.#endClone(machine);
      this.#install(machine, PROTOCOL);
      const listPeers = (): void => machine.reload(machine.policy);
      if (machine.peerList === 'one') listPeers();
      this.#world.application.heal(machine, this.#world.options);
      if (!machine.isUp) this.#world.startLater(machine.index, 0);
      if (hadClone && isJoiner(machine.index, this.#world.options))
        this.#world.schedule(this.#world.nowUs, listPeers);
    }
    for (const machine of this.#world.nodes) machine.restartIfDuplicate();
  }

  /**
   * Models an operator who notices two nodes sharing keys and gives the clone its own id. A real one
   * would get a new ID. This one may have voted before, so it needs its sidecar file back too.
   */
  #endClone(machine: Machine): void {
    const own = machine.ownId;
    if (machine.id === own) return;
    machine.crash('restart');
    machine.id = own;
    machine.sidecar = this.#ownSidecars.get(machine);
  }

  #begin(decision: Exclude<Fault, MessageDecision>): void {
    const { nowUs } = this.#world;
    this.#world.observe({ kind: 'fault', atUs: nowUs, decision, isOver: false });
    if ('host' in decision) this.#world.nodes[decision.node]!.changeHost(decision.host);
    switch (decision.kind) {
      case 'crash':
        this.#crash(decision);
        return;
      case 'destroy':
        this.#destroy(decision);
        return;
      case 'partition':
        this.#world.network.cut(decision, false);
        this.#endLater(decision, () => this.#world.network.cut(decision, true));
        return;
      case 'link':
        this.#world.network.worsen(decision, false);
        this.#endLater(decision, () => this.#world.network.worsen(decision, true));
        return;
      default:
        this.#beginAt(this.#world.nodes[decision.node]!, decision);
    }
  }

  #beginAt(
    machine: Machine,
    decision: Exclude<Fault, { kind: 'crash' | 'destroy' | 'partition' | 'link' | 'message' }>,
  ): void {
    const { nowUs } = this.#world;
    if (machine.isDestroyed) return;
    switch (decision.kind) {
      case 'join':
      case 'return':
        machine.mayRun = true;
        this.#world.mark(
          decision.kind === 'join' ? 'a node joined' : 'a removed node came back',
          machine.index,
        );
        if (!machine.isUp) this.#world.startLater(machine.index, 0);
        return;
      case 'pause':
        if (!machine.isUp || machine.isPaused) return;
        machine.pause();
        if (decision.suspend) machine.clock.suspend(nowUs);
        this.#endLater(decision, () => this.#resume(machine));
        return;
      case 'clock':
        machine.clock.jumpWall(nowUs, decision.wallByUs);
        machine.clock.jumpMono(nowUs, decision.monoByUs);
        if (decision.wallPpm !== 0 || decision.monoPpm !== 0) {
          machine.clock.drift(nowUs, decision.wallPpm, decision.monoPpm);
          this.#endLater(decision, () => this.#endDrift(machine));
        }
        machine.clockTurned();
        return;
      case 'disk':
        if (decision.hangs) {
          machine.hangDisk();
          this.#endLater(decision, () => machine.releaseDisk());
          return;
        }
        machine.slowdown = decision.slowdown;
        machine.diskFails = decision.fails;
        this.#endLater(decision, () => {
          machine.slowdown = 1;
          machine.diskFails = false;
        });
        return;
      case 'restore': {
        const backup = this.#backups.get(`${machine.index} ${decision.backupUs}`);
        if (backup === undefined) return;
        if (this.#world.options.restoresSecret === 1) this.#restoreSecret(machine, backup);
        this.#exchange(
          machine,
          Disk.of(backup.image),
          'restored',
          decision.backupUs,
          decision.downUs,
        );
        return;
      }
      case 'empty':
        this.#exchange(machine, new Disk(this.#world.schema), 'emptied', nowUs, decision.downUs);
        return;
      case 'damage': {
        const image = machine.disk.image();
        const { pick, loses } = decision;
        const disk = Disk.of(
          loses === 'validity'
            ? poisoned(image, this.#world.hash, `damage-${nowUs}`)
            : damaged(image, pick, loses),
        );
        this.#exchange(machine, disk, 'damaged', nowUs, decision.downUs);
        return;
      }
      case 'clone': {
        const source = this.#world.nodes[decision.source]!;
        const disk = Disk.of(source.disk.image());
        // It has another URL than its source, and so starts with a later descriptor.
        const keys = keysOn(disk.metadata);
        const madeMs = Math.max(machine.now().wallMs, keys.madeMs + 1000);
        disk.apply(changesOf({ ...keys, madeMs }));
        this.#exchange(machine, disk, 'cloned', nowUs, decision.downUs);
        if (machine.id === machine.ownId) this.#ownSidecars.set(machine, machine.sidecar);
        // The node keys are in the database, so the clone runs under the source's id.
        machine.id = source.id;
        return;
      }
      case 'protocol':
        this.#install(machine, PROTOCOL + (decision.newer ? 1 : -1));
        this.#endLater(decision, () => this.#install(machine, PROTOCOL));
        return;
      case 'reload':
        machine.reload(
          this.#world.application.reloaded(machine, decision.policy, this.#world.options),
          decision.peers,
        );
    }
  }

  #crash({ node, boundary, unsynced = false, downUs }: CrashDecision, cause?: string): void {
    const machine = this.#world.nodes[node]!;
    if (!machine.isUp) return;
    const { boot } = machine;
    machine.armCrash({ boundary, unsynced, downUs, cause });
    this.#world.schedule(this.#world.nowUs + BOUNDARY_TIMEOUT_US, () => {
      const isDue = this.#world.phase === 'safety' && machine.boot === boot && machine.isUp;
      if (isDue) machine.crash();
    });
  }

  /** The operator removes the node only after the faults have ended. */
  #destroy(decision: DestroyDecision): void {
    const world = this.#world;
    const machine = world.nodes[decision.node]!;
    const destroy = (): void => {
      machine.onDeath = undefined;
      machine.isDestroyed = true;
      machine.replaceDisk(new Disk(world.schema), 'emptied', world.nowUs);
      world.retire(machine.index, { mark: 'a machine was destroyed' });
    };
    if (!machine.isUp) {
      destroy();
      return;
    }
    machine.onDeath = destroy;
    this.#crash({ ...decision, kind: 'crash', downUs: 0 }, faultName('destroy'));
  }

  /** Restarts the machine with a release that speaks this protocol, unless it has that one. */
  #install(machine: Machine, protocol: number): void {
    if (machine.protocol === protocol) return;
    machine.crash('restart');
    machine.protocol = protocol;
  }

  #restoreSecret(machine: Machine, backup: Backup): void {
    const { secret } = machine;
    this.#replacedSecrets.getOrInsert(machine, []).push(...secret.inUse);
    secret.saved = secret.inUse = backup.secret;
  }

  /** Stops the machine, swaps its disk and schedules a restart. */
  #exchange(machine: Machine, disk: Disk, how: DiskExchange, ofUs: number, downUs: number): void {
    machine.crash(faultName(EXCHANGES[how]));
    machine.replaceDisk(disk, how, ofUs);
    if (this.#world.options.rebuilds === 1)
      this.#rebuilds.exchanged(machine, how, ofUs, this.#world.nowUs);
    this.#world.startLater(machine.index, downUs);
  }

  #resume(machine: Machine): void {
    machine.clock.resume(this.#world.nowUs);
    if (machine.isPaused) machine.resume();
  }

  #endDrift(machine: Machine): void {
    machine.clock.drift(this.#world.nowUs, 0, 0);
    machine.clockTurned();
  }

  #endLater(decision: Decision & { readonly forUs: number }, end: () => void): void {
    const timer = this.#world.schedule(this.#world.nowUs + decision.forUs, () => {
      this.#ends.delete(timer);
      const { nowUs } = this.#world;
      this.#world.observe({ kind: 'fault', atUs: nowUs, decision, isOver: true });
      end();
    });
    this.#ends.add(timer);
  }
}
