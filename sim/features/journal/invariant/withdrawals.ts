// Checks that whatever took authority away on a host with a journal stays in force after its database
// is restored or emptied. Operators are judged by the node's answers to logins. All else is judged by
// the disk, at each start and whenever the record changes; other checkers tie answers to the disk.
// A held entry counts as reported, so its withdrawal must be on the disk only once it is released.
// Detects: a withdrawal that is not journaled or not replayed, or that yields to a peer's old version.
// Misses: an operator who comes back but never logs in; keys that a config file no longer lists.

import { keyText, type RecordKey, type StoredRecord } from '../../../../core/crdt/record.ts';
import type { ValueOf } from '../../../../core/modules.ts';
import { type Checker, type Finding, type Observed, on } from '../../../check/checker.ts';
import { includes, trueMs } from '../../../check/content.ts';
import { nodeFinding, recordFinding, recordText } from '../../../check/explanation.ts';
import { bodyOf } from '../../../check/response-body.ts';
import { perWrite, type Reply } from '../../../check/writes.ts';
import { lineageOf } from '../../../world/journal.ts';
import type { RowChange } from '../../../world/ledger-view.ts';
import type { WorldView } from '../../../world/world.ts';
import { isBehind } from '../../operators/rights.ts';
import { LISTED_MS, refusalBy, undoneField, withdraws } from './in-force.ts';

const INVARIANT = 'nothing withdrawn comes back';

/** By key, the versions that no other one includes. */
type Versions = Map<string, readonly StoredRecord[]>;

class Host {
  /** The withdrawals that its processes have stored, on any of its disks. */
  readonly stored: Versions = new Map();
  /** Those from before its database was last restored or emptied. */
  owed: Versions = new Map();
  /** The live operators that it dropped as deleted, without seeing a tombstone. */
  readonly dropped = new Set<StoredRecord>();
  /** The latest commit, which the process may not have acknowledged. */
  latest: readonly RowChange[] = [];
  /** Its database names a journal that is on another host. */
  mustWarn = false;
  startedMs = 0;
  shownMs = 0;

  note(record: StoredRecord, { schema }: WorldView): void {
    if (!withdraws(record)) return;
    const known = this.stored.get(keyText(record)) ?? [];
    if (known.some((other) => includes(schema, other, record))) return;
    const others = known.filter((other) => !includes(schema, record, other));
    this.stored.set(keyText(record), [...others, record]);
  }

  /** The operator discards what applying a journal leaves: removals, and expired certificates. */
  discardRest(nowMs: number): void {
    this.startedMs = nowMs + LISTED_MS;
    for (const versions of [this.stored, this.owed])
      for (const key of versions.keys()) if (key.startsWith('node/')) versions.delete(key);
  }

  acknowledge(world: WorldView): void {
    for (const { key, before, after } of this.latest) {
      if (after !== undefined) this.note(after, world);
      else if (before !== undefined && key.kind === 'operator') {
        for (const version of this.stored.get(keyText(key)) ?? []) this.dropped.add(version);
      }
    }
    this.latest = [];
  }
}

export function withdrawals(): Checker {
  const hosts: Host[] = [];
  const hostOf = (node: number): Host => (hosts[node] ??= new Host());
  const disks = on({
    start: (seen, world) =>
      world.options.journal === 1 ? begin(hostOf(seen.node), seen, world) : undefined,
    mark: ({ name, node }, world) => {
      if (name === 'a node started on a standby host') {
        hosts[node] = new Host();
        hosts[node].mustWarn = lineageOf(world.nodes[node]!.disk).named !== undefined;
      }
      if (name === 'a held removal was discarded') hostOf(node).discardRest(trueMs(world.nowUs));
      return name.startsWith('a held journal') ? judgeAll(hostOf(node), node, world) : undefined;
    },
    durable: (seen, world) => {
      if (world.options.journal === 0) return undefined;
      const host = hostOf(seen.node);
      host.acknowledge(world);
      host.latest = world.ledger.lastCommit;
      const keys = host.latest.flatMap(({ after }) => after ?? []);
      return judgeDisk(host, seen.node, keys, world);
    },
    crash: ({ node, point }) => {
      if (point.at === 'durable') hostOf(node).latest = [];
    },
    disk: ({ node, how }, world) => {
      const host = hostOf(node);
      host.acknowledge(world);
      // A clone is a new host.
      if (how === 'cloned') hosts[node] = new Host();
      else if (how !== 'damaged') host.owed = new Map(host.stored);
    },
  });
  const logins = perWrite((node, world) => ({
    reply: (reply) =>
      world.options.journal === 1 ? judgeLogin(hostOf(node), node, reply, world) : undefined,
  }));
  return {
    name: 'withdrawals',
    skipsIdleSteps: true,
    assumesHonestPeers: true,
    watches: [...new Set([...disks.watches, ...logins.watches])],
    observe: (seen, world) => logins.observe(seen, world) ?? disks.observe(seen, world),
    unsettled: (world) => {
      const holder = world.cluster.find(({ index, isReady, journal }) => {
        if (!isReady || !journal?.held.length) return false;
        const isReported = journal.held.some(({ isDormant }) => !isDormant);
        return isReported || lacksUnexpired(hostOf(index), index, world);
      });
      return holder && { reason: `n${holder.index} still holds a withdrawal` };
    },
  };
}

function begin(host: Host, { node, disk }: Observed<'start'>, world: WorldView) {
  host.acknowledge(world);
  host.startedMs = Math.max(host.startedMs, trueMs(world.nowUs));
  for (const record of disk.records()) host.note(record, world);
  if (host.mustWarn && !world.nodes[node]!.journal?.isMissing)
    return nodeFinding(world, INVARIANT, node, 'does not report that its journal is missing');
  host.mustWarn = false;
  return judgeAll(host, node, world);
}

function judgeAll(host: Host, node: number, world: WorldView) {
  host.shownMs = Math.max(host.shownMs, trueMs(world.nowUs), world.nodes[node]!.now().wallMs);
  return judgeDisk(host, node, keysOf(host.owed), world);
}

/** An entry may stay held without a finding only if its object has expired. */
function lacksUnexpired({ owed, shownMs }: Host, node: number, world: WorldView): boolean {
  const nowMs = trueMs(world.nowUs);
  const times = { startedMs: nowMs + LISTED_MS, shownMs: Math.max(shownMs, nowMs) };
  return judgeDisk({ owed, ...times }, node, keysOf(owed), world, []) !== undefined;
}

function keysOf(versions: Versions): readonly RecordKey[] {
  return [...versions.values()].map(([version]) => version!);
}

function judgeDisk(
  { owed, startedMs, shownMs }: Pick<Host, 'owed' | 'startedMs' | 'shownMs'>,
  node: number,
  keys: readonly RecordKey[],
  world: WorldView,
  held = world.nodes[node]!.journal?.held ?? [],
): Finding | undefined {
  if (owed.size === 0) return undefined;
  const { schema, ledger } = world;
  const database = { schema, disk: world.nodes[node]!.disk, startedMs, shownMs };
  for (const version of keys.flatMap((key) => owed.get(keyText(key)) ?? [])) {
    if (version.kind === 'operator') continue;
    world.judged();
    const field = undoneField(version, database);
    if (field === undefined) continue;
    const rows = [keyText(version), `revoked-serial/${version.id}`];
    const isHeld = held.some(({ entries }) => entries.some(({ id }) => id === version.id));
    if (world.excused('held-entry', isHeld)) continue;
    const isDamaged = rows.some((key) => ledger.damagedKeys.has(key));
    if (world.excused('lost-disk', isDamaged)) continue;
    const what = `had stored ${recordText(version)}, but its "${field}" is no longer in force`;
    return recordFinding(world, INVARIANT, node, version, what);
  }
  return undefined;
}

function judgeLogin(
  { owed, dropped }: Host,
  node: number,
  { input, response, after }: Reply,
  world: WorldView,
): Finding | undefined {
  if (input.kind !== 'command' || response.status !== 200) return undefined;
  const { command } = input;
  if (command.kind !== 'identify' && command.kind !== 'oidc-login') return undefined;
  const proof = command.kind === 'identify' ? command.proof : undefined;
  const admitted = bodyOf(response) as ValueOf<'oidc-login'>;
  const key = { kind: 'operator', id: admitted.id };
  const held = after(key);
  for (const version of owed.get(keyText(key)) ?? []) {
    world.judged();
    // An administrator can still give rights to an operator who was only dropped.
    const isDeleted = !held || (dropped.has(version) && !isBehind(version, held, 'role'));
    const why = isDeleted ? 'was deleted' : refusalBy(version, held, proof, admitted);
    if (why === undefined) continue;
    if (world.excused('lost-disk', world.ledger.damagedKeys.has(keyText(key)))) continue;
    const what = `admits operator ${key.id}, who ${why} before its database went back`;
    return recordFinding(world, INVARIANT, node, key, what);
  }
  return undefined;
}
