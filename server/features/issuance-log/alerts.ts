// Watches the issuance log for problems that an operator must fix, and words their alerts.

import type { NodeNames } from '../../../core/gossip/contract.ts';
import { truncateList } from '../../../io/printable.ts';
import type { Config } from '../../config/config.ts';
import type { OperatorSide } from '../../node/engine.ts';

interface LogAlert {
  readonly id: string;
  readonly title: string;
  readonly lines: readonly string[];
  readonly reading:
    | { readonly kind: 'outage'; readonly downMs: number | null }
    | { readonly kind: 'fault'; readonly isPresent: boolean };
}

/** The first part of each alert's ID, and its name in Alertmanager. */
export const LOG_ALERT = { id: 'log', name: 'AkamuIssuanceLogStopped' } as const;
const MAX_VOTERS = 20;

export class LogAlerts {
  #stalledSinceMs: number | undefined;

  /** Reports whether the log is stalled, and for how long this node has seen that. */
  async forCluster(node: OperatorSide, names: NodeNames, nowMs: number): Promise<LogAlert[]> {
    const answer = node.log && (await node.command({ kind: 'log-status' }));
    if (!answer?.ok) return [];
    const { stopped, voters } = answer.value;
    this.#stalledSinceMs = stopped === null ? undefined : (this.#stalledSinceMs ?? nowMs);
    const downMs = this.#stalledSinceMs === undefined ? null : nowMs - this.#stalledSinceMs;
    const absent = voters.filter(({ votes }) => !votes);
    const reasons = absent.map(
      ({ node: id, url, reason }) => `${names[id] ?? url ?? id}: ${reason}`,
    );
    const fix = voters.length === 1 ? 'restore the missing data' : 'bring these nodes back';
    const lines = [
      stopped ?? '',
      ...truncateList(reasons, MAX_VOTERS),
      'Other certificates are still issued; orders with the mtc profile are on hold.',
      `To fix: ${fix}. If you cannot, see “After a restore” in docs/extras/issuance-log.md.`,
    ];
    const reading = { kind: 'outage', downMs } as const;
    return [{ id: LOG_ALERT.id, title: 'The issuance log is stalled', lines, reading }];
  }

  /** Reports whether the log is paused on this node. The others keep it going. */
  forNode(
    { logError }: OperatorSide,
    { mtc }: Config,
    { host, name }: { readonly host: string; readonly name: string },
  ): LogAlert[] {
    if (!mtc.enabled) return [];
    const title = `The issuance log is paused on ${name}`;
    const fix =
      'To fix: give the server read and write access to that path. The log resumes automatically.';
    const reading = { kind: 'fault', isPresent: logError !== undefined } as const;
    return [{ id: `${LOG_ALERT.id}/${host}`, title, lines: [logError ?? '', fix], reading }];
  }
}
