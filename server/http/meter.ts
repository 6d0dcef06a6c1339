// Collects metrics: core inputs and effects as they pass, requests as they are answered, and gauges
// at each scrape. Invariant: measuring has no side effects. Never here: metric definitions
// (io/metrics.ts).

import type { Effect, WebResponse } from '../../core/contract/effect.ts';
import type { AttemptedType } from '../../core/features/acme/contract/validation.ts';
import type { AcmeEventKind } from '../../core/features/acme/events.ts';
import type { Drift } from '../../core/gossip/settings-drift.ts';
import type { Input } from '../../core/modules.ts';
import type { Gauges } from '../../core/node.ts';
import { labelOf } from '../../core/runtime/labels.ts';
import type { Watch } from '../../io/driver/driver.ts';
import { hostNow } from '../../io/host.ts';
import type { Log } from '../../io/log.ts';
import type { Metrics } from '../../io/metrics.ts';
import type { ChannelStats } from '../../io/peer/channel/channel.ts';
import type { StoreStats } from '../../io/store/store.ts';
import { tellRefusal } from '../features/acme/http/refusal-log.ts';
import type { ServerEngine } from '../serve-engine.ts';
import type { Observer } from './server.ts';

/** Counts the core's inputs and effects. */
export function watchCore(metrics: Metrics): Watch {
  let cause: Input | undefined;
  return {
    input: (_, input) => {
      cause = input;
      countInput(metrics, input);
    },
    effect: (effect) => {
      if (cause?.kind === 'validated') countAttempt(metrics, cause.attempt.type, effect);
      if (effect.kind === 'log' && effect.event !== undefined)
        countEvent(metrics, effect.event as AcmeEventKind);
      if (effect.kind === 'release')
        metrics.increment('akamu_gossip_acknowledgements_total', { outcome: effect.outcome });
    },
    commit: (seconds) => metrics.observe('akamu_store_commit_seconds', seconds),
  };
}

/** Counts answered requests, and logs why rejected ones were rejected. */
export function observeRequests(metrics: Metrics, log: Log): Observer {
  return ({ target }, response, seconds) => {
    countResponse(metrics, response);
    tellRefusal(log, target, response);
    metrics.observe('akamu_http_request_seconds', seconds);
  };
}

/** Returns a function that updates the gauges and renders all metrics. */
export function exposition(metrics: Metrics, engine: ServerEngine): () => string {
  let seen = { reads: 0, commits: 0, recordsWritten: 0 };
  let sealed = { bytesIn: 0, bytesOut: 0 };
  const syncAge = syncAgeOf(hostNow().monoMs);
  return () => {
    const { node, store, membership } = engine.running ?? {};
    const [storeStats, channelStats] = [store?.stats(), membership?.channel.stats()];
    const { gauges, settingsDrift } = node ?? {};
    if (channelStats !== undefined) sealed = countSealed(metrics, sealed, channelStats);
    const isLogStill = (engine.logSigner.error ?? gauges?.logStopped) !== undefined;
    metrics.set('akamu_log_stands_still', isLogStill ? 1 : 0);
    metrics.set('akamu_ready', engine.fault === undefined ? 1 : 0);
    if (gauges !== undefined) {
      // A series for a node that was removed or replaced would keep its alerts firing.
      metrics.retain('peer', gauges.lags);
      metrics.set('akamu_gossip_members', gauges.lags.size);
      metrics.set('akamu_core_cache_records', gauges.cached);
      metrics.set('akamu_core_parked_inputs', gauges.parked);
      metrics.set('akamu_gossip_leases', gauges.leases);
      for (const [limit, usage] of Object.entries(gauges.limitUsage)) {
        metrics.set('akamu_limit_usage_ratio', usage, { limit });
      }
      metrics.set('akamu_gossip_vector_entries', gauges.origins);
      metrics.set('akamu_gossip_records_set_aside', gauges.setAside);
      for (const [peer, events] of gauges.lags) {
        metrics.set('akamu_gossip_peer_lag_events', events, { peer });
      }
    }
    if (settingsDrift !== undefined) showDrift(metrics, settingsDrift);
    metrics.set('akamu_gossip_last_sync_age_seconds', syncAge(gauges, hostNow().monoMs));
    if (storeStats !== undefined) seen = countStore(metrics, seen, storeStats);
    return metrics.render();
  };
}

function showDrift(metrics: Metrics, drift: readonly Drift[]): void {
  metrics.clear('akamu_gossip_peer_setting_differs');
  for (const { setting, nodes } of drift) {
    for (const { node: peer } of nodes) {
      metrics.set('akamu_gossip_peer_setting_differs', 1, { peer, setting });
    }
  }
}

/**
 * Returns a function for the seconds since the last sync, or since `startMonoMs` before the first.
 * It keeps counting while the core is down, and stays at 0 on a node that knows no other.
 */
export function syncAgeOf(
  startMonoMs: number,
): (gauges: Pick<Gauges, 'lags' | 'syncedMonoMs'> | undefined, monoMs: number) => number {
  let syncedMonoMs = startMonoMs;
  let isAlone = true;
  return (gauges, monoMs) => {
    if (gauges !== undefined) isAlone = gauges.lags.size === 0;
    syncedMonoMs = isAlone ? monoMs : Math.max(syncedMonoMs, gauges?.syncedMonoMs ?? 0);
    return (monoMs - syncedMonoMs) / 1000;
  };
}

type Counted = Pick<StoreStats, 'reads' | 'commits' | 'recordsWritten'>;

/** Adds the store's activity since the last scrape. A reopened store restarts from zero. */
function countStore(metrics: Metrics, seen: Counted, stats: StoreStats): Counted {
  const since = (name: keyof Counted): number => {
    return stats[name] >= seen[name] ? stats[name] - seen[name] : stats[name];
  };
  metrics.increment('akamu_store_reads_total', {}, since('reads'));
  metrics.increment('akamu_store_commits_total', {}, since('commits'));
  metrics.increment('akamu_store_records_written_total', {}, since('recordsWritten'));
  return { reads: stats.reads, commits: stats.commits, recordsWritten: stats.recordsWritten };
}

type Sealed = Pick<ChannelStats, 'bytesIn' | 'bytesOut'>;

/** Adds the channel's traffic since the last scrape. A new channel restarts from zero. */
function countSealed(metrics: Metrics, seen: Sealed, stats: Sealed): Sealed {
  for (const [direction, name] of [
    ['in', 'bytesIn'],
    ['out', 'bytesOut'],
  ] as const) {
    const since = stats[name] >= seen[name] ? stats[name] - seen[name] : stats[name];
    metrics.increment('akamu_gossip_sealed_bytes_total', { direction }, since);
  }
  return { bytesIn: stats.bytesIn, bytesOut: stats.bytesOut };
}

/** The server's internal commands, which do not count as operator commands. */
const SILENT: ReadonlySet<string> = new Set([
  'take-duty',
  'leave',
  'note-replaced',
  'advance-recalls',
  'due-notices',
  'note-notices',
  'tokenless',
]);

function countInput(metrics: Metrics, input: Input): void {
  const kind = labelOf(input);
  metrics.increment('akamu_core_inputs_total', { kind });
  switch (input.kind) {
    case 'command':
      if (SILENT.has(input.command.kind)) return;
      metrics.increment('akamu_operator_commands_total', { command: input.command.kind });
      return;
    case 'sync-response':
      countExchange(metrics, input.from, 'told', !input.isReversed);
      return;
    case 'unreachable':
      countExchange(metrics, input.peer, 'unreachable', false);
      return;
    case 'sync-request':
      metrics.increment('akamu_gossip_asked_total');
      return;
    case 'call-ended':
      if (input.method === 'relay') {
        const outcome = 'why' in input ? input.why : kind;
        metrics.increment('akamu_gossip_relays_total', { outcome });
      } else if (input.method === 'redeem') {
        metrics.increment('akamu_gossip_redemptions_total', { outcome: kind });
      }
  }
}

/** Counts the outcome of a validation attempt: valid, invalid or retry. */
function countAttempt(metrics: Metrics, type: AttemptedType, effect: Effect): void {
  const count = (outcome: string): void =>
    metrics.increment('akamu_validations_total', { type, outcome });
  if (effect.kind === 'validate') count('retry');
  if (effect.kind !== 'persist') return;
  const status = effect.records.find(({ kind }) => kind === 'authorization')?.fields['status'];
  if (status === 'valid' || status === 'invalid') count(status);
}

function countExchange(
  metrics: Metrics,
  peer: string,
  outcome: 'told' | 'unreachable',
  isReachable: boolean,
): void {
  metrics.increment('akamu_gossip_exchanges_total', { peer, outcome });
  metrics.set('akamu_gossip_peer_reachable', isReachable ? 1 : 0, { peer });
}

/** Counted from events, because records also change later and arrive from other nodes. */
function countEvent(metrics: Metrics, event: AcmeEventKind): void {
  const validation = (type: string, outcome: string): void => {
    metrics.increment('akamu_validations_total', { type, outcome });
  };
  switch (event) {
    case 'certificate-issued':
    case 'certificate-issued-manually':
      metrics.increment('akamu_certificates_issued_total');
      return;
    case 'certificate-revoked':
      metrics.increment('akamu_certificates_revoked_total');
      return;
    // These challenges need no outbound validation, so there is no attempt to count.
    case 'attestation-accepted':
    case 'attestation-rejected':
      validation('device-attest-01', event === 'attestation-accepted' ? 'valid' : 'invalid');
      return;
    case 'mail-reply-accepted':
    case 'mail-reply-rejected':
      validation('email-reply-00', event === 'mail-reply-accepted' ? 'valid' : 'invalid');
      return;
  }
}

function countResponse(metrics: Metrics, response: WebResponse): void {
  const { route, status, problem } = response;
  metrics.increment('akamu_http_requests_total', { route, status: String(status) });
  if (problem !== undefined) metrics.increment('akamu_acme_problems_total', { type: problem });
}
