// Rotates a running node's KEM key, when an operator asks or when a peer knows a later key than our
// database has. The core decides whether the node may rotate (core/features/cluster/rotation.ts).
// Invariants: one rotation runs at a time. A key is durable before it is used, and in use before it
// is announced, so the next start finishes a rotation that was interrupted.

import type { NodeDescriptor } from '../../gossip/members/descriptor.ts';
import type { Answered } from '../../runtime/host/host.ts';
import type { CommandOf } from '../../runtime/module.ts';
import { type Result, refusal } from '../../runtime/result.ts';
import type { cluster } from './module.ts';

/** If `store` or `use` fails, the shell must stop the node and call `abort` instead of `done`. */
export interface RotationPorts<Keys> {
  command(command: CommandOf<typeof cluster>, answered: Answered<Result>, by?: string): void;
  wallMs(): number;
  /** Describes the keys in use. */
  descriptor(): NodeDescriptor;
  /** Returns a new key together with the current one. Throws if `createdMs` is out of range. */
  generate(createdMs: number): Keys;
  store(keys: Keys, done: () => void): void;
  use(keys: Keys, done: () => void): void;
  report(outcome: RenewalOutcome, details?: { readonly reason: string }): void;
}

/** The result of replacing an outdated key. */
export type RenewalOutcome = 'renewed' | 'failed';

/** The resolution of a key's creation time, which is stored in a certificate. */
const SECOND_MS = 1000;

export class Rotation<Keys> {
  readonly #ports: RotationPorts<Keys>;
  /** Set while a rotation is in progress. */
  #answered: Answered<Result> | undefined;

  constructor(ports: RotationPorts<Keys>) {
    this.#ports = ports;
  }

  /** Rotates for operator `by`. Responds with the new descriptor or an error. */
  run(answered: Answered<Result>, by?: string): void {
    const message = 'a key rotation is already in progress';
    if (this.#answered === undefined) this.#begin(answered, undefined, by);
    else answered(refusal('rotation_pending', message, 'wait for it to finish'));
  }

  /** A peer knows a later descriptor of this node, so our database was restored or copied. */
  renew(later: NodeDescriptor): void {
    // The report may predate the last renewal.
    if (this.#answered !== undefined || later.madeMs < this.#ports.descriptor().madeMs) return;
    this.#begin((result) => result && this.#renewed(result), later);
  }

  /** The node has stopped. Ends the rotation in progress without a response. */
  abort(): void {
    this.#end(undefined);
  }

  #begin(answered: Answered<Result>, later: NodeDescriptor | undefined, by?: string): void {
    this.#answered = answered;
    this.#ports.command({ kind: 'may-rotate', ...(later && { later }) }, (result) => {
      if (!result?.ok) this.#end(result);
      else this.#replaceKey(later?.madeMs ?? 0, by);
    });
  }

  /** `knownMs` is the creation time of the later key that a peer knows, or 0. */
  #replaceKey(knownMs: number, by: string | undefined): void {
    const ports = this.#ports;
    // Peers keep the latest key, so this one must be the latest even if our clock is behind.
    const minMs = Math.max(ports.descriptor().madeMs, knownMs) + SECOND_MS;
    const createdMs = Math.max(ports.wallMs(), minMs);
    let keys: Keys;
    try {
      keys = ports.generate(createdMs - (createdMs % SECOND_MS));
    } catch (error) {
      const fix = "check this node's clock; it is, or once was, set far in the future";
      this.#end(refusal('conflict', `cannot rotate the key: ${(error as Error).message}`, fix));
      return;
    }
    const announce = (): void => {
      ports.command({ kind: 'rotated', descriptor: ports.descriptor() }, this.#end, by);
    };
    ports.store(keys, () => ports.use(keys, announce));
  }

  #renewed(result: Result): void {
    if (result.ok) this.#ports.report('renewed');
    else if (!result.details['isDuplicate']) this.#ports.report('failed', { reason: result.error });
  }

  readonly #end: Answered<Result> = (result) => {
    const answered = this.#answered;
    this.#answered = undefined;
    answered?.(result);
  };
}
