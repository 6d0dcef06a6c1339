// Connects the features' checks to a node.

import { parseDatabaseUrl } from '../../io/address.ts';
import type { Log } from '../../io/log.ts';
import type { Config } from '../config/config.ts';
import { FEATURES } from '../features.ts';
import type { Check, CheckContext } from '../health/check.ts';
import { HealthMonitor } from '../health/monitor.ts';
import type { ServerEngine } from './engine.ts';

type Services = Omit<
  CheckContext,
  'nowMs' | 'config' | 'node' | 'engine' | 'secret' | 'refusedCrls'
>;

export const CHECKS: readonly Check[] = (
  await Promise.all(FEATURES.map(({ checks }) => checks?.() ?? []))
).flat();

export function createMonitor(
  engine: ServerEngine,
  config: () => Config,
  services: () => Services,
  log: Log,
): HealthMonitor {
  const isInMemory = parseDatabaseUrl(config().database.url)?.kind === 'memory';
  const context = (): CheckContext => ({
    ...services(),
    ...(isInMemory && { reader: undefined }),
    nowMs: Date.now(),
    config: config(),
    engine,
    node: engine.operator(),
    refusedCrls: engine.refusedCrls,
    secret: engine.secret.current,
  });
  return new HealthMonitor({ checks: CHECKS, context, log });
}
