// Checks each advance of the pruning watermark: every member has had a retention that allows it,
// most have had a clock that allows it, and without an operator it is no faster than monotonic time.
// Misses: a clock or a setting that allowed it only earlier in the run.

import { WATERMARK, watermarkOf } from '../../../core/crdt/pruning.ts';
import { formatTime } from '../../../core/lib/time.ts';
import { type Checker, type Finding, type Observed, on } from '../../check/checker.ts';
import { nodeFinding } from '../../check/explanation.ts';
import { peersIn } from '../../check/peers.ts';
import type { WorldView } from '../../world/world.ts';

const INVARIANT = 'one wrong clock or setting prunes nothing';

/** What a process knows: its peers, and the watermark with the monotonic time when it learned it. */
interface Known {
  peers: readonly string[];
  beforeMs: number;
  monoMs: number;
}

export function pruningWatermark(): Checker {
  const known: Known[] = [];
  /** By node ID: its latest wall clock and its shortest retention so far. */
  const extremes = new Map<string, { wallMs: number; retentionMs: number }>();
  const positions = new Set<number>();
  let confirmedMs = 0;

  const faultOf = (beforeMs: number, { node, now }: Observed<'step'>, world: WorldView) => {
    const { peers, ...last } = known[node]!;
    const members = [world.nodes[node]!.id, ...peers];
    // A node that was replaced stays among the peers, and what it has said is unknown.
    const present = members.filter((id, at) => {
      return (
        at === 0 || (!world.ledger.wasDisplaced(id) && world.cluster.some((one) => one.id === id))
      );
    });
    const isAllowedBy = (ids: readonly string[]): boolean => {
      const heard = ids.flatMap((id) => extremes.get(id) ?? []);
      const retentionMs = Math.max(...heard.map((each) => each.retentionMs));
      const against = heard.filter(({ wallMs }) => beforeMs > wallMs - retentionMs);
      return 2 * against.length < members.length;
    };
    if (!isAllowedBy(members) && !world.excused('displaced-member', isAllowedBy(present)))
      return 'most members forbid it';
    const pacedMs = last.beforeMs === 0 ? Infinity : last.beforeMs + now.monoMs - last.monoMs;
    return beforeMs > Math.max(pacedMs, confirmedMs) ? 'less time has passed' : undefined;
  };

  const step = (seen: Observed<'step'>, world: WorldView): Finding | undefined => {
    if (world.options.retentionHours === 0) return undefined;
    const { node, now, input, effects } = seen;
    const { id, policy, disk } = world.nodes[node]!;
    const { wallMs = 0, retentionMs = Infinity } = extremes.get(id) ?? {};
    extremes.set(id, {
      wallMs: Math.max(wallMs, now.wallMs),
      retentionMs: Math.min(retentionMs, policy.retentionMs ?? Infinity),
    });
    if (input.kind === 'boot') {
      const { beforeMs } = watermarkOf(disk.get(WATERMARK.name, 'pruning'));
      known[node] = { peers: [], beforeMs, monoMs: now.monoMs };
    } else if (input.kind === 'command' && input.command.kind === 'prune')
      confirmedMs = Math.max(confirmedMs, input.command.beforeMs);
    for (const effect of effects) {
      if (effect.kind === 'members') known[node]!.peers = peersIn(effect);
      const records = effect.kind === 'persist' ? effect.records : [];
      const record = records.find(({ kind }) => kind === WATERMARK.name);
      if (record === undefined) continue;
      const position = WATERMARK.read(record, 'position');
      const { beforeMs } = watermarkOf(record);
      const fault = beforeMs > 0 && !positions.has(position) && faultOf(beforeMs, seen, world);
      world.judged();
      positions.add(position);
      Object.assign(known[node]!, { beforeMs, monoMs: now.monoMs });
      const what = `moves the watermark to ${formatTime(beforeMs)}, but ${fault}`;
      if (fault) return nodeFinding(world, INVARIANT, node, what);
    }
    return undefined;
  };
  return { name: 'pruning-watermark', assumesHonestPeers: true, ...on({ step }) };
}
