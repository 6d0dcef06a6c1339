// Removes a member, unless it still runs or cannot sync, or this node or the issuance log needs it.

import { setTimeout as sleep } from 'node:timers/promises';
import { done, refusal } from '../../../core/runtime/result.ts';
import { OUTDATED_SECRET, OutdatedSecretError } from '../../../io/peer/contact-errors.ts';
import type { OperatorSide } from '../../node/engine.ts';

const USE_FORCE = 'use --force ("force": true in the API)';
const STILL_RUNNING = refusal(
  'conflict',
  'that node is still running',
  `stop it first, or ${USE_FORCE}`,
);
const HOLDS_DATA = refusal(
  'conflict',
  "this node's download of the cluster's data is incomplete, and that node may have the rest",
  'start it, or run the command on a node that is ready; if all are lost, first run: ' +
    'akamu node stop-waiting',
);
const OTHER_PROTOCOL = refusal(
  'conflict',
  'that node speaks another protocol, so it may have certificates that no other node has',
  `upgrade the older node, and let them sync first; if it is lost, ${USE_FORCE}`,
);
const WOULD_END_LOG = refusal(
  'conflict',
  'removing that node would end the issuance log permanently, and stop pruning',
  'start it for a minute, so that the log can change its voters, and try again; ' +
    `if it is lost, ${USE_FORCE} and start a new log`,
);

const BATCH_WAIT_MS = 4_000;
const POLL_MS = 200;

export async function removeMember(side: OperatorSide, node: string, isForced: boolean) {
  const refused = isForced ? undefined : await refuseMember(side, node);
  if (refused !== undefined) return refused;
  const log = await side.command({ kind: 'log-status' });
  if (log === undefined || (!log.ok && log.code !== 'not_enabled')) return log;
  const endsLog = log.ok && log.value.requiredVoters.includes(node);
  if (endsLog && !isForced) return WOULD_END_LOG;
  const result = await side.command({ kind: 'remove', node });
  if (!result?.ok) return result;
  if (endsLog) return done({ ...result.value, endsLog });
  await awaitNewVoters(side, node);
  return result;
}

/** The operator may stop another node next, and the old voters might then lack a majority. */
async function awaitNewVoters({ command }: OperatorSide, removed: string): Promise<void> {
  for (let waitedMs = 0; waitedMs < BATCH_WAIT_MS; waitedMs += POLL_MS) {
    const log = await command({ kind: 'log-status' });
    if (!log?.ok || log.value.voters.every(({ node }) => node !== removed)) return;
    await sleep(POLL_MS);
  }
}

async function refuseMember({ command, cluster }: OperatorSide, node: string) {
  if (cluster?.calls.hasCopy(node)) return STILL_RUNNING;
  const answer = cluster && (await command({ kind: 'status' }));
  if (!answer?.ok) return undefined;
  const { members, awaitsData, source } = answer.value;
  const { url, otherProtocol } = members.find((member) => member.node === node) ?? {};
  if (url === undefined) return undefined;
  if (otherProtocol !== undefined) return OTHER_PROTOCOL;
  // It is called now, because the last sync may be old.
  try {
    if ((await cluster?.calls.identify(url))?.node === node) return STILL_RUNNING;
  } catch (error) {
    if (error instanceof OutdatedSecretError)
      return refusal('conflict', OUTDATED_SECRET.problem, OUTDATED_SECRET.fix);
  }
  return awaitsData && (source ?? node) === node ? HOLDS_DATA : undefined;
}
