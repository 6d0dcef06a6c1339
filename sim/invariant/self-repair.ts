// Checks that a node repairs itself only when a fault has given it a reason. The scrub, the full
// sync, a new incarnation and the check of each write also hide the effects of bugs.

import { WATERMARK_KEY, watermarkOf } from '../../core/crdt/pruning.ts';
import type { StoredRecord } from '../../core/crdt/record.ts';
import type { Checker, Finding, Observed } from '../check/checker.ts';
import { includes } from '../check/content.ts';
import { DamageWindow } from '../check/damage-window.ts';
import { recordsIn } from '../check/deltas.ts';
import { nodeFinding, recordFinding, recordText, timeText } from '../check/explanation.ts';
import { storedBy } from '../check/writes.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'a healthy replica never needs repair';
const VALID = 'handlers write only valid records';
const RECENT_STEPS = 20;

type Cause = 'damage' | 'damage of its own' | 'replacement';

/** By coverage mark. */
export const REPAIRS: ReadonlyMap<string, readonly [cause: Cause, what: string]> = new Map([
  [
    'the scrub found a digest mismatch',
    ['damage of its own', 'finds in a scrub that its digest was wrong'],
  ],
  ['a divergence was noticed', ['damage', 'finds that a peer with its vector has another digest']],
  ['an invalid record was set aside', ['damage of its own', 'finds an invalid record on its disk']],
  ['a new incarnation was taken', ['replacement', 'finds that it has lost its own writes']],
]);

export function selfRepair(): Checker {
  /**
   * Reported when its node next sends something. By then the merge that led to the repair is durable,
   * and a checker that can name the record has had its turn.
   */
  let pending: Finding | undefined;
  const damage = new DamageWindow();
  const take = (): Finding | undefined => {
    const finding = pending;
    pending = undefined;
    return finding;
  };
  return {
    name: 'self-repair',
    assumesHonestPeers: true,
    watches: ['mark', 'sent', 'delivered', 'phase', 'start', 'disk'],
    observe: (seen, world) => {
      damage.observe(seen, world);
      if (seen.kind === 'sent') return seen.message.from === pending?.nodes[0] ? take() : undefined;
      if (seen.kind === 'phase') return take();
      // Every process scrubs its disk and compares it with its peers.
      if (seen.kind === 'start') world.judged();
      if (seen.kind !== 'mark') return undefined;
      if (seen.name === 'an invalid write was refused')
        return nodeFinding(world, VALID, seen.node, 'refuses a write of one of its handlers');
      const repair = REPAIRS.get(seen.name);
      if (repair === undefined) return undefined;
      const { node } = seen;
      const [cause, what] = repair;
      const { past, id = '' } = world.ledger.volume(node);
      const hasCause = {
        damage: damage.isOpenAt(seen.atUs),
        'damage of its own': world.ledger.mayBeDamaged(node),
        replacement: past.length > 0 || world.ledger.wasDisplaced(id),
      };
      if (world.excused('disk-repair', hasCause[cause])) return undefined;
      // After a watermark is withdrawn, a repair restores what only some nodes had pruned.
      const isReset = world.ledger
        .writesOf(WATERMARK_KEY)
        .some(({ record }) => watermarkOf(record).resets > 0);
      if (world.excused('pruned', cause === 'damage' && isReset)) return undefined;
      if (world.excused('swept', cause === 'damage' && world.ledger.ignoredDay > 0))
        return undefined;
      const text = `${what} at ${timeText(seen.atUs)}, without any disk ${cause}`;
      const ignored = cause === 'damage' ? ignoredRecord(world, node) : undefined;
      pending ??= ignored
        ? recordFinding(
            world,
            INVARIANT,
            node,
            ignored,
            `${text}; it has received but not stored ${recordText(ignored)}`,
          )
        : nodeFinding(world, INVARIANT, node, text);
      return undefined;
    },
  };
}

/** A record of a recent delta that the node has not merged, which would explain a divergence. */
function ignoredRecord(world: WorldView, node: number): StoredRecord | undefined {
  const steps = world.recent(
    (seen) => seen.kind === 'step' && seen.node === node,
    RECENT_STEPS,
  ) as readonly Observed<'step'>[];
  const written = steps.flatMap(storedBy);
  return steps
    .flatMap(({ input }) => recordsIn(input))
    .find((record) => {
      const { kind, id } = record;
      const latest = written.findLast((one) => one.kind === kind && one.id === id);
      return !includes(world.schema, latest ?? world.nodes[node]!.disk.get(kind, id), record);
    });
}
