// The cluster's status as this node sees it, for its route and its check.

import { CUT_OFF } from '../../../core/admin/errors.ts';
import { DUPLICATE_REASON } from '../../../core/gossip/members/duplicates.ts';
import type { ValueOf } from '../../../core/modules.ts';
import type { Config } from '../../config/config.ts';
import type { CheckContext } from '../../health/check.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { reportsDuplicate } from './console/health.ts';
import { RemovedNodes } from './removed-nodes.ts';
import type { ClusterStatus } from './schemas.ts';
import { isSyncOverdue } from './sync-overdue.ts';

/**
 * Adds the details that the core does not have: each peer's clock skew, whether a sync is overdue,
 * the connection error for each failing URL, the settings that differ, the shared names, and the
 * removed nodes that still serve.
 */
export async function fullStatus(
  status: ValueOf<'status'>,
  cluster: NonNullable<OperatorSide['cluster']>,
  config: Config,
  { reader, slots }: Pick<CheckContext, 'reader' | 'slots'>,
  unreadyReason?: string,
): Promise<ClusterStatus> {
  const { calls } = cluster;
  const { gossip } = config;
  const { skewSecs, reasons, hasCopy, isOwnUrlTaken } = calls;
  const members = status.members.map((member) => {
    const syncOverdue =
      gossip !== undefined && isSyncOverdue(member.lastExchangeMs, status.members.length, gossip);
    const isSyncing = member.reachable === true && !syncOverdue;
    return {
      ...member,
      clockSkewSecs: skewSecs.get(member.node) ?? null,
      syncOverdue,
      hasOutdatedSecret: !isSyncing && calls.hasOutdatedSecret(member.node),
      hasCopy: hasCopy(member.node) || reportsDuplicate(reasons.get(member.url)),
    };
  });
  const away = status.members.filter(({ reachable }) => reachable !== true);
  // A list of peers that all nodes share has our own URL, which need not work from here.
  const isOther = (url: string): boolean => url !== status.url;
  const strangers = status.strangers.filter(isOther);
  // Any other error at our own URL is about a member there, such as this node's old identity.
  const own = isOwnUrlTaken ? [status.url] : [];
  const urls = [...own, ...strangers, ...away.map(({ url }) => url).filter(isOther)];
  const known = urls.flatMap((url) => (reasons.has(url) ? [[url, reasons.get(url)]] : []));
  const copied = away.filter(({ node }) => hasCopy(node)).map(({ url }) => [url, DUPLICATE_REASON]);
  const isCutOff = status.isCutOff && unreadyReason === undefined;
  const reason = isCutOff ? CUT_OFF.problem : unreadyReason;
  const needsPeer = gossip?.durability === 'strict' && members.length === 0;
  return {
    ...status,
    ...(reason !== undefined && { ready: false, reason, isCutOff }),
    members,
    strangers,
    features: [],
    needsPeer,
    secretRefusedBy: urls.filter(calls.refusesSecret),
    reasons: Object.fromEntries([...known, ...copied]),
    settingsDrift: await cluster.describeDrift(config),
    sharedNames: await cluster.findSharedNames(config),
    stillServing: await slots.get(RemovedNodes).findServing(reader, config),
  };
}
