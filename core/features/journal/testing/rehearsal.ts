// Journals of another history: what a copy of a node has withdrawn, and the node itself has not.

import type { Draft } from '../../../crdt/record.ts';
import { DAY_MS, formatTime } from '../../../lib/time.ts';
import { type Command, SCHEMA } from '../../../modules.ts';
import { entriesFor } from '../../../runtime/journal.ts';
import {
  administer,
  Client,
  type JsonBody,
  path,
  type Reply,
  serialIn,
} from '../../../testing/client.ts';
import { accepted } from '../../../testing/expect.ts';
import { Rig } from '../../../testing/rig.ts';

export const TOKEN = 'A'.repeat(43);
export const OTHER_TOKEN = 'B'.repeat(43);
export const FINGERPRINT = 'C'.repeat(43);

export function run(rig: Rig, command: Command): JsonBody {
  return accepted(administer(rig, command)).body;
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

/** Issues a certificate, which a copy then revokes. */
export function withRevocation(
  rig: Rig,
  reason: number,
): { readonly serial: string; readonly entries: readonly Draft[] } {
  const serial = serialIn(Client.registered(rig).certificate(['a.example']).url);
  return {
    serial,
    entries: rehearse(rig, (copy) => run(copy, { kind: 'revoke', serial, reason })),
  };
}

/** The journal of a copy on which the client has deactivated its account. */
export function deactivation(client: Client): readonly Draft[] {
  return rehearse(
    client.rig,
    () => accepted(client.post(path(client.kid), { status: 'deactivated' })),
    client,
  );
}

/** The journal of a copy on which the client has changed its key. */
export function keyChange(client: Client): readonly Draft[] {
  const change = client.keyChange(new Client(client.rig));
  return rehearse(client.rig, () => accepted(client.post('/acme/key-change', change)), client);
}

/** A new node with a finalized order that renews daily for 30 days. `url` is the order's. */
export function withAutoRenewal(): {
  readonly rig: Rig;
  readonly client: Client;
  readonly order: JsonBody;
  readonly url: string;
} {
  const autoRenewal = { minLifetimeMs: DAY_MS, maxDurationMs: 365 * DAY_MS };
  const rig = new Rig({ policy: { autoRenewal, retentionMs: 30 * DAY_MS } });
  const client = Client.registered(rig);
  const end = formatTime(rig.now.wallMs + 30 * DAY_MS);
  const renewal = { 'end-date': end, lifetime: 86_400, 'allow-certificate-get': true };
  const created = client.order(['a.example'], { 'auto-renewal': renewal });
  client.prove(created.body);
  const order = client.finalize(created.body).body;
  return { rig, client, order, url: created.header('location')! };
}

/** Creates the administrator `root`, and `jane`, who also has a client certificate. */
export function withOperators(rig: Rig = new Rig()): Rig {
  const create = { kind: 'create-operator', credential: TOKEN } as const;
  run(rig, { ...create, operator: 'root', name: 'root', role: 'administrator' });
  run(rig, { ...create, operator: 'jane', name: 'jane', role: 'ca_ra', certificate: FINGERPRINT });
  return rig;
}

export function useToken(rig: Rig, operator = 'jane', credential: string = TOKEN): Reply {
  return administer(rig, { kind: 'identify', proof: { kind: 'token', operator, credential } });
}
