// Connects the features' metrics to the core and to each scrape. Invariant: measuring has no side
// effects.

import { stoppedLog } from '../../core/features/issuance-log/status.ts';
import { retentionStatus } from '../../core/features/retention/status.ts';
import type { Input } from '../../core/modules.ts';
import { labelOf } from '../../core/runtime/labels.ts';
import type { Metrics } from '../../io/metrics.ts';
import type { Watch } from '../driver.ts';
import { countAcmeEffect } from '../features/acme/metrics.ts';
import {
  clusterMeter,
  countPeerInput,
  showPeers,
  showSecretRotations,
} from '../features/cluster/metrics.ts';
import { measurePruning } from '../features/retention/metrics.ts';
import type { HealthMonitor } from '../health/monitor.ts';
import { passesReadyz } from '../http/health.ts';
import { storeMeter } from '../node/meter.ts';
import type { ServerEngine } from './engine.ts';

export function watchCore(metrics: Metrics): Watch {
  let cause: Input | undefined;
  return {
    input: (_, input) => {
      cause = input;
      metrics.increment('akamu_core_inputs_total', { kind: labelOf(input) });
      // The server's own commands, such as those of its checks, have no caller.
      if (input.kind === 'command' && input.by !== undefined) {
        metrics.increment('akamu_operator_commands_total', { command: input.command.kind });
      }
      countPeerInput(metrics, input);
    },
    effect: (effect) => {
      countAcmeEffect(metrics, effect, cause);
      if (effect.kind === 'release')
        metrics.increment('akamu_gossip_acknowledgements_total', { outcome: effect.outcome });
    },
    commit: (seconds) => metrics.observe('akamu_store_commit_seconds', seconds),
  };
}

/** Returns a function that updates the gauges and renders all metrics. */
export function exposition(
  metrics: Metrics,
  engine: ServerEngine,
  health: HealthMonitor,
): () => string {
  const measureStore = storeMeter(metrics);
  const measureCluster = clusterMeter(metrics);
  return () => {
    const { node, store, membership } = engine.running ?? {};
    const gauges = node?.gauges;
    const isLogStopped =
      (engine.logSigner.error ?? (node && stoppedLog(node.context))) !== undefined;
    metrics.set('akamu_log_stands_still', isLogStopped ? 1 : 0);
    metrics.set('akamu_ready', passesReadyz(engine) ? 1 : 0);
    if (gauges !== undefined) {
      metrics.set('akamu_core_cache_records', gauges.cached);
      metrics.set('akamu_core_parked_inputs', gauges.parked);
      for (const [limit, usage] of Object.entries(gauges.limitUsage)) {
        metrics.set('akamu_limit_usage_ratio', usage, { limit });
      }
    }
    measureCluster(gauges, node?.settingsDrift, membership?.channel.stats());
    const gossip = node?.context.gossip;
    if (gossip !== undefined) showPeers(metrics, gossip);
    if (node !== undefined) measurePruning(metrics, retentionStatus(node.context));
    showSecretRotations(metrics, engine.secret.current.generation);
    if (store !== undefined) measureStore(store.stats());
    health.measure(metrics);
    return metrics.render();
  };
}
