// What a feature adds to the server. Each frame reads its own part from the list that it is given.
// Invariant: every command loads every feature's `feature.ts`, so that file imports only types and
// small tables. Everything else is loaded on demand, through a function that calls `import()`.

import type { MetricTable } from '../io/metrics.ts';
import type { Route } from './api/route.ts';
import type { Command } from './cli/command.ts';
import type { Config, Settings } from './config/config.ts';
import type { ConsolePage } from './console/page.ts';
import type { Check } from './health/check.ts';
import type { JobContext, Task } from './node/jobs.ts';

export interface Feature {
  /** The name of the feature's folder. */
  readonly name: string;
  readonly jobs?: (context: JobContext) => Promise<readonly Task[]>;
  /** Its health checks. Called for each node, so a check that has state must be created here. */
  readonly checks?: () => Promise<readonly Check[]>;
  /** Its `akamu` commands. Wrap each handler in `lazy`. */
  readonly commands?: readonly Command[];
  readonly metrics?: MetricTable;
  readonly routes?: () => Promise<readonly Route[]>;
  readonly pages?: () => Promise<readonly ConsolePage[]>;
  /** Its part of akamu.toml. */
  readonly settings?: () => Promise<Settings>;
  /** Whether it is configured to connect over TLS to a server other than a peer. */
  readonly usesOutboundTls?: (config: Config) => boolean;
}
