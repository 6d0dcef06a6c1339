// Checks the response to each recall command against the reference model and the node's records.
// Detects: wrong counts, and a success that changed nothing.

import type { Checker } from '../../../check/checker.ts';
import { INVARIANT } from '../../acme/invariant/answers.ts';
import { commandChecker } from '../../operators/command-checker.ts';
import { wrongRecallAnswer } from '../model.ts';

export function recallAnswers(): Checker {
  const kinds = ['recall', 'end-recall', 'note-replaced'] as const;
  return commandChecker({ name: 'recall-answers', invariant: INVARIANT, kinds }, (call) => {
    const wrong = wrongRecallAnswer(call);
    return wrong ? [`certificate/${call.command.serials[0]}`, wrong] : undefined;
  });
}
