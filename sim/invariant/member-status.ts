// Checks that what a node reports about the members follows from the `node` records that it holds:
// who is a member, replaced or removed, each one's keys, name, version and aliases, and which shared
// settings differ. The host must have been told the same members, and the log the same drift.
// Misses: which member is displaced; a replaced node that is left out, since that list is bounded.

import { registerValue } from '../../core/crdt/lattice.ts';
import type { StoredRecord } from '../../core/crdt/record.ts';
import type { Fingerprints } from '../../core/gossip/contract.ts';
import { descriptorFromRecord, nonceIssuerId } from '../../core/gossip/members/descriptor.ts';
import type { MembershipView } from '../../core/gossip/members/membership.ts';
import { settingsDrift } from '../../core/gossip/versions/settings-drift.ts';
import { toHex } from '../../core/lib/bytes.ts';
import type { Json, JsonObject } from '../../core/lib/json.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { Checker, Finding, Observed } from '../check/checker.ts';
import { difference } from '../check/difference.ts';
import { nodeFinding } from '../check/explanation.ts';
import { type Judge, perTraffic, type Traffic } from '../check/traffic.ts';
import type { Effect } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'the status of a member matches its record';

class Process implements Judge {
  readonly #traffic: Traffic;
  readonly #membership: MembershipView;
  readonly #records = new Map<string, StoredRecord>();
  #admitted: Extract<Effect, { kind: 'members' }> | undefined;
  #fingerprints: Fingerprints;
  #loggedDrift = '';
  /** It has set aside a damaged `node` record. */
  #hasLostRecord = false;

  constructor(traffic: Traffic, { nodes }: WorldView, node: number) {
    this.#traffic = traffic;
    this.#membership = traffic.gossip.membership;
    this.#fingerprints = nodes[node]!.policy.fingerprints ?? {};
    for (const record of nodes[node]!.disk.select({ kind: 'node', limit: LIMITS.members }))
      this.#records.set(record.id, record);
  }

  judge({ node, input, effects }: Observed<'step'>, world: WorldView): Finding | undefined {
    let isChanged = input.kind === 'configure';
    if (input.kind === 'configure') this.#fingerprints = input.policy.fingerprints ?? {};
    for (const effect of effects) isChanged = this.#follow(effect) || isChanged;
    const { hasNewMembers } = this.#traffic;
    if (!this.#membership.isLoaded || !(isChanged || hasNewMembers)) return undefined;
    world.judged();
    let error = this.#hostError() ?? this.#driftError();
    for (const record of this.#records.values()) error ??= this.#recordError(record);
    if (error === undefined || world.excused('disk-repair', this.#hasLostRecord)) return undefined;
    return nodeFinding(world, INVARIANT, node, `misreports the members: ${error}`);
  }

  /** Returns true if a `node` record has changed. */
  #follow(effect: Effect): boolean {
    if (effect.kind === 'members') this.#admitted = effect;
    if (effect.kind === 'log' && effect.message.startsWith('shared settings'))
      this.#loggedDrift = (effect.fields['settings'] as string | undefined) ?? '';
    if (effect.kind !== 'persist') return false;
    this.#hasLostRecord ||= effect.forget.some(({ kind }) => kind === 'node');
    const records = effect.records.filter(({ kind }) => kind === 'node');
    for (const record of records) this.#records.set(record.id, record);
    return records.length > 0;
  }

  #recordError(record: StoredRecord): string | undefined {
    const { self, members, removed, replaced, announcements } = this.#membership;
    const { id, fields } = record;
    const isRemoved = fields['status'] === 'removed';
    const descriptor = descriptorFromRecord(record);
    const successor = objectIn(record, 'descriptor')['replacedBy'];
    const isMember = !isRemoved && id !== self.node && descriptor !== undefined && !successor;
    const { protocol = 0, label } = objectIn(record, 'announcement');
    const aliases = [...members.keys()]
      .flatMap((other) => listIn(this.#records.get(other), 'aliases') as [string, string][])
      .flatMap(([node, url]) => (node === id ? url : []));
    const issuer = this.#membership.withIssuer(toHex(nonceIssuerId(id)));
    const error =
      difference(`the removal of ${id}`, removed.has(id), isRemoved) ??
      difference(`the membership of ${id}`, members.has(id), isMember) ??
      difference(`the nonce ownership of ${id}`, issuer === id, isMember) ??
      difference(
        `the alias list of ${id}`,
        textOf(this.#membership.aliasesOf(id)),
        textOf(aliases),
      );
    if (error !== undefined || id === self.node || isRemoved) return error;
    return (
      difference(`the successor of ${id}`, replaced.get(id)?.successor ?? successor, successor) ??
      difference(`the protocol of ${id}`, announcements.of(id).protocol, protocol) ??
      difference(
        `the name of ${id}`,
        announcements.labelOf(id)?.name,
        (label as JsonObject)?.['name'],
      ) ??
      // A record may return to keys from before a rotation.
      difference(
        `the use of old keys of ${id}`,
        isMember && members.get(id)!.madeMs < descriptor.madeMs,
        false,
      )
    );
  }

  #hostError(): string | undefined {
    const { members, replaced, removed, isOffline } = this.#membership;
    const { members: admitted = [], leaving = [], removed: refused = [] } = this.#admitted ?? {};
    const former = [...replaced.values()].map(({ descriptor }) => descriptor);
    const keys = (all: typeof admitted) => textOf(all.map(({ node, kem }) => `${node} ${kem}`));
    const staying = admitted.filter(({ node }) => !leaving.includes(node));
    const expected = isOffline ? [] : [...members.values(), ...former];
    const isComplete = !isOffline && removed.size <= LIMITS.removedMembers;
    return (
      difference("the host's member list", keys(staying), keys(expected)) ??
      (isComplete
        ? difference(
            "the host's removal list",
            textOf([...refused, ...leaving]),
            textOf([...removed]),
          )
        : undefined)
    );
  }

  #driftError(): string | undefined {
    const own = this.#fingerprints;
    const differing = this.#membership.peers.flatMap((peer) => {
      const theirs = (objectIn(this.#records.get(peer), 'announcement')['settings'] ??
        {}) as JsonObject;
      const names = Object.keys(own).filter((name) => name in theirs && theirs[name] !== own[name]);
      return names.map((name) => [name, peer] as const);
    });
    const reported = settingsDrift(this.#membership).flatMap(({ setting, nodes }) =>
      nodes.map(({ node }) => `${setting},${node}`),
    );
    const settings = textOf(differing.map(([name]) => name));
    return (
      difference('the drift', textOf(reported), textOf(differing.map(String))) ??
      difference('the logged drift', this.#loggedDrift, settings)
    );
  }
}

export function memberStatus(): Checker {
  const hooks = perTraffic((traffic, world, node) => new Process(traffic, world, node));
  return { name: 'member-status', assumesHonestPeers: true, ...hooks };
}

function objectIn(record: StoredRecord | undefined, field: string): JsonObject {
  return (registerValue(record?.fields[field]) ?? {}) as JsonObject;
}

function listIn(record: StoredRecord | undefined, field: string): readonly Json[] {
  return (registerValue(record?.fields[field]) ?? []) as Json[];
}

function textOf(items: readonly string[]): string {
  return [...new Set(items)].sort().join(', ');
}
