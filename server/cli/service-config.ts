// Lets commands find the config file of an installed service from any directory.
// Invariant: a node in the working directory takes precedence, and `akamu serve` never uses it.

import { existsSync } from 'node:fs';
import { DEFAULT_CONFIG_FILE } from '../config/load.ts';
import type { Command, Context, OptionValues } from './command.ts';
import { SERVER_CONFIG } from './options.ts';

/** A node in trial mode has this database and no config file. */
const TRIAL_DATABASE = 'data/akamu.db';

export function withServiceConfig(
  { options }: Command,
  values: OptionValues,
  { serviceConfig }: Pick<Context, 'serviceConfig'>,
): OptionValues {
  if (serviceConfig === undefined || values.has('config') || !options.includes(SERVER_CONFIG)) {
    return values;
  }
  const isLocal = existsSync(DEFAULT_CONFIG_FILE) || existsSync(TRIAL_DATABASE);
  if (isLocal || !existsSync(serviceConfig)) return values;
  return new Map([...values, ['config', serviceConfig]]);
}
