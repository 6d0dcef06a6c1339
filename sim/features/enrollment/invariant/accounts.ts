// Checks the accounts of devices: none of them can be used over ACME, and once the nodes have
// converged, a single-use key has left at most one valid account, with or without a key of its own.

import { registerMember } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { ACCOUNT } from '../../../../core/features/acme/records/kinds.ts';
import { type Checker, type Finding, on } from '../../../check/checker.ts';
import { recordFinding } from '../../../check/explanation.ts';
import type { MarkName } from '../../../check/marks.ts';
import { readField } from '../../../check/read-field.ts';
import type { NodeView, WorldView } from '../../../world/world.ts';
import { metadataOf } from '../../acme/client/exchange-metadata.ts';
import { accountStatusOf } from '../../acme/model/model.ts';
import { keyWithId } from '../keys.ts';
import { SINGLE_USE } from '../model.ts';

const KEYLESS = 'no ACME request succeeds for a keyless account';

export function keylessAccounts(): Checker {
  /** The keyless account that each open call names. */
  const named = new Map<number, string>();
  let refusals = 0;
  const hooks = on({
    call: ({ call, web }, { ledger }) => {
      const { account: id } = metadataOf(web);
      const [write] = id === undefined ? [] : ledger.writesOf({ kind: 'account', id });
      if (write && registerMember(write.record, 'made', 'enrollment')) named.set(call, id!);
    },
    reply: ({ call, node, reply }, world) => {
      const id = named.get(call);
      named.delete(call);
      if (id === undefined || reply.kind !== 'response') return undefined;
      world.judged();
      const { status, route } = reply.response;
      if (status === 403) refusals++;
      if (status >= 400) return undefined;
      return recordFinding(world, KEYLESS, node, id, `answers ${route} for ${id} with ${status}`);
    },
  });
  const marks = () => marksOf('an ACME request for a keyless account was refused', refusals);
  return { name: 'keyless-accounts', assumesHonestPeers: true, ...hooks, marks };
}

export function singleUseKeys(): Checker {
  const contested = new Set<string>();
  const judge = (world: WorldView, node: NodeView): Finding[] =>
    [...usersOn(node)].flatMap(([kid, accounts]) => {
      world.judged();
      if (accounts.length > 1) contested.add(kid);
      const get = node.disk.get.bind(node.disk);
      const valid = accounts.filter((account) => accountStatusOf({ get }, account) === 'valid');
      if (valid.length < 2 || mayLackUse(world, node, kid)) return [];
      const what = `has the valid accounts ${valid.map(({ id }) => id).join(' and ')} for ${kid}`;
      return recordFinding(world, SINGLE_USE, node.index, { kind: 'eab', id: kid }, what);
    });
  return {
    name: 'single-use-keys',
    assumesHonestPeers: true,
    ...on({}),
    atEnd: (world) => world.cluster.flatMap((node) => judge(world, node)).slice(0, 1),
    marks: () => marksOf('two nodes accepted a single-use key', contested.size),
  };
}

/** By the ID of a device's single-use key, the accounts that were created with it. */
function usersOn({ disk }: NodeView): ReadonlyMap<string, readonly StoredRecord[]> {
  const users = new Map<string, StoredRecord[]>();
  for (const account of disk.select({ kind: 'account', limit: Infinity })) {
    const key = keyWithId(readField(ACCOUNT, account, 'eab')?.kid);
    if (key?.isShared === false) users.getOrInsert(key.kid, []).push(account);
  }
  return users;
}

/** An account can outlive the disks that had recorded its use of the key. */
function mayLackUse({ ledger }: WorldView, { index, disk }: NodeView, id: string): boolean {
  if (disk.get('eab', id)?.fields['used'] !== undefined) return false;
  const uses = ledger.writesOf({ kind: 'eab', id }).filter(({ record }) => 'used' in record.fields);
  return uses.length > 0 && uses.every(({ record }) => ledger.mayLack(index, record));
}

function marksOf(name: MarkName, count: number): ReadonlyMap<string, number> {
  return new Map(count === 0 ? [] : [[name, count]]);
}
