// Stops a reload after the header of a table below [policy] was deleted, but not its settings. TOML
// adds those to the table above, whose accounts would get what was meant for others.

import { isDeepStrictEqual } from 'node:util';
import type { Config } from '../../../config/config.ts';
import type { Diagnostic } from '../../../config/error.ts';
import { headerOf } from '../../../config/lifted-restrictions.ts';
import { type AccountPolicyConfig, policyTables } from './policy.ts';

/** These replace the inherited value, so they can permit more. */
const OVERRIDES = ['allowedNames', 'ordersPerAccount', 'profile'] as const;

export function lostHeaderErrors(current: Config, loaded: Config): readonly Diagnostic[] {
  const before = byHeader(current);
  const after = byHeader(loaded);
  const deleted = [...before].filter(([header]) => !after.has(header));
  return [...after].flatMap(([header, { path, rules }]): readonly Diagnostic[] => {
    const old = before.get(header)?.rules;
    if (old === undefined) return [];
    const added = OVERRIDES.filter((field) => !isSet(old[field]) && isSet(rules[field]));
    const [lost] =
      deleted.find(([, table]) =>
        added.some((field) => isDeepStrictEqual(table.rules[field], rules[field])),
      ) ?? [];
    if (lost === undefined) return [];
    const message = `the settings of ${lost} would apply to ${header}`;
    const fix = `restore the line ${lost}; to confirm the change, leave that table empty`;
    return [{ path, at: 'key', message, fix }];
  });
}

function byHeader(config: Config) {
  return new Map(policyTables(config).map((table) => [headerOf(table.path), table]));
}

function isSet(value: AccountPolicyConfig[keyof AccountPolicyConfig]): boolean {
  return Array.isArray(value) ? value.length > 0 : value !== undefined;
}
