// `akamu journal held`: lists the withdrawals that a node holds, and applies or discards them.

import { OperatorError } from '../../../io/operator-error.ts';
import { formatSecond, wrap } from '../../../io/printable.ts';
import { callRoute } from '../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  textOption,
  UsageError,
} from '../../cli/command.ts';
import { confirm, findServer, note, report, show, warnIfGiven } from '../../cli/server-command.ts';
import type { ShownJournal } from './routes.ts';

const ACTIONS = {
  apply: {
    route: 'POST /admin/journal/held/apply',
    done: 'applied',
    question: 'These changes are permanent, and reach every node. Apply them?',
  },
  discard: {
    route: 'POST /admin/journal/held/discard',
    done: 'discarded',
    question: 'These certificates, keys, tokens and nodes will stay valid. Discard the changes?',
  },
} as const;

const NEXT_STEP =
  "if these changes come from a rehearsal, or you are undoing a thief's work, repeat the " +
  'command with --discard; otherwise with --apply, which removes no current member';

export async function settleHeld(values: OptionValues, context: Context): Promise<ExitCode> {
  const [name, other] = (['apply', 'discard'] as const).filter((each) => values.has(each));
  if (other !== undefined) throw new UsageError('pass either --apply or --discard, not both');
  if (name === undefined) warnIfGiven(values, context, ['yes'], 'it needs --apply or --discard');
  const server = await findServer(values, context);
  const choice = { journal: textOption(values, 'ID') };
  const held = await callRoute(server, 'GET /admin/journal/held', choice, 'journals');
  if (held.journals.length === 0) {
    report(values, context, { ...held, ...(name && { settled: '' }) }, () => 'nothing is held');
    return EXIT.ok;
  }
  if (name === undefined || !values.has('json')) {
    show(values, context, held, ({ journals }) =>
      journals.map((each) => describe(each, context.widths?.print)).join('\n'),
    );
  }
  if (name === undefined) {
    if (!values.has('json')) note(context, NEXT_STEP);
    return EXIT.ok;
  }
  const { route, done, question } = ACTIONS[name];
  const prompt = `${question} Type yes to confirm: `;
  if (!(await confirm(values, context, prompt, `nothing was ${done}`))) return EXIT.failure;
  const outcome = await callRoute(server, route, choice, 'journals');
  report(values, context, outcome, ({ settled }) => `${done} ${settled || 'no withdrawals'}`);
  if (outcome.journals.length === 0) return EXIT.ok;
  const id = choice.journal === undefined ? '' : ` ${choice.journal}`;
  const left = outcome.journals.map(({ summary }) => summary).join(' and ');
  throw new OperatorError({
    problem: `the node still holds ${left}, because this command does not remove nodes that may be in use`,
    fix: 'remove any that must go with akamu node remove, then run',
    command: `akamu journal held --discard${id}`,
  });
}

function describe({ id, file, host, lastMs, withdrawals }: ShownJournal, width = Infinity): string {
  const lines = [
    `journal ${id}`,
    `  file: ${file}`,
    ...(host === null ? [] : [`  host: ${host}`]),
    ...(lastMs === null ? [] : [`  last written: ${formatSecond(lastMs)}`]),
    ...(withdrawals.length > 0 ? withdrawals : ['withdraws nothing that is in use']).map(
      (line) => `  ${wrap(line, width - 4).join('\n    ')}`,
    ),
  ];
  return `${lines.join('\n')}\n`;
}
