// What a command is about to do to a CA. `--dry-run` prints the plan, and a terminal confirms one
// that does harm. A script gets warnings instead, and needs `--yes` only to break valid certificates
// with a command that is not meant to revoke them.

import {
  type Explained,
  explanationText,
  toExplanation,
} from '../../../../core/lib/explanation.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import { printable, printableData } from '../../../../io/printable.ts';
import { problemText } from '../../../../io/problem-text.ts';
import type { Api } from '../../../api/route.ts';
import type { Infer } from '../../../api/schema.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import type { Context, OptionValues } from '../../../cli/command.ts';
import { messageText, WIDTH } from '../../../cli/layout.ts';
import { confirm, show, warn } from '../../../cli/server-command.ts';
import type { CA_IMPACT } from '../api/schemas.ts';

/** `warnings` only repeats `explanations` as text. */
export type Impact = Omit<Infer<typeof CA_IMPACT>, 'warnings'>;

export interface Plan {
  /** Each completes the sentence "This would …". */
  readonly steps: readonly string[];
  readonly impact?: Impact;
  /** Harm that the server cannot count. */
  readonly risks?: readonly Explained[];
  /** Even without a terminal, it must be confirmed. */
  readonly needsConsent?: boolean;
}

const NO_IMPACT: Impact = { untrusted: 0, stoppedCas: [], certified: [], explanations: [] };

/** Whether to apply the plan, which is false in a dry run. Throws if the operator declines. */
export async function approve(
  { values, context }: { readonly values: OptionValues; readonly context: Context },
  { steps, impact = NO_IMPACT, risks = [], needsConsent = false }: Plan,
): Promise<boolean> {
  const warnings = [...impactWarnings(impact), ...risks].map((each) =>
    printableData(toExplanation(each)),
  );
  const width = context.widths?.stderr ?? WIDTH;
  const page = [
    ...steps.map((step) => messageText(`would ${printable(step)}`, width)),
    ...warnings.map((warning) =>
      problemText({ severity: 'warning', ...warning }, context.widths?.stderr),
    ),
  ].join('');
  if (values.has('dry-run')) {
    const { untrusted, stoppedCas } = impact;
    const plan = {
      dryRun: true,
      steps,
      untrusted,
      stoppedCas,
      warnings: warnings.map(explanationText),
    };
    show(values, context, plan, () => `${page}dry run: nothing was changed\n`);
    return false;
  }
  const mustConfirm = needsConsent || (warnings.length > 0 && context.prompt !== undefined);
  if (!mustConfirm || values.has('yes')) {
    for (const warning of warnings) warn(context, warning);
    return true;
  }
  context.stderr(page);
  if (await confirm(values, context, 'Type "yes" to continue: ', 'canceled')) return true;
  throw new AdminFailure('the CA was not changed');
}

export async function fetchImpact(
  server: AdminServer,
  change: Api['POST /admin/ca-plans']['input'],
): Promise<Impact> {
  if (!change.revoke?.length && !change.withdraw?.length) return NO_IMPACT;
  return callRoute(server, 'POST /admin/ca-plans', change, 'stoppedCas');
}

export function impactWarnings({
  untrusted,
  stoppedCas,
  explanations,
}: Impact): readonly Explained[] {
  const count =
    untrusted === null ? 'an unknown number of certificates' : pluralize(untrusted, 'certificate');
  const broken = `this breaks the chain of ${count}; clients with ARI renew by themselves`;
  return [
    ...(untrusted === 0 ? [] : [broken]),
    ...stoppedCas.map((id) => {
      return `this stops CA ${id} from issuing until you run: akamu ca renew --new-key --ca ${id}`;
    }),
    ...printableData(explanations),
  ];
}
