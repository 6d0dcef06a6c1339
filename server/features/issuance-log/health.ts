// The health check of `akamu ready --wait`: like /readyz, but it also fails while the issuance log
// could not lose another node. Also says what to do about a stalled log.
// Invariant: the command waits only for what will end by itself, or what its own rebuild has
// caused.

import type { LogStatus, Voter } from '../../../core/features/issuance-log/status.ts';
import type { NodeNames } from '../../../core/gossip/contract.ts';
import { type Explained, type Explanation, withPrefix } from '../../../core/lib/explanation.ts';
import { removalCommand } from '../../health/check.ts';
import { degradedPage, notReadyPage, type Page } from '../../http/health.ts';
import type { Engine } from '../../node/engine.ts';

const PAGE = 'docs/topics/issuance-log.md';

/** Undefined if /readyz has the whole answer. */
export async function logHealthPage(engine: Engine): Promise<Page | undefined> {
  const node = engine.operator();
  if (node === 'stopped' || engine.unreadyReason !== undefined) return undefined;
  if (node.logError !== undefined) return warn(`is paused on this node: ${node.logError}`);
  if (node.log === undefined) return undefined;
  const response = await node.command({ kind: 'log-status' });
  if (!response?.ok) return notReadyPage('the issuance log did not report its status', false);
  const { tolerance } = response.value;
  if (tolerance.state === 'full') return undefined;
  const cluster = await node.command({ kind: 'status' });
  const names = cluster?.ok ? cluster.value.names : {};
  if (tolerance.state === 'degraded' && engine.outdatedSecret)
    return degradedPage(engine.outdatedSecret);
  if (tolerance.state === 'degraded')
    return warn(describeDegraded(response.value, node.cluster?.descriptor.node, names));
  const advice = 'This node serves clients, but do not take down another one yet.';
  if (tolerance.state === 'blocked') {
    const fix = `Its old voter was rebuilt, so run: ${removalCommand(names, tolerance.voter)}`;
    return notReadyPage(`the issuance log is stalled\n${advice}\n${fix}`, false);
  }
  const reason = `the issuance log is waiting for ${tolerance.awaited}`;
  return notReadyPage(`${reason}\n${advice}`, tolerance.isDownloading === true);
}

/** A removal is suggested only where it resumes the log, because it cannot be undone. */
export function stallFix(
  voters: readonly Voter[],
  self: string | undefined,
  names: NodeNames,
): string {
  if (voters.length === 1) {
    return (
      'run the only voter with the log enabled and its latest data. ' +
      `If you cannot, see “After a restore” in ${PAGE}`
    );
  }
  const [missing, ...more] = voters.filter(({ votes }) => !votes);
  if (voters.length === 2 && more.length === 0 && missing!.node !== self)
    return `bring the missing voter back. If it is lost, run: ${removalCommand(names, missing!.node)}`;
  return (
    'start the missing nodes with their own data; replacing or removing them does not help. ' +
    `If you cannot, see “Start a new log” in ${PAGE}`
  );
}

function describeDegraded(
  { stopped, voters }: LogStatus,
  self: string | undefined,
  names: NodeNames,
): Explanation {
  return stopped === null
    ? { problem: 'would stall without one more node', fix: 'see', command: 'akamu cluster status' }
    : { problem: 'is stalled', fix: stallFix(voters, self, names) };
}

function warn(warning: Explained): Page {
  return degradedPage(withPrefix('the issuance log ', warning));
}
