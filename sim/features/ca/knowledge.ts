// What the CA checkers know: the files that operators have sent, and since when each process has had
// them on its disk. It uses none of the core's records or decisions.

import type { CaPolicy } from '../../../core/features/ca/policy.ts';
import type { Checker, Observed } from '../../check/checker.ts';
import { nodeFinding } from '../../check/explanation.ts';
import type { Invariant } from '../../check/invariants.ts';
import { storedBy } from '../../check/writes.ts';
import type { WorldView } from '../../world/world.ts';
import { CA, decodeFile, FIRST, filesIn, hasCaChanges, type SignedFile } from './files.ts';
import { CHECK_US } from './watch.ts';

/** A node applies a file at its next check. */
export const LAG_US: number = 1.5 * CHECK_US;

export interface Knowledge {
  /** Every file that has reached any node. */
  readonly sent: readonly SignedFile[];
  /** The keys in the policy of the node's core, the issuing one first. */
  readonly cas: readonly CaPolicy[];
  /** Whether the policy is due for a check: it is new, or a while has passed. */
  readonly isDue: boolean;
  /** The files that a node has had since before this time. */
  readonly filesOn: (node: number, beforeUs: number) => readonly SignedFile[];
  /** The files that this node must have applied. */
  readonly applied: () => readonly SignedFile[];
}

/** Returns what the node did wrong in this step, if anything. */
export type Judge = (
  step: Observed<'step'>,
  known: Knowledge,
  world: WorldView,
) => string | undefined;

interface AtNode {
  readonly files: Map<string, { readonly file: SignedFile; readonly sinceUs: number }>;
  cas: readonly CaPolicy[];
  checkedUs: number;
}

export function caChecker(name: string, invariant: Invariant, judge: Judge): Checker {
  const sent: SignedFile[] = [FIRST];
  const nodes: AtNode[] = [];
  /** When each node's last pause ended, since a paused node checks nothing. */
  let awakeUs: number[] = [];
  const learn = ({ files }: AtNode, added: readonly SignedFile[], sinceUs: number): void => {
    for (const file of added) if (!files.has(file.id)) files.set(file.id, { file, sinceUs });
  };
  const filesOn: Knowledge['filesOn'] = (node, beforeUs) => {
    return [...(nodes[node]?.files.values() ?? [])].flatMap(({ file, sinceUs }) =>
      sinceUs < beforeUs ? [file] : [],
    );
  };
  return {
    name,
    assumesHonestPeers: true,
    skipsIdleSteps: true,
    watches: ['start', 'disk', 'durable', 'step', 'fault', 'phase'],
    observe: (seen, world) => {
      if (!hasCaChanges(world.options)) return undefined;
      const { atUs } = seen;
      if (seen.kind === 'phase') awakeUs = awakeUs.map(() => atUs);
      if (seen.kind === 'fault' && seen.decision.kind === 'pause') {
        awakeUs[seen.decision.node] = seen.isOver ? atUs : Infinity;
      }
      if (seen.kind === 'start') {
        nodes[seen.node] = {
          files: new Map(),
          cas: ownKeys(world.nodes[seen.node]!.policy),
          checkedUs: 0,
        };
        learn(nodes[seen.node]!, [FIRST, ...filesIn([...seen.disk.records()])], atUs);
      }
      if (seen.kind === 'disk') nodes[seen.node]?.files.clear();
      if (seen.kind === 'durable') learn(nodes[seen.node]!, filesIn(storedBy(seen)), atUs);
      if (seen.kind !== 'step') return undefined;
      const { node, input } = seen;
      const at = nodes[node]!;
      sent.push(...sentIn(seen));
      if (input.kind === 'configure') at.cas = ownKeys(input.policy);
      const isDue = input.kind === 'configure' || atUs >= at.checkedUs + CHECK_US;
      if (isDue) at.checkedUs = atUs;
      const applied = () => {
        // After a disk stall, the new policy can be queued behind earlier inputs.
        const isQueued = world.nodes[node]!.policy.cas[0] !== at.cas[0];
        return !isQueued && (awakeUs[node] ?? 0) < atUs - LAG_US
          ? filesOn(node, atUs - LAG_US)
          : [];
      };
      const error = judge(seen, { sent, cas: at.cas, isDue, filesOn, applied }, world);
      return error === undefined ? undefined : nodeFinding(world, invariant, node, error);
    },
  };
}

/** The file that an operator adds in this step. */
export function sentIn({ input }: Observed<'step'>): readonly SignedFile[] {
  return input.kind === 'command' && input.command.kind === 'add-ca-file'
    ? decodeFile(input.command.pem)
    : [];
}

export function ownKeys({ cas }: { readonly cas: readonly CaPolicy[] }): readonly CaPolicy[] {
  return cas.filter(({ id }) => id.startsWith(CA));
}
