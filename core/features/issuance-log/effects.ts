// Performs the issuance log's effects.
// Invariant: no vote leaves the node unless the vote file, which is the runtime's sidecar, has it.

import type { EffectHandlers } from '../../runtime/host/ports.ts';
import type { LogApp } from './app.ts';
import type { LogOrder, SignedLog } from './contract.ts';

type Signed = { readonly kind: 'log-signed'; readonly order: LogOrder; readonly signed: SignedLog };

export interface LogPorts {
  signLog(order: LogOrder): SignedLog;
}

export function logEffects(ports: LogPorts): EffectHandlers<LogApp['effect'], Signed> {
  return {
    'sign-log': {
      revealsSidecar: true,
      perform: ({ order }, host) => {
        host.submit({ kind: 'log-signed', order, signed: ports.signLog(order) });
      },
    },
    poll: { revealsSidecar: true },
  };
}
