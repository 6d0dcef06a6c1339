// Turns a violation into the parts of a bug report. The terminal, the viewer and the playground all
// show them in this order: the symptom, the invariant, the request, the cause and the history.

import type { Violation } from '../check/checker.ts';
import { timeText } from '../check/explanation.ts';
import { SYMPTOMS } from '../check/invariants.ts';
import { THROWS } from './failure.ts';
import type { Requests, TracedRequest } from './requests.ts';

export interface Diagnosis extends Violation {
  /** What a client or an operator would have seen. */
  readonly symptom: string;
  readonly request: (TracedRequest & { readonly summary: string }) | undefined;
  /** What the checker found. */
  readonly cause: string;
  /** The events before it, oldest first, or the stack of a crash. */
  readonly history: readonly string[];
}

/** By checker. A missed deadline looks different depending on what is stuck. */
const STUCK: { readonly [checker: string]: string } = {
  'liveness: clients': 'A client would keep waiting or retrying, although it could be served.',
  'liveness: liveness': 'A request or a background task would hang.',
  'liveness: nodes': 'A node would stay out of service, although it could serve clients.',
  'liveness: convergence': 'Nodes would stay out of sync, and give clients different results.',
  'liveness: log-completeness': 'An auditor would not find every certificate in the issuance log.',
};

export function diagnose(violation: Violation, requests: Requests): Diagnosis {
  const history = [...violation.explanation];
  const cause = violation.invariant === THROWS ? history.splice(0, 2).join(': ') : history.pop();
  const request = requests.behind(violation);
  const poll = violation.deadline && requests.lastOf(/client \d+/.exec(cause ?? '')?.[0] ?? '');
  if (poll && poll !== request) history.push(`the client's last request: ${summaryOf(poll)}`);
  return {
    ...violation,
    symptom: symptomOf(violation),
    request: request && { ...request, summary: summaryOf(request) },
    cause: cause ?? '',
    history,
  };
}

export function symptomOf({ symptom, invariant, checker, nodes, record }: Violation): string {
  const [node] = nodes;
  const kind = record?.split('/')[0] ?? 'record';
  // Only these kinds read as nouns without the word "record".
  const noun = /^(?:account|authorization|certificate|lease|order|record)$/.test(kind)
    ? kind
    : `${kind} record`;
  return (symptom ?? STUCK[checker] ?? SYMPTOMS[invariant])
    .replace('{node}', node === undefined ? 'a node' : `n${node}`)
    .replace('{record}', `${/^[aeiou]/.test(noun) ? 'an' : 'a'} ${noun}`);
}

function summaryOf({ text, client, node, atUs, event, response }: TracedRequest): string {
  const outcome = response === undefined ? 'no response yet' : `response ${response}`;
  return `${text} from c${client} to n${node} at ${timeText(atUs)} (event ${event}), ${outcome}`;
}
