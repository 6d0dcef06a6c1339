// The health check of `akamu ready --wait`: like /readyz, but it also fails while the issuance log
// is about to regain its fault tolerance, and warns if the log cannot do that by itself.
// Invariant: a stalled, paused or disabled log never fails it.

import type { LogStatus } from '../../../core/features/issuance-log/status.ts';
import { notReadyPage, type Page, READY_PAGE } from '../../http/health.ts';
import type { Engine } from '../../node/engine.ts';
import { stallFix } from './stall-fix.ts';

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
  if (tolerance.state === 'degraded') return warn(describeDegraded(response.value));
  const reason = `the issuance log is waiting for ${tolerance.awaited}`;
  const advice = 'This node serves clients, but do not take down another one yet.';
  return notReadyPage(`${reason}\n${advice}`, tolerance.isDownloading === true);
}

function describeDegraded({ stopped, voters }: LogStatus): string {
  return stopped === null
    ? 'would stall without one more node; see: akamu cluster status'
    : `is stalled; ${stallFix(voters)}`;
}

function warn(problem: string): Page {
  return { ...READY_PAGE, body: `${READY_PAGE.body}the issuance log ${problem}\n` };
}
