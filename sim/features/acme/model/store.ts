// The model's copy of one node's records, durable or not: loaded from disk at each start and
// updated by each persist. It keeps what the last persist replaced, so that a response can be
// checked against the state before it.
// Invariant: a function of the node's disk and effects.

import { keyText, type RecordKey, type StoredRecord } from '../../../../core/crdt/record.ts';
import type { Policy } from '../../../../core/features/acme/policy.ts';
import { NO_KEY } from '../../../../core/features/acme/records/enrolled.ts';
import { KEY } from '../../../../core/features/acme/records/kinds.ts';
import {
  accountKey,
  authorizationSpec,
  orderSpec,
} from '../../../../core/features/acme/records/records.ts';
import type { Observed } from '../../../check/checker.ts';
import type { DiskView } from '../../../world/observation.ts';
import type { NodeView, WorldView } from '../../../world/world.ts';
import { POLICY } from '../policy.ts';
import type { ModelStore } from './types.ts';

/** What the stores of all nodes share. */
export interface Shared {
  /** By key thumbprint, the account that the key created. Its id is the same on every node. */
  readonly origins: Map<string, string>;
  /** Whether a version of a record was lost with a disk, while others of its commit may remain. */
  readonly wasLost: (kind: string, id: string) => boolean;
}

/** Returns a function that creates the store of each process in one run. */
export function modelStores() {
  const origins = new Map<string, string>();
  return ({ node, disk }: Observed<'start'>, { nodes, ledger }: WorldView): NodeModelStore => {
    const wasLost = (kind: string, id: string): boolean =>
      ledger.damagedKeys.has(`${kind}/${id}`) ||
      ledger.writesOf({ kind, id }).some(({ isLost }) => isLost);
    return new NodeModelStore(disk, { origins, wasLost }, nodes[node]);
  };
}

export class NodeModelStore implements ModelStore {
  readonly node: string;
  policy: Policy;
  readonly #shared: Shared;
  readonly #rows = new Map<string, StoredRecord>();
  /** The records that the last persist replaced, kept until `settle`. */
  #before = new Map<string, StoredRecord | undefined>();
  #looksBack = false;
  /** Record IDs by search term. */
  readonly #index = new Map<string, Set<string>>();

  constructor(
    disk: DiskView,
    shared: Shared,
    { id = '', policy = POLICY }: Partial<NodeView> = {},
  ) {
    this.node = id;
    this.policy = policy;
    this.#shared = shared;
    for (const record of disk.records()) this.#put(record);
  }

  get(kind: string, id: string): StoredRecord | undefined {
    const key = `${kind}/${id}`;
    if (this.#looksBack && this.#before.has(key)) return this.#before.get(key);
    return this.#rows.get(key);
  }

  accountsOf(thumbprint: string): readonly StoredRecord[] {
    const origin = this.createdBy(thumbprint);
    this.#add(`key ${thumbprint}`, origin);
    // After a key change, only this row leads from the new key to its account, and only to one.
    const row = this.get('key', thumbprint);
    const isLost = row
      ? this.#isLost('account', KEY.read(row, 'account')!)
      : this.#isLost('key', thumbprint);
    return this.#find('account', `key ${thumbprint}`).filter(({ id }) => !isLost || id === origin);
  }

  createdBy(thumbprint: string): string | undefined {
    return this.#shared.origins.get(thumbprint);
  }

  authorizationsOf(account: string): readonly StoredRecord[] {
    return this.#find('authorization', `account ${account}`);
  }

  ordersReplacing(serial: string): readonly StoredRecord[] {
    return this.#find('order', `replaces ${serial}`);
  }

  renewalsOf(order: string): readonly StoredRecord[] {
    return this.#find('order', `renews ${order}`);
  }

  /** Applies one persist effect. */
  apply(records: readonly StoredRecord[], forget: readonly RecordKey[]): void {
    const keys = [...records, ...forget].map(keyText);
    this.#before = new Map(keys.map((key) => [key, this.#rows.get(key)]));
    for (const record of records) this.#put(record);
    for (const key of forget) this.#rows.delete(keyText(key));
  }

  /** Discards the state from before the last persist. */
  settle(): void {
    if (this.#before.size > 0) this.#before = new Map();
  }

  /** Runs `judge` against the state before the last persist. */
  lookingBack<T>(judge: () => T): T {
    this.#looksBack = true;
    const result = judge();
    this.#looksBack = false;
    return result;
  }

  #isLost(kind: string, id: string): boolean {
    return this.#shared.wasLost(kind, id) && this.get(kind, id) === undefined;
  }

  #put(record: StoredRecord): void {
    this.#rows.set(keyText(record), record);
    const { kind, id, fields } = record;
    // The account may have held this key only in a version that this node never received.
    if (kind === 'key') this.#add(`key ${id}`, KEY.read(record, 'account'));
    if (kind === 'authorization') this.#add(`account ${authorizationSpec(record).account}`, id);
    if (kind === 'order') {
      const { replaced, renewalOf } = orderSpec(record);
      this.#add(renewalOf === undefined ? `replaces ${replaced}` : `renews ${renewalOf}`, id);
    }
    if (kind !== 'account') return;
    const { thumbprint } = accountKey(record);
    // All enrolled accounts have this one, so it identifies none.
    if (thumbprint === NO_KEY.thumbprint) return;
    this.#add(`key ${thumbprint}`, id);
    if ((fields['key'] as { version: number }).version === 1)
      this.#shared.origins.set(thumbprint, id);
  }

  #add(term: string, id: string | undefined): void {
    if (id !== undefined) this.#index.getOrInsert(term, new Set()).add(id);
  }

  #find(kind: string, term: string): readonly StoredRecord[] {
    return [...(this.#index.get(term) ?? [])].flatMap((id) => this.get(kind, id) ?? []);
  }
}
