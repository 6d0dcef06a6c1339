// Reports a node that keeps failing its clients, whatever the cause (see ../outcomes).
// Invariant: accounts are free and anyone can overload a node, so these findings are never errors,
// and text that clients chose appears only in the details.

import { formatSecond } from '../../../../io/printable.ts';
import { check, type Finding } from '../../../health/check.ts';
import { describeProblem } from '../../certificates/queries/problems.ts';
import { hasOrder, type Stall } from '../outcomes/attempts.ts';
import { clientHistory } from '../outcomes/history.ts';
import type { FailingService } from '../outcomes/requests.ts';
import { type FailingRun, mostCommon } from '../outcomes/tally.ts';
import type { FailingValidations } from '../outcomes/validations.ts';
import { fixFor } from './fixes.ts';

type Code = 'requests-failing' | 'validations-failing';

export const FAILURE_CHECK = check({
  finds: {
    'requests-failing': {
      severity: 'warning',
      scope: 'node',
      canBeTransient: true,
      doc:
        'Clients keep trying but [none gets a certificate](#no-client-gets-a-certificate), or ' +
        'several got a 5xx status or an internal error from a ready node.',
    },
    'validations-failing': {
      severity: 'warning',
      scope: 'node',
      canBeTransient: true,
      doc:
        '[No client gets past its challenge](#no-client-gets-a-certificate), nearly all fail one ' +
        'challenge type, or most fail on this node but pass on a peer.',
    },
  },
  needs: 'running',
  run: async ({ outcomes, reader, config, self, nowMs }) => {
    const history = clientHistory(reader, config.server.trustedProxies);
    const stall = await outcomes.attempts.stall(history, nowMs);
    const findings = [
      ...requestFindings(self.name, outcomes.requests.failing(nowMs)),
      ...validationFindings(self.name, outcomes.validations.failing(nowMs)),
    ];
    return stall === undefined ? findings : withStall(findings, stall, self.name);
  },
});

/** One outage is one finding, and a tally that knows its cause has the better advice. */
function withStall(
  findings: readonly Finding<Code>[],
  { attempts, lastMs, stop, hasIssued }: Stall,
  name: string,
): readonly Finding<Code>[] {
  const message = `Clients of ${name} are not getting certificates: they stop at the ${stop.step} step`;
  const detail = `${attempts} attempts have failed, last at ${formatSecond(lastMs)}. Most common cause: ${stop.text}`;
  const code = stop.step === 'challenge' ? 'validations-failing' : 'requests-failing';
  const fix = fixFor(stop, hasIssued);
  const orders = { fix: `${fix}. List their orders`, command: 'akamu order list', page: '/orders' };
  const next = hasOrder(stop) ? orders : { fix };
  const same = findings.find((each) => each.code === code);
  if (same === undefined) return [...findings, { code, message, details: [detail], ...next }];
  const details = [...same.details!, `${message}. ${detail}`];
  return findings.map((each) => (each === same ? { ...same, details } : each));
}

function requestFindings(
  name: string,
  services: readonly FailingService[],
): readonly Finding<'requests-failing'>[] {
  if (services.length === 0) return [];
  return [
    {
      code: 'requests-failing',
      message: `Node ${name} keeps failing its clients with server errors`,
      details: services.map((run) => describe(run.service, run)),
      fix: `remove the cause of the error shown; the log of ${name} may say more`,
    },
  ];
}

function validationFindings(
  name: string,
  runs: readonly FailingValidations[],
): readonly Finding<'validations-failing'>[] {
  const [worst] = runs;
  if (worst === undefined) return [];
  const { cause } = mostCommon(worst.failures);
  const what = runs.length === 1 ? validationsOf(worst) : 'validations';
  const summary = {
    compared: `Most ${what} fail on ${name}, but pass on another node`,
    node: `Nearly all ${what} fail on ${name}`,
    cluster: `Nearly all ${what} fail in the cluster`,
  }[worst.evidence];
  return [
    {
      code: 'validations-failing',
      message: `${summary} (${describeProblem(cause)})`,
      details: runs.map((run) => describe(validationsOf(run), run)),
      fix: `${fixFor({ step: 'challenge', cause })}. List the failed orders`,
      command: 'akamu order list --state invalid',
      page: '/orders?state=invalid',
    },
  ];
}

function validationsOf({ type }: FailingValidations): string {
  return type === undefined ? 'validations' : `${type} validations`;
}

function describe(what: string, run: FailingRun): string {
  const count = `${run.failures.length} of the last ${run.clients} clients`;
  return `${what} failed for ${count}, last at ${formatSecond(run.lastMs)}. Most common error: ${mostCommon(run.failures).text}`;
}
