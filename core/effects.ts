// The handlers of all of Akamu's effects. The server and the simulator each supply the ports.

import { type AcmePorts, acmeEffects } from './features/acme/effects.ts';
import { type LogPorts, logEffects } from './features/issuance-log/effects.ts';
import type { Akamu, EffectOf } from './modules.ts';
import type { EffectHandlers } from './runtime/host/ports.ts';

export interface FeaturePorts extends AcmePorts, LogPorts {
  /** Lines of the audit log have become durable. */
  audited(effect: EffectOf<'audited'>): void;
}

export function effectHandlers(
  ports: FeaturePorts,
): EffectHandlers<Akamu['effect'], Akamu['input']> {
  return { ...acmeEffects(ports), ...logEffects(ports), audited: { perform: ports.audited } };
}
