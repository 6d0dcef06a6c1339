// Checks the standing of a CA's keys, from which a node decides which certificates must be renewed.
// Detects: a revoked key whose certificates stay trusted, and certificates that lose their trust
// although nothing was revoked or withdrawn. Misses: the exact bounds of a period.

import type { CaPolicy, IssuerPolicy } from '../../../core/features/ca/policy.ts';
import { type Checker, on } from '../../check/checker.ts';
import { difference } from '../../check/difference.ts';
import { nodeFinding } from '../../check/explanation.ts';
import { CA } from './files.ts';

const INVARIANT = 'a certificate is untrusted exactly if its chain is';

export function standings(): Checker {
  let isIntact = true;
  const hooks = on({
    step: (step, world) => {
      const { input, node } = step;
      const kind = input.kind === 'command' ? input.command.kind : undefined;
      if (kind === 'withdraw-from-ca') isIntact = false;
      if (input.kind === 'command' && 'records' in input.command)
        isIntact &&= input.command.records?.revocations.length === 0;
      if (input.kind !== 'configure') return undefined;
      const { cas, issuers } = input.policy;
      if (issuers === undefined) return undefined;
      world.judged();
      const wrong = cas
        .filter(({ id }) => id.startsWith(CA))
        .map((ca) => wrongStanding(ca, issuers, isIntact))
        .find(Boolean);
      if (!wrong) return undefined;
      return nodeFinding(world, INVARIANT, node, wrong);
    },
  });
  return { name: 'standings', skipsIdleSteps: true, assumesHonestPeers: true, ...hooks };
}

/** `isIntact`: no operator has revoked or withdrawn anything yet. */
function wrongStanding(
  { id, isRevoked }: CaPolicy,
  issuers: readonly IssuerPolicy[],
  isIntact: boolean,
): string | undefined {
  const issuer = issuers.find((each) => each.id === id);
  if (issuer === undefined || issuer.isWithdrawn) return `signs with ${id}, which has no standing`;
  const name = `distrusts periods of ${id}: the list`;
  if (isRevoked) return difference(name, issuer.untrusted, [{ fromMs: 0 }]);
  if (issuer.compromise) return `treats ${id} as compromised, although it is not revoked`;
  // The chain in use is sound, so every period has ended.
  const wrong = issuer.untrusted.filter(({ untilMs }) => isIntact || untilMs === undefined);
  return difference(name, wrong, []);
}
