// CA rollover in a simulated cluster, with the option `rekeySecs`. Every node has the successor from
// the start, and switches to it by its own clock, as server/features/ca/watch.ts does.

import type { CaPolicy } from '../../../core/features/ca/policy.ts';
import { defaultCa } from '../../../core/features/ca/policy.ts';
import { issuingFirst, PROPAGATION_MS } from '../../../core/features/ca/rollover.ts';
import { EPOCH_MS, MS } from '../../lib/clock.ts';
import type { Options } from '../../plan/options.ts';
import type { Machine } from '../../world/machine.ts';
import type { Process } from '../../world/shell.ts';

export const SUCCESSOR = 'default.next';
export const ROLLOVER_CHECK_MS = 5000;

type Cas = readonly [CaPolicy, ...CaPolicy[]];

/** The CAs at `wallMs`, with the issuing one first. */
export function casAt(cas: Cas, { rekeySecs }: Options, wallMs: number): Cas {
  const old = defaultCa({ cas });
  const next = { ...old, id: SUCCESSOR, successorOf: old.id };
  const successors = [{ ca: next, sinceMs: EPOCH_MS + rekeySecs * 1000 + PROPAGATION_MS }];
  const [issuing, ...idle] = issuingFirst({ ca: old, successors }, wallMs).map(({ ca }) => ca);
  return [issuing!, ...idle, ...cas.filter(({ id }) => id !== old.id && id !== SUCCESSOR)];
}

/** Reloads the policy whenever another CA should issue, until the process ends. */
export function watchRollover(running: Process, machine: Machine): void {
  running.later(ROLLOVER_CHECK_MS * MS, () => {
    const policy = machine.inEffect(machine.policy);
    if (policy.cas[0].id !== machine.policy.cas[0].id) machine.reload(policy);
    watchRollover(running, machine);
  });
}
