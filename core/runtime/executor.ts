// Runs a state machine: feeds it one input at a time and carries out its effects in order. The
// server and the simulator both use it, with different ports. It interprets three kinds of effect,
// `persist`, `load` and `release`; an effect table describes the rest.
// Invariants: an effect that waits is performed only after every earlier persist is durable, and a
// held answer only after its release as well. A load sees every earlier persist and no later one.
// After a failure no input is accepted (fail-stop).

import type { Release } from '../gossip/contract.ts';
import { assert } from '../lib/assert.ts';
import type { Now } from '../lib/time.ts';
import { type Changes, CommitLog, type Failed, type Storage } from './commit-log.ts';
import type { Answer, Load } from './contract.ts';

export interface StateMachine<I, E> {
  step(now: Now, input: I): readonly E[];
}

export interface EffectTable<E> {
  /** True if the effect reveals state, so that it must wait for earlier persists. */
  waits(effect: E): boolean;
  /** Called for every effect except `persist` and `release`. */
  perform(effect: E): void;
}

/** A point at which the simulator can crash a process. `next` is an effect's kind or method. */
export type Boundary =
  /** Before effect number `index` of a step. */
  | { readonly at: 'effect'; readonly index: number; readonly next: string }
  /** Before a commit goes to the database. */
  | { readonly at: 'commit' }
  /** After the database has committed, and before the sidecar is written. */
  | { readonly at: 'durable' }
  /** Before an effect that has waited is performed. */
  | { readonly at: 'visible'; readonly next: string };

/** Lets the simulator watch an executor. It crashes the process by calling `halt`. */
export interface Probe<E> {
  boundary(boundary: Boundary): void;
  performing(effect: E): void;
}

export interface ExecutorPorts<E> extends Storage {
  now(): Now;
  /** Called once, when the node can no longer acknowledge anything. */
  readonly fail: Failed;
  readonly probe?: Probe<E> | undefined;
}

type Action = () => void;

export class Executor<I, E extends { readonly kind: string }> {
  readonly #machine: StateMachine<I, E>;
  readonly #table: EffectTable<E>;
  readonly #ports: ExecutorPorts<E>;
  readonly #log: CommitLog<E | Action>;
  readonly #inputs: I[] = [];
  /** By request. `awaits` counts what is still missing of the two: the disk and the release. */
  readonly #held = new Map<number, { readonly answer: E; awaits: number }>();
  #isStepping = false;
  #isPaused = false;
  #isStopped = false;
  #isHalted = false;

  constructor(machine: StateMachine<I, E>, table: EffectTable<E>, ports: ExecutorPorts<E>) {
    this.#machine = machine;
    this.#table = table;
    this.#ports = ports;
    this.#log = new CommitLog(ports, {
      release: (entry) => this.#release(entry),
      failed: this.fail,
      reached: (at) => ports.probe?.boundary({ at }),
    });
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  get log(): Pick<CommitLog<unknown>, 'gathered' | 'isClean'> {
    return this.#log;
  }

  /** Steps the machine. An input that is submitted during a step runs right after that step. */
  submit(input: I): void {
    if (this.#isStopped) return;
    this.#inputs.push(input);
    this.#run();
  }

  /** Queues inputs until `resume`. Pending commits still complete and release their effects. */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#run();
  }

  /** Runs `action` once every persist so far is durable. It never runs if a commit fails. */
  afterDurable(action: Action): void {
    if (this.#log.isClean()) action();
    else this.#log.hold(action);
  }

  /** Accepts no more inputs. Pending commits still complete and release their effects. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Does nothing more at all, like a process that was killed. */
  halt(): void {
    this.stop();
    this.#isHalted = true;
    this.#log.halt();
  }

  readonly fail: Failed = (error) => {
    if (this.#isStopped) return;
    this.stop();
    this.#ports.fail(error);
  };

  #run(): void {
    if (this.#isStepping || this.#isPaused) return;
    this.#isStepping = true;
    try {
      while (this.#inputs.length > 0 && !this.#isStopped) this.#step(this.#inputs.shift()!);
    } catch (error) {
      this.fail(error);
    }
    this.#isStepping = false;
  }

  #step(input: I): void {
    const effects = this.#machine.step(this.#ports.now(), input);
    for (let index = 0; index < effects.length && !this.#isHalted; index++) {
      const effect = effects[index]!;
      this.#ports.probe?.boundary({ at: 'effect', index, next: effectName(effect) });
      if (!this.#isHalted) this.#dispatch(effect);
    }
  }

  #dispatch(effect: E): void {
    if (effect.kind === 'persist') this.#log.append(effect as E & Changes);
    else if (effect.kind === 'load') this.#load(effect as E & Load);
    else if (effect.kind === 'release') this.#endHold(effect as E & Release);
    else if ((effect as Partial<Answer>).isHeld) this.#hold(effect as E & Answer);
    else if (!this.#log.isClean() && this.#table.waits(effect)) this.#log.hold(effect);
    else this.#perform(effect);
  }

  #hold(answer: E & Answer): void {
    assert(!this.#held.has(answer.request), 'a request must have only one held answer');
    this.#held.set(answer.request, { answer, awaits: 2 });
    this.afterDurable(() => this.#advance(answer.request));
  }

  /** A release does not wait for the disk, because its answer depends on no later persist. */
  #endHold({ request, outcome }: Release): void {
    if (outcome === 'rejected') this.#held.delete(request);
    else this.#advance(request);
  }

  #advance(request: number): void {
    const held = this.#held.get(request);
    if (held === undefined || --held.awaits > 0) return;
    this.#held.delete(request);
    this.#release(held.answer);
  }

  /** A load need not wait, because storage serves it after the commits that it already has. */
  #load(load: E & Load): void {
    this.#log.flush(load.selections.length + load.ranges.length === 0 ? load.keys : undefined);
    this.#perform(load);
  }

  #release(entry: E | Action): void {
    try {
      if (typeof entry === 'function') entry();
      else {
        this.#ports.probe?.boundary({ at: 'visible', next: effectName(entry) });
        this.#perform(entry);
      }
    } catch (error) {
      this.fail(error);
    }
  }

  #perform(effect: E): void {
    if (this.#isHalted) return;
    this.#ports.probe?.performing(effect);
    this.#table.perform(effect);
  }
}

/** The method of a peer call, or the kind of any other effect. */
export function effectName(effect: { readonly kind: string; readonly method?: string }): string {
  return effect.method ?? effect.kind;
}
