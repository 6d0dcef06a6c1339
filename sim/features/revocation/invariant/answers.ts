// Checks the response to each recall command against the reference model and the node's records.
// Detects: wrong counts, and a success that changed nothing.

import type { RecallCommand } from '../../../../core/features/revocation/recall.ts';
import type { Command } from '../../../../core/modules.ts';
import { type Checker, type Finding, type Observed, perProcess } from '../../../check/checker.ts';
import { explainRecord } from '../../../check/explanation.ts';
import { schemaOf } from '../../../release/modules.ts';
import { isExempt } from '../../../world/release.ts';
import type { WorldView } from '../../../world/world.ts';
import { INVARIANT } from '../../acme/invariant/answers.ts';
import { NodeModelStore } from '../../acme/model/store.ts';
import { wrongRecallAnswer } from '../model.ts';

interface AtNode {
  readonly model: NodeModelStore;
  /** Commands that have not been answered yet. */
  readonly open: Map<number, RecallCommand>;
}

export function recallAnswers(): Checker {
  const start = ({ node, disk }: Observed<'start'>, world: WorldView): AtNode => {
    const { policy, release } = world.nodes[node]!;
    const model = new NodeModelStore(disk, new Map(), policy, release && schemaOf(release));
    return { model, open: new Map() };
  };
  return { name: 'recall-answers', assumesHonestPeers: true, ...perProcess(start, follow) };
}

function follow(
  { model, open }: AtNode,
  { node, input, effects, now }: Observed<'step'>,
  world: WorldView,
): Finding | undefined {
  if (isExempt(world.nodes[node]!, 'answers')) return undefined;
  if (input.kind === 'command' && isRecall(input.command)) open.set(input.request, input.command);
  let finding: Finding | undefined;
  for (const effect of effects) {
    if (effect.kind === 'persist') model.apply(effect.records, effect.forget);
    if (effect.kind !== 'respond') continue;
    const command = open.get(effect.request);
    open.delete(effect.request);
    if (command !== undefined) world.judged();
    const wrong = command && wrongRecallAnswer(command, effect.response, model, now.wallMs);
    if (command !== undefined && wrong !== undefined) {
      const serial = command.serials[0]!;
      const end = `n${node}: ${command.kind} ${serial}: ${wrong}`;
      finding ??= { invariant: INVARIANT, nodes: [node], ...explainRecord(world, serial, end) };
    }
    model.settle();
  }
  model.settle();
  return finding;
}

function isRecall(command: Command): command is RecallCommand {
  return ['recall', 'end-recall', 'note-replaced'].includes(command.kind);
}
