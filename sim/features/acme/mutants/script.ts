// Client decisions for the scripts of mutants.

import { SECOND } from '../../../lib/clock.ts';
import type { ClientDecision } from '../../../plan/plan.ts';

export function orderAt(
  secs: number,
  client: number,
  name: string = `c${client}-${secs}.example`,
): ClientDecision {
  const identifiers = [{ type: 'dns', value: name }];
  return flow(secs, client, 'certificate', { identifiers });
}

export function flow(
  secs: number,
  client: number,
  operation: string,
  members: ClientDecision['with'],
): ClientDecision {
  return { kind: 'client', atUs: Math.round(secs * SECOND), client, operation, with: members };
}
