// The audit events of membership, the cluster secret and the clock.

import { type By, defineEvents, event, type MaybeBy } from '../../lib/event.ts';
import { auditor } from '../audit/trail.ts';

export const clusterEvent = defineEvents({
  'node-registered': event<{ node: string; url: string } & MaybeBy>(
    'info',
    'gossip: node registered',
  ),
  'node-removed': event<{ node: string } & MaybeBy>(
    'warn',
    'gossip: node removed for good',
    'node permanently removed',
  ),
  'node-replaced': event<{ node: string; successor: string }>(
    'info',
    'gossip: node replaced',
    'node replaced by a new node at its URL',
  ),
  'node-reinstated': event<{ node: string }>(
    'warn',
    'gossip: node reinstated',
    'replaced node is running; it is a member again',
  ),
  'node-rejoined': event<{ former: string; user: string; time: string } & By>(
    'warn',
    'gossip: node rejoined with a new ID',
  ),
  'wait-abandoned': event<MaybeBy>('warn', "gossip: stopped waiting for the cluster's data"),
  'clock-confirmed': event<MaybeBy>('warn', 'node: clock confirmed'),
  'node-key-rotated': event<{ node: string } & MaybeBy>(
    'info',
    'gossip: this node has replaced its KEM key',
    'node KEM key rotated',
  ),
  'secret-rotated': event<{ generation: number; fingerprint: string } & MaybeBy>(
    'warn',
    'gossip: cluster secret rotated',
  ),
  'peer-introduced': event<{ peer: string; node: string }>(
    'info',
    'gossip: peer introduced itself',
  ),
});

export const audit = auditor(clusterEvent);
