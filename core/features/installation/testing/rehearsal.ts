// Journals of another history: what a copy of a node has withdrawn, and the node itself has not.

import type { Draft } from '../../../crdt/record.ts';
import { type Command, SCHEMA } from '../../../modules.ts';
import { entriesFor } from '../../../runtime/journal.ts';
import { type Client, type JsonBody, type Reply, read } from '../../../testing/client.ts';
import { accepted } from '../../../testing/expect.ts';
import { Rig } from '../../../testing/rig.ts';

export const TOKEN = 'A'.repeat(43);
export const OTHER_TOKEN = 'B'.repeat(43);
export const FINGERPRINT = 'C'.repeat(43);

export function send(rig: Rig, command: Command): Reply {
  return read(rig.administer(command)!);
}

export function run(rig: Rig, command: Command): JsonBody {
  return accepted(send(rig, command)).body;
}

export function journalOf({ database }: Rig): readonly Draft[] {
  return entriesFor(SCHEMA, { records: [...database.values()], forget: [] }, 0);
}

/** The journal of a copy whose clock is a second ahead. The client uses that copy during `act`. */
export function rehearse(rig: Rig, act: (copy: Rig) => void, client?: Client): readonly Draft[] {
  const { database, metadata, policy, now } = rig;
  const copy = new Rig({
    database: new Map(database),
    metadata,
    policy,
    wallMs: now.wallMs + 1000,
  });
  if (client) client.rig = copy;
  act(copy);
  if (client) client.rig = rig;
  return journalOf(copy);
}

/** Creates the administrator `root`, and `jane`, who also has a client certificate. */
export function withOperators(rig: Rig = new Rig()): Rig {
  const create = { kind: 'create-operator', credential: TOKEN } as const;
  run(rig, { ...create, operator: 'root', name: 'root', role: 'administrator' });
  run(rig, { ...create, operator: 'jane', name: 'jane', role: 'ca_ra', certificate: FINGERPRINT });
  return rig;
}

export function useToken(rig: Rig, operator = 'jane', credential: string = TOKEN): Reply {
  return send(rig, { kind: 'identify', proof: { kind: 'token', operator, credential } });
}
