// A running node gets a new KEM key: asked for by an operator, or because somebody knows a later one
// than its database has; allowed by the core, made here.
// Invariant: a key is durable before anybody hears of it, and can be used before anybody uses it;
// a rotation that ends half-way is finished by the next start, for the database has the key.
// Never here: when a node may have a new key (core/cluster/rotation.ts).

import type { NodeDescriptor } from '../../core/gossip/descriptor.ts';
import { type Result, refusal } from '../../core/runtime/result.ts';
import type { Channel } from '../../io/channel/channel.ts';
import type { Driver } from '../../io/driver/driver.ts';
import { type NodeKeys, nodeKeyFacts, rotateKemKey } from '../../io/identity/node-keys.ts';
import type { Store } from '../../io/store/store.ts';
import type { Notices } from '../peer/peer-log.ts';

export interface RotationOptions {
  /** As they are in the database. */
  readonly keys: NodeKeys;
  readonly clusterSecret: Uint8Array;
  readonly store: Pick<Store, 'commit'>;
  readonly channel: Pick<Channel, 'renew'>;
  /** Wall clock, Unix ms. */
  readonly nowMs: () => number;
  readonly notices: Pick<Notices, 'say'>;
}

/** Times that a process may find its database outdated: a backup is restored once, a copy goes on. */
const MAX_RENEWALS = 2;
const RENEWED = "the database predates this node's latest KEM key; generated a new key";
const NOT_RENEWED =
  "the database predates this node's latest KEM key, and a new key could not be generated";
const COPY_RUNS =
  'peers keep reporting a newer KEM key for this node; if another node is running with a ' +
  'copy of this database, stop it and start it with an empty one';

export class Rotation {
  readonly #options: RotationOptions;
  #keys: NodeKeys;
  #isUnderWay = false;
  #renewals = 0;

  constructor(options: RotationOptions) {
    this.#options = options;
    this.#keys = options.keys;
  }

  /**
   * Answers with the new descriptor, or says why there is none; undefined when the node stopped
   * before it was done. `afterMs`: when a key was made that is known elsewhere, Unix ms.
   */
  async run(
    driver: Pick<Driver, 'command' | 'fail'>,
    { afterMs = 0, by }: { readonly afterMs?: number; readonly by?: string | undefined } = {},
  ): Promise<Result | undefined> {
    if (this.#isUnderWay) {
      return refusal(
        'rotation_pending',
        'a key rotation is already in progress',
        'wait for it to finish',
      );
    }
    this.#isUnderWay = true;
    try {
      const answer = await driver.command({ kind: 'may-rotate', isOutdated: afterMs > 0 });
      return answer?.ok ? await this.#rotate(driver, afterMs, by) : answer;
    } finally {
      this.#isUnderWay = false;
    }
  }

  /** Somebody has shown a later descriptor of this node: an old backup was restored. */
  async renew(driver: Pick<Driver, 'command' | 'fail'>, { madeMs }: NodeDescriptor): Promise<void> {
    const { notices } = this.#options;
    if (this.#isUnderWay) return;
    if (this.#renewals >= MAX_RENEWALS) {
      notices.say('error', COPY_RUNS, undefined);
      return;
    }
    const answer = await this.run(driver, { afterMs: madeMs });
    if (answer?.ok) {
      this.#renewals++;
      notices.say('warn', RENEWED, undefined);
    } else if (answer !== undefined) {
      notices.say('warn', NOT_RENEWED, undefined, { reason: answer.error });
    }
  }

  async #rotate(
    driver: Pick<Driver, 'command' | 'fail'>,
    afterMs: number,
    by: string | undefined,
  ): Promise<Result | undefined> {
    const { clusterSecret, store, channel, nowMs } = this.#options;
    let keys: NodeKeys;
    try {
      keys = rotateKemKey(this.#keys, Math.max(nowMs(), afterMs + 1000));
    } catch (error) {
      return refusal(
        'conflict',
        `cannot rotate the key: ${(error as Error).message}`,
        "check this node's clock; it is, or once was, set far in the future",
      );
    }
    try {
      await store.commit({ records: [], forget: [], meta: nodeKeyFacts(keys, clusterSecret) });
      this.#keys = keys;
      await channel.renew(keys);
    } catch (error) {
      // Which key is in the database nobody knows any more: the node begins anew from what is there.
      driver.fail(error);
      return undefined;
    }
    return driver.command({ kind: 'rotated', descriptor: keys.descriptor }, by);
  }
}
