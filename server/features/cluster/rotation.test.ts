// The steps of a rotation, their order, and what happens when one fails halfway.

import { randomBytes } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { httpStatus } from '../../../core/admin/response.ts';
import type { Command } from '../../../core/modules.ts';
import { done, type Result, refusal } from '../../../core/runtime/result.ts';
import {
  makeNodeKeys,
  type NodeKeys,
  nodeKeyMetadata,
  readNodeKeys,
} from '../../../io/peer/identity/node-keys.ts';
import type { Batch } from '../../../io/store/store.ts';
import type { Driver } from '../../driver.ts';
import { createRotation, type KeyRotation } from './rotation.ts';

const NOW = Date.UTC(2026, 0, 1);
const SECRET = new Uint8Array(randomBytes(32));
const KEYS = makeNodeKeys('http://a.test', NOW);

/** A fake node for a rotation, which records calls and fails on demand. */
class Host {
  readonly did: string[] = [];
  readonly metadata = new Map<string, string>();
  renewed: NodeKeys | undefined;
  announced: Command | undefined;
  failure: unknown;
  readonly logged: string[] = [];
  readonly rotation: KeyRotation;
  readonly #breaks: string;
  readonly #verdict: Result;

  constructor(breaks = '', verdict: Result = done({})) {
    this.#breaks = breaks;
    this.#verdict = verdict;
    this.rotation = createRotation(this, {
      keys: KEYS,
      wallMs: () => NOW,
      notices: { log: (level, line) => this.logged.push(`${level} ${line}`) },
      keep: (keys) => this.#do('commit', () => this.#store(nodeKeyMetadata(keys, SECRET))),
      channel: {
        renew: (keys) =>
          this.#do('renew', () => {
            this.renewed = keys;
          }),
      },
    });
  }

  readonly command = (async (command: Command): Promise<Result | undefined> => {
    this.did.push(command.kind);
    if (command.kind === 'may-rotate') return this.#verdict;
    this.announced = command;
    return done({ announced: true });
  }) as Driver['command'];

  readonly fail = (error: unknown): void => {
    this.failure = error;
  };

  run(): Promise<Result | undefined> {
    return new Promise((resolve) => this.rotation.run(resolve));
  }

  /** The fakes do no I/O, so a renewal ends within one turn of the event loop. */
  async renew(madeMs: number): Promise<void> {
    this.rotation.renew({ ...KEYS.descriptor, madeMs });
    await setImmediate();
  }

  #store(meta: Batch['meta']): void {
    for (const [name, entry] of meta) this.metadata.set(name, entry!);
  }

  async #do(what: string, work: () => void): Promise<void> {
    this.did.push(what);
    if (what === this.#breaks) throw new Error(`no ${what}`);
    work();
  }
}

test('a rotation that the core rejects is not carried out', async () => {
  const verdict = refusal('rotation_pending', 'not yet', 'wait');
  const host = new Host('', verdict);
  assert.is(await host.run(), verdict);
  assert.equal(host.did, ['may-rotate']);
});

test('a key that could not be stored is never used, and the node restarts', async () => {
  const host = new Host('commit');
  assert.is(await host.run(), undefined);
  assert.equal(host.did, ['may-rotate', 'commit']);
  assert.match(String(host.failure), 'no commit');
});

test('a closed channel does not announce the key, and the next start loads it', async () => {
  const host = new Host('renew');
  assert.is(await host.run(), undefined);
  assert.equal(host.did, ['may-rotate', 'commit', 'renew']);
  assert.match(String(host.failure), 'no renew');
  assert.is.not(readNodeKeys(host.metadata, SECRET)!.descriptor.kem, KEYS.descriptor.kem);
});

test('a concurrent rotation is rejected, but a later one is not', async () => {
  const host = new Host();
  const [first, second] = await Promise.all([host.run(), host.run()]);
  assert.equal([httpStatus(first!), httpStatus(second!)], [200, 409]);
  assert.ok((await host.run())?.ok);
});

test('the key is durable before it is used, and used before it is announced', async () => {
  const host = new Host();
  assert.ok((await host.run())?.ok);
  assert.equal(host.did, ['may-rotate', 'commit', 'renew', 'rotated']);
  const stored = readNodeKeys(host.metadata, SECRET)!;
  assert.equal(host.renewed, stored);
  assert.equal(host.announced, { kind: 'rotated', descriptor: stored.descriptor });
  assert.equal(stored.kemSeeds[1], KEYS.kemSeeds[0]);
  assert.is(stored.descriptor.node, KEYS.descriptor.node);
  assert.ok(stored.descriptor.madeMs > KEYS.descriptor.madeMs);
});

test('a new key can be dated after one that a peer knows, whatever the clock says', async () => {
  const host = new Host();
  const createdMs = NOW + 86_400_000;
  await host.renew(createdMs);
  assert.ok(readNodeKeys(host.metadata, SECRET)!.descriptor.madeMs > createdMs);
});

test('a key whose descriptor cannot be built is rejected with an error', async () => {
  const host = new Host();
  await host.renew(Number.MAX_SAFE_INTEGER);
  assert.equal(host.did, ['may-rotate']);
  assert.match(host.logged.join(), /^warn the database predates .* could not be generated$/);
});

test('an outdated node rotates once for each later key', async () => {
  const host = new Host();
  for (const n of [1, 2, 2]) await host.renew(NOW + n * 86_400_000);
  assert.is(host.did.filter((what) => what === 'commit').length, 2);
  assert.is(host.logged.filter((line) => /^warn .*generated a new key$/.test(line)).length, 2);
});

test('the next rotation begins with the keys of the last one', async () => {
  const host = new Host();
  await host.run();
  const first = host.renewed!;
  await host.run();
  assert.equal(host.renewed!.kemSeeds[1], first.kemSeeds[0]);
  assert.ok(host.renewed!.descriptor.madeMs > first.descriptor.madeMs);
});

test.run();
