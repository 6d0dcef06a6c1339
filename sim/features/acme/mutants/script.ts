// Orders for the scripts of mutants.

import type { ClientDecision } from '../../../plan/plan.ts';
import { flow } from '../../../timing/script.ts';

export function orderAt(
  secs: number,
  client: number,
  name: string = `c${client}-${secs}.example`,
): ClientDecision {
  const identifiers = [{ type: 'dns', value: name }];
  return flow(secs, { client }, 'certificate', { identifiers });
}
