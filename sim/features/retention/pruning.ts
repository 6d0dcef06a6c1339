// Checks what each disk prunes: only unrevoked certificates below its watermark that its issuance
// log has, all of them in the end, and none that it later takes back from a peer.
// Misses: a write that is new to a node, which it stores however old the certificate is.

import { WATERMARK_KEY, watermarkOf } from '../../../core/crdt/pruning.ts';
import type { RecordKey, StoredRecord } from '../../../core/crdt/record.ts';
import { covers, type VersionVector } from '../../../core/crdt/version-vector.ts';
import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { isImported } from '../../../core/features/ca/imported.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { type Checker, type Finding, type Observed, on, perDisk } from '../../check/checker.ts';
import { recordFinding, recordText, vectorOfDisk } from '../../check/explanation.ts';
import type { Invariant } from '../../check/invariants.ts';
import type { DiskView } from '../../world/observation.ts';
import type { NodeView, WorldView } from '../../world/world.ts';
import { LOG } from '../issuance-log/state.ts';

/** By serial: a disk's version vector when it pruned the certificate, and the resets until then. */
type Pruned = Map<string, { readonly vector: VersionVector; readonly resets: number }>;

export function pruning(): Checker {
  const prunedBy = perDisk((): Pruned => new Map());
  const hasLog: boolean[] = [];
  /** The deletions that a node decided on while it kept an issuance log. */
  const needsEntry = new WeakSet<RecordKey>();

  const durable = ({ node }: Observed<'durable'>, world: WorldView): Finding | undefined => {
    const rows = world.ledger.lastCommit.filter(({ key }) => key.kind === 'certificate');
    if (rows.length === 0) return undefined;
    const { disk } = world.nodes[node]!;
    const pruned = prunedBy(node, world);
    const { resets } = watermarkOn(disk);
    const found = (invariant: Invariant, verb: string, record: StoredRecord): Finding => {
      return recordFinding(world, invariant, node, record, `${verb} ${recordText(record)}`);
    };
    for (const { key, before, after } of rows) {
      const past = pruned.get(key.id);
      if (before || !after || past?.resets !== resets || !covers(past.vector, after.dot)) continue;
      if (isDue(after, disk))
        return found('a pruned certificate never comes back', 'stores again', after);
    }
    for (const { key, before, after } of rows) {
      if (!before || after) continue;
      world.judged();
      pruned.set(key.id, { vector: vectorOfDisk(disk), resets });
      // One group commit can hold a deletion and then the withdrawal of its watermark.
      if (
        !isDue(before, disk) &&
        !world.excused('pruned', resets > 0 && world.ledger.wasPruned(before))
      )
        return found(
          'only unrevoked certificates below the watermark are pruned',
          'deletes',
          before,
        );
      if (needsEntry.has(key) && awaitsLog(before, disk))
        return found('no certificate escapes the issuance log', 'deletes the unlogged', before);
    }
    return undefined;
  };

  return {
    name: 'pruning',
    skipsIdleSteps: true,
    assumesHonestPeers: true,
    ...on({
      durable,
      start: ({ node }, { nodes }) => {
        hasLog[node] = nodes[node]!.policy.log !== undefined;
      },
      step: ({ node, input, effects }) => {
        if (input.kind === 'configure') hasLog[node] = input.policy.log !== undefined;
        for (const effect of hasLog[node] ? effects : [])
          if (effect.kind === 'persist') for (const key of effect.forget) needsEntry.add(key);
      },
    }),
    unsettled: ({ cluster, options }) => {
      const late = options.retentionHours === 0 ? undefined : cluster.find(hasMoreToPrune);
      return (
        late && {
          reason: `n${late.index} keeps certificates below its watermark`,
          records: [`${WATERMARK_KEY.kind}/${WATERMARK_KEY.id}`],
        }
      );
    },
  };
}

/** issuance-log/invariant/completeness.ts reports the certificates that wait for the log. */
function hasMoreToPrune(node: NodeView): boolean {
  const { disk, policy } = node;
  if (watermarkOn(disk).beforeMs > node.now().wallMs - DAY_MS) return false;
  const due = [...disk.records()].filter((one) => one.kind === 'certificate' && isDue(one, disk));
  return due.length > 0 && due.every((record) => !policy.log || !awaitsLog(record, disk));
}

function watermarkOn(disk: DiskView) {
  return watermarkOf(disk.get(WATERMARK_KEY.kind, WATERMARK_KEY.id));
}

function isDue(certificate: StoredRecord, disk: DiskView): boolean {
  const { notAfterMs = Infinity } = CERTIFICATE.read(certificate, 'made') ?? {};
  const isRevoked = CERTIFICATE.read(certificate, 'revocation') !== undefined;
  return !isRevoked && notAfterMs < watermarkOn(disk).beforeMs;
}

function awaitsLog(certificate: StoredRecord, disk: DiskView): boolean {
  return !isImported(certificate) && !disk.get('log.place', `${LOG}/${certificate.id}`);
}
