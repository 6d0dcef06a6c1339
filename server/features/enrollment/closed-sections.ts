// Finds the sections of [tokens] whose every request the policy or the CA would refuse.
// Invariant: such a section still loads. `config check` fails, and a running node has a finding.

import type { Policy } from '../../../core/features/acme/policy.ts';
import { caById } from '../../../core/features/ca/policy.ts';
import { closedRuleReason } from '../../../core/features/enrollment/closed-rule.ts';
import type { Config } from '../../config/config.ts';
import type { Violation } from '../../config/violation.ts';
import { caOf } from '../ca/settings/profiles.ts';
import { recordSource } from '../certificates/queries/record-reader.ts';
import { BLOCKS, profileOf, tokenRules } from './settings.ts';

export function closedSections(
  config: Config,
  policyOf: () => Policy,
  nowMs: number,
): readonly Violation[] {
  if (config.tokens.size === 0) return [];
  const policy = policyOf();
  const source = { ...recordSource([], nowMs), policy };
  return [...tokenRules(config)].flatMap(([name, rule]) => {
    // A CA is missing if it has yet to be created.
    if (!caById(policy, caOf(config, profileOf(config, name).profile)!.id)) return [];
    const profile = policy.profiles?.get(name);
    const reason = profile
      ? closedRuleReason(source, { name, profile }, rule)
      : "the CA certificate does not allow the profile's eku";
    if (reason === undefined) return [];
    const message = `[tokens.${name}] refuses every token, because ${reason}`;
    const fix = 'change its names or claims, its profile, or [policy]';
    return { paths: [['tokens', name, 'names']], message, fix, ...BLOCKS };
  });
}
