// The audit events of a node's life cycle.

import { defineEvents, event, type MaybeBy } from '../../core/lib/event.ts';

export const nodeEvent = defineEvents({
  'config-reloaded': event<{ changed: string | undefined } & MaybeBy>('info', 'config: reloaded'),
  'node-started': event<{ [listener: string]: string | undefined }>('info', 'node: listening'),
  'node-stopping': event<{ signal: string }>('info', 'node: stopping'),
});
