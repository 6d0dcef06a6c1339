// Connects key rotation (core/features/cluster/key-rotator.ts) to real keys, the database and the peer channel.

import { Rotation } from '../../../core/features/cluster/key-rotator.ts';
import type { Channel } from '../../../io/peer/channel/channel.ts';
import { type NodeKeys, rotateKemKey } from '../../../io/peer/identity/node-keys.ts';
import type { PeerLog } from '../../../io/peer/peer-log.ts';
import type { Driver } from '../../driver.ts';

export type KeyRotation = Rotation<NodeKeys>;

export interface RotationOptions {
  /** The keys in the database. */
  readonly keys: NodeKeys;
  /** Stores new keys durably. */
  readonly keep: (keys: NodeKeys) => Promise<void>;
  readonly channel: Pick<Channel, 'renew'>;
  readonly wallMs: () => number;
  readonly notices: Pick<PeerLog, 'log'>;
}

const MESSAGES = {
  renewed: "the database predates this node's latest KEM key; generated a new key",
  failed: "the database predates this node's latest KEM key, and a new key could not be generated",
} as const;

export function createRotation(
  driver: Pick<Driver, 'command' | 'fail'>,
  { keys: initial, keep, channel, wallMs, notices }: RotationOptions,
): KeyRotation {
  let current = initial;
  // After an error the stored key is unknown, so the node restarts from the database.
  const fail = (error: unknown): void => {
    driver.fail(error);
    rotation.abort();
  };
  const rotation: KeyRotation = new Rotation({
    command: (command, answered, by) => driver.command(command, by).then(answered).catch(fail),
    wallMs,
    descriptor: () => current.descriptor,
    generate: (createdMs) => rotateKemKey(current, createdMs),
    store: (keys, done) => void keep(keys).then(done).catch(fail),
    use: (keys, done) => {
      current = keys;
      channel.renew(keys).then(done).catch(fail);
    },
    report: (outcome, details) => notices.log('warn', MESSAGES[outcome], undefined, details),
  });
  return rotation;
}
