// Checks that a node signs a CRL only when its last one is outdated. Anyone can request a CRL, and
// building one reads every revocation.

import type { EffectOf } from '../../../../core/modules.ts';
import { type Checker, perProcess } from '../../../check/checker.ts';
import { nodeFinding } from '../../../check/explanation.ts';

/** By CA: the last CRL of this process, unless something has outdated it, and when it was ordered. */
type Current = Map<string, { readonly order: EffectOf<'build-crl'>; readonly atMs: number }>;

export function crlCost(): Checker {
  const hooks = perProcess(
    (): Current => new Map(),
    (current, { node, input, effects, now: { wallMs } }, world) => {
      if (input.kind === 'configure' || input.kind === 'crl-unsigned') current.clear();
      for (const effect of effects) {
        const records = effect.kind === 'persist' ? effect.records : [];
        if (records.some(({ kind, fields }) => kind === 'revoked-serial' || fields['revocation']))
          current.clear();
        if (effect.kind !== 'build-crl') continue;
        world.judged();
        const last = current.get(effect.ca);
        current.set(effect.ca, { order: effect, atMs: wallMs });
        if (last === undefined || wallMs < last.order.thisUpdateMs) continue;
        if (wallMs >= Math.floor((last.atMs + last.order.nextUpdateMs) / 2)) continue;
        const what = `builds CRL ${effect.number}, although CRL ${last.order.number} is current`;
        return nodeFinding(world, 'a CRL is signed only when the last one is outdated', node, what);
      }
      return undefined;
    },
  );
  return { name: 'crl-cost', skipsIdleSteps: true, ...hooks };
}
