// Rotates the KEM key of a simulated process, as server/node/rotation.ts does. An operator asks for
// it, or a peer knows a later key than the disk has. The core must allow it, and the new key is
// durable before it is announced.
// Invariant: one rotation at a time. After a crash the node has either the new key, or the old one
// with no other announced.

import type { NodeDescriptor } from '../../core/gossip/descriptor.ts';
import type { Answered, Host } from '../../core/host/host.ts';
import type { Now } from '../../core/lib/time.ts';
import type { Result } from '../../core/runtime/result.ts';
import { refusal } from '../../core/runtime/result.ts';
import type { NodeKeys } from './node-keys.ts';

interface KeyHolder {
  readonly descriptor: NodeDescriptor;
  keys: NodeKeys;
  now(): Now;
}

type StoreKeys = (keys: NodeKeys, stored: () => void) => void;

const SECOND_MS = 1000;

export class Rotation {
  readonly #machine: KeyHolder;
  readonly #host: Host;
  /** Makes the names of this process's keys unique. */
  readonly #prefix: string;
  readonly #store: StoreKeys;
  #count = 0;
  /** Set while a rotation is in progress. */
  #answered: Answered<Result> | undefined;

  constructor(machine: KeyHolder, host: Host, prefix: string, store: StoreKeys) {
    this.#machine = machine;
    this.#host = host;
    this.#prefix = prefix;
    this.#store = store;
  }

  /** `afterMs`: the creation time of a later key that a peer knows, in Unix ms. */
  run(answered: Answered<Result>, afterMs: number = 0): void {
    if (this.#answered !== undefined) {
      const message = 'a key rotation is already in progress';
      answered(refusal('rotation_pending', message, 'wait for it to finish'));
      return;
    }
    this.#answered = answered;
    this.#host.command({ kind: 'may-rotate', isOutdated: afterMs > 0 }, (allowed) => {
      if (allowed?.ok) this.#renew(afterMs);
      else this.#end(allowed);
    });
  }

  abort(): void {
    this.#end(undefined);
  }

  #renew(afterMs: number): void {
    const { present, madeMs } = this.#machine.keys;
    const nowMs = this.#machine.now().wallMs;
    const keys = {
      present: `${this.#prefix}-${++this.#count}`,
      before: present,
      madeMs: Math.max(nowMs - (nowMs % SECOND_MS), madeMs + SECOND_MS, afterMs + SECOND_MS),
    };
    this.#store(keys, () => {
      this.#machine.keys = keys;
      this.#host.command({ kind: 'rotated', descriptor: this.#machine.descriptor }, this.#end);
    });
  }

  readonly #end: Answered<Result> = (response) => {
    const answered = this.#answered;
    this.#answered = undefined;
    answered?.(response);
  };
}
