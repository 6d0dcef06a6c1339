// The operators of a world: they look at what a node publishes (its list, its chain, its root, its
// directory) and how the cluster stands, as monitoring does, revoke certificates, deactivate accounts,
// withdraw external account keys, replace the keys of nodes, and remove nodes for good. Reloading a
// configuration is a fault of the plan (sim/faults.ts), for it happens to a node whether it runs or
// not. Invariant: looking changes no record; what operators want they say again, to one node after
// another, until one has confirmed it or no node has the thing any more.
// Never here: what an act is about (operator-acts.ts).

import { valueOf } from '../../core/crdt/lattice.ts';
import { readDescriptor } from '../../core/gossip/descriptor.ts';
import type { Command } from '../../core/modules.ts';
import type { RecallCommand } from '../../core/revocation/recall.ts';
import { MS, SECOND } from '../lib/clock.ts';
import { stream } from '../lib/prng.ts';
import { isLiar } from '../plan/members.ts';
import type { Decision, OperatorDecision, Planner } from '../plan/plan.ts';
import type { Reply } from '../world/observation.ts';
import type { Actor, ActorFactory, OpenRequest, World } from '../world/world.ts';
import { plainRequest } from './client-request.ts';
import { talk } from './command.ts';
import { isJob, runJob } from './jobs.ts';
import { isStaffMatter, loginOf, type StaffCommand, staffCommandOf } from './operator-accounts.ts';
import type { CaCommand } from './operator-acts.ts';
import { commandOf, drawAct, idOf, isAct, isPossible } from './operator-acts.ts';
import { planActs } from './operator-plan.ts';
import { isRecallMatter, recallCommandOf } from './recalls.ts';
import { isTask, taskCommandOf } from './server-tasks.ts';

const GAP = stream('operator.gap');
/** Before an act is tried again. */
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

/** Acts during the safety phase. */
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

/** Replaced keys during the safety phase. */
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
    // Monitoring does not try again; it looks at the next turn.
    const timer = world.schedule(world.nowUs + world.options.clientTimeoutMs * MS, () => {
      this.#open--;
      call.abandon();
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

  /** Removes a node, by asking any other one until it has been done. */
  #remove(at: number, removed: number): void {
    const world = this.#world;
    const others = world.cluster.filter(({ index }) => index !== removed);
    const by = others[at % others.length];
    // A node that is alone cannot be removed: nobody else is there to say so.
    if (by === undefined) return;
    const { id } = world.nodes[removed]!;
    // It is gone, and all who ever knew it have lost their disks.
    if (this.#isOut(removed) && others.every(({ disk }) => !disk.get('node', id))) return;
    if (id !== world.nodeName(removed)) {
      // It runs with a copy of another one's disk, which would be removed in its place.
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

  /** Nobody talks to it when the world has healed. */
  #isOut(node: number): boolean {
    return this.#world.isRetired(node) || isLiar(node, this.#world.options);
  }

  /** Writes down for the cluster that a node has other keys than it has. */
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

  /** Once: whoever wants a new key every now and then can wait for the next time. */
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

  /** Has a node do it, and others after it, until one has done it. */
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

  /** Has nodes do something, until one says that it is done, or cannot be. */
  #manage(at: number, command: StaffCommand | RecallCommand): void {
    const world = this.#world;
    const { index } = world.cluster[at % world.cluster.length]!;
    this.#command(index, command, (reply) => {
      const status = reply?.kind === 'response' ? reply.response.status : 503;
      if (status === 503) this.#later(() => this.#manage(at + 1, command));
      else if (status === 200) world.mark(`an operator was obeyed: ${command.kind}`, index);
    });
  }

  #later(action: () => void): void {
    this.#open++;
    this.#world.schedule(this.#world.nowUs + AGAIN_US, () => {
      this.#open--;
      action();
    });
  }

  /** `replied` gets nothing when no answer came in time. */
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
   * Liars are removed: while one is a member, what only it may know is never refused for good. And the
   * only node that knew of a removal may have got an old disk back: then it is removed again.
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
