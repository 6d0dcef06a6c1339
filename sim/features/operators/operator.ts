// The actor for operators. They fetch a node's CRL, chain, root, directory and cluster status, as
// monitoring does. They also revoke certificates and EAB keys, deactivate accounts, rotate node
// keys and remove nodes. A configuration reload is a planned fault instead (sim/faults.ts), because
// it applies whether or not the node is running.
// Invariant: monitoring changes no record. A command is retried on one node after another until one
// confirms it or no node has its target any more.
// Targets are chosen in operator-acts.ts.

import { valueOf } from '../../../core/crdt/lattice.ts';
import type { RecallCommand } from '../../../core/features/revocation/recall.ts';
import { readDescriptor } from '../../../core/gossip/descriptor.ts';
import type { Command } from '../../../core/modules.ts';
import { MS, SECOND } from '../../lib/clock.ts';
import { stream } from '../../lib/prng.ts';
import { isByzantine } from '../../plan/members.ts';
import type { Decision, OperatorDecision, Planner } from '../../plan/plan.ts';
import { talk } from '../../world/command.ts';
import type { Reply } from '../../world/observation.ts';
import type { Actor, ActorFactory, OpenRequest, World } from '../../world/world.ts';
import { plainRequest } from '../acme/client/request.ts';
import { manualCommandOf } from '../acme/manual.ts';
import { isJob, runJob } from '../notifications/jobs.ts';
import { isRecallMatter, recallCommandOf } from '../revocation/recalls.ts';
import { isStaffMatter, loginOf, type StaffCommand, staffCommandOf } from './accounts.ts';
import type { CaCommand } from './commands.ts';
import { commandOf, drawAct, idOf, isAct, isPossible } from './commands.ts';
import { planActs } from './plan.ts';
import { isTask, taskCommandOf } from './server-tasks.ts';

const GAP = stream('operator.gap');
/** The delay before a command is retried. */
const AGAIN_US: number = 2 * SECOND;
const WHERE = stream('operator.where');
const ROTATION = stream('operator.rotation');
const WHAT = stream('operator.what');

const TARGETS: { readonly [operation: string]: string } = {
  list: '/ca/crl',
  chain: '/ca/chain',
  root: '/ca/root',
  directory: '/acme/directory',
};
const OPERATIONS: readonly string[] = [
  ...['list', 'list', 'chain', 'root', 'directory', 'status'],
  ...['revoke', 'revoke', 'revoke', 'deactivate', 'revoke-eab'],
];

export const operators: ActorFactory = (world) => new Operators(world);

/** Plans operator actions for the safety phase. */
export const planOperators: Planner = planActs(
  ({ operatorsPerHour }) => operatorsPerHour,
  GAP,
  (draws, options, count) => {
    const node = draws.below(options.nodes, WHERE, 0, count);
    const operation = OPERATIONS[draws.below(OPERATIONS.length, WHAT, 0, count)]!;
    const what = isAct(operation) ? drawAct(draws, options, operation, count) : {};
    return { node, operation, with: what };
  },
);

/** Plans key rotations for the safety phase. */
export const planRotations: Planner = planActs(
  ({ rotationsPerHour, nodes }) => (nodes < 2 ? 0 : rotationsPerHour),
  ROTATION,
  (draws, { nodes }, count) => {
    return { node: draws.below(nodes, ROTATION, 1, count), operation: 'rotate', with: {} };
  },
);

class Operators implements Actor {
  readonly name = 'operators';
  readonly performs = ['operator'] as const;
  readonly #world: World;
  #open = 0;

  constructor(world: World) {
    this.#world = world;
  }

  perform(decision: Decision): void {
    const { node, operation, with: what } = decision as OperatorDecision;
    if (operation === 'remove') this.#remove(node, what['node'] as number);
    if (operation === 'rotate') this.#rotate(node);
    if (isAct(operation)) {
      const command = commandOf(this.#world, operation, what);
      if (command !== undefined) this.#act(node, command);
      return;
    }
    if (isStaffMatter(operation)) {
      const command = staffCommandOf(this.#world, operation, what);
      if (command !== undefined) this.#manage(node, command);
      return;
    }
    if (isTask(operation)) {
      const index = this.#world.cluster[node % this.#world.cluster.length]!.index;
      this.#command(index, taskCommandOf(this.#world, index, operation, what), (reply) => {
        const status = reply?.kind === 'response' ? reply.response.status : 0;
        if (status === 200) this.#world.mark(`a server was answered: ${operation}`, index);
      });
      return;
    }
    if (isJob(operation)) {
      const { index } = this.#world.cluster[node % this.#world.cluster.length]!;
      const pick = Number(what['pick'] ?? 0);
      runJob(this.#world, index, operation, pick, this.#command.bind(this, index));
      return;
    }
    if (isRecallMatter(operation)) {
      const command = recallCommandOf(this.#world, operation, what);
      if (command?.kind === 'revoke') this.#act(node, command);
      else if (command !== undefined) this.#manage(node, command);
      return;
    }
    if (operation === 'issue-manually') this.#issue(node, Number(what['pick'] ?? 0));
    if (operation === 'misregister') this.#misregister(node, Number(what['of'] ?? 0));
    if (operation === 'identify') this.#login(node, what);
    if (operation === 'status') this.#command(node, { kind: 'status' }, () => {});
    const target = TARGETS[operation];
    if (target === undefined) return;
    const world = this.#world;
    this.#open++;
    const call = world.send(world.options.clients, node, plainRequest(target), () => {
      this.#open--;
      timer.cancel();
    });
    // Monitoring does not retry; it waits for its next poll.
    const timer = world.schedule(world.nowUs + world.options.clientTimeoutMs * MS, () => {
      this.#open--;
      call.abandon();
    });
  }

  /** Tries only once: a second request would be for another certificate. */
  #issue(at: number, pick: number): void {
    const world = this.#world;
    const { index } = world.cluster[at % world.cluster.length]!;
    this.#command(index, manualCommandOf(world, pick), (reply) => {
      const status = reply?.kind === 'response' ? reply.response.status : 0;
      if (status === 200) world.mark('a certificate was issued manually', index);
      if (status === 422) world.mark('manual issuance was denied', index);
    });
  }

  #login(at: number, what: OperatorDecision['with']): void {
    const world = this.#world;
    const { index } = world.cluster[at % world.cluster.length]!;
    const command = loginOf(world, what);
    if (command === undefined) return;
    this.#command(index, command, (reply) => {
      const status = reply?.kind === 'response' ? reply.response.status : 0;
      if (status === 200) world.mark('an operator was let in', index);
      if (status === 401) world.mark('an operator was refused', index);
    });
  }

  /** Removes a node, trying the other nodes in turn until one succeeds. */
  #remove(at: number, removed: number): void {
    const world = this.#world;
    const others = world.cluster.filter(({ index }) => index !== removed);
    const by = others[at % others.length];
    // The last node cannot be removed: no other node could run the command.
    if (by === undefined) return;
    const { id, ownId } = world.nodes[removed]!;
    // The node is gone, and every disk that recorded it has been lost.
    if (this.#isOut(removed) && others.every(({ disk }) => !disk.get('node', id))) return;
    if (id !== (ownId ?? world.nodeName(removed))) {
      // It runs on a clone of another node's disk, so that node would be removed instead.
      this.#later(() => this.#remove(at, removed));
      return;
    }
    this.#command(by.index, { kind: 'remove', node: id }, (reply) => {
      const status = reply?.kind === 'response' ? reply.response.status : 0;
      if (status === 200) {
        if (!world.isRetired(removed)) world.retire(removed);
      } else this.#later(() => this.#remove(at + 1, removed));
    });
  }

  /** Whether the node is cut off for the liveness phase: retired or Byzantine. */
  #isOut(node: number): boolean {
    return this.#world.isRetired(node) || isByzantine(node, this.#world.options);
  }

  /** Registers a wrong key for a node. */
  #misregister(at: number, of: number): void {
    const { nodes } = this.#world;
    const known = nodes[at]!.disk.get('node', nodes[of]!.id);
    const descriptor = readDescriptor(valueOf(known?.fields['descriptor']));
    if (descriptor === undefined) return;
    const wrong = { ...descriptor, certificate: 'd3Jvbmc' };
    this.#command(at, { kind: 'register', descriptor: wrong }, (reply) => {
      const status = reply?.kind === 'response' ? reply.response.status : 0;
      if (status === 200) this.#world.mark('somebody wrote down a wrong key', at);
    });
  }

  /** Tries only once: a periodic rotation can wait for its next turn. */
  #rotate(node: number): void {
    const world = this.#world;
    this.#talk(
      (replied) => world.rotate(world.options.clients, node, replied),
      (reply) => {
        const status = reply?.kind === 'response' ? reply.response.status : 0;
        if (status === 200) world.mark('a key was replaced', node);
        if (status === 409) world.mark('a key was not replaced yet', node);
      },
    );
  }

  /** Sends the command to one node after another, until it succeeds or its target is gone. */
  #act(at: number, command: CaCommand): void {
    const world = this.#world;
    const { index } = world.cluster[at % world.cluster.length]!;
    const what = `${command.kind} ${idOf(command)}`;
    this.#command(index, command, (reply) => {
      const status = reply?.kind === 'response' ? reply.response.status : 0;
      if (status === 200) world.mark(`an operator was obeyed: ${command.kind}`, index);
      if (status === 404) world.mark('an operator named what a node did not know', index);
      if (status === 200) world.note(`${what}: done`, { node: index });
      else if (!isPossible(world, command)) world.note(`${what}: gone`, { node: index });
      else this.#later(() => this.#act(at + 1, command));
    });
  }

  /** Sends the command to one node after another, until one accepts or rejects it. */
  #manage(at: number, command: StaffCommand | RecallCommand): void {
    const world = this.#world;
    const { index } = world.cluster[at % world.cluster.length]!;
    this.#command(index, command, (reply) => {
      const status = reply?.kind === 'response' ? reply.response.status : 503;
      // The server never reuses an ID, but a late retry would, once its tombstone is purged.
      const { tombstoneTtlSecs, safetySecs } = world.options;
      const mayRetry = command.kind !== 'create-operator' || tombstoneTtlSecs > safetySecs;
      if (status === 503 && mayRetry) this.#later(() => this.#manage(at + 1, command));
      else if (status === 200) world.mark(`an operator was obeyed: ${command.kind}`, index);
    });
  }

  #later(action: () => void): void {
    this.#open++;
    // In a run of days, a fault can last for days too.
    const { activeSecs, gossipIntervalMs } = this.#world.options;
    const pauseUs = activeSecs > 0 ? Math.max(AGAIN_US, gossipIntervalMs * MS) : AGAIN_US;
    this.#world.schedule(this.#world.nowUs + pauseUs, () => {
      this.#open--;
      action();
    });
  }

  /** `replied` gets undefined on timeout. */
  #command(node: number, command: Command, replied: (reply: Reply | undefined) => void): void {
    const world = this.#world;
    this.#talk((end) => world.command(world.options.clients, node, command, end), replied);
  }

  #talk(
    say: (replied: (reply: Reply) => void) => OpenRequest,
    replied: (reply: Reply | undefined) => void,
  ): void {
    this.#open++;
    talk(this.#world, say, (reply) => {
      this.#open--;
      replied(reply);
    });
  }

  /**
   * Removes Byzantine nodes: while one is a member, a request for a record that only it may hold
   * never gets a final error. Also repeats removals that were lost to a restored disk.
   */
  heal(): void {
    const { nodes, cluster } = this.#world;
    for (const { index, id } of nodes) {
      const isKnown = cluster.some(
        ({ disk }) => disk.get('node', id)?.fields['status'] === 'removed',
      );
      if (this.#isOut(index) && !isKnown) this.#remove(0, index);
    }
  }

  unfinished(): string | undefined {
    return this.#open === 0 ? undefined : `${this.#open} acts of operators are under way`;
  }
}
