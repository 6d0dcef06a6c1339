// Creates an EAB key as an operator does, and registers accounts with it.
// Invariant: every key has the same secret, so a test only needs its ID.

import { toBase64Url } from '../../../lib/bytes.ts';
import { Client, type Reply, read } from '../../../testing/client.ts';
import { accepted } from '../../../testing/expect.ts';
import type { Rig } from '../../../testing/rig.ts';
import type { NewEabKey } from '../accounts/commands.ts';

export const KID = 'team';
export const SECRET = new Uint8Array(32).fill(7);

export function createKey(rig: Rig, key: Partial<NewEabKey>): Reply {
  const secret = toBase64Url(SECRET);
  return read(rig.administer({ kind: 'create-eab', kid: KID, secret, isShared: true, ...key })!);
}

export function registerWithKey(client: Client, kid: string = KID): Reply {
  return client.register({ externalAccountBinding: client.binding(kid, SECRET) });
}

export function boundClient(rig: Rig): Client {
  const client = new Client(rig);
  accepted(registerWithKey(client), 201);
  return client;
}
