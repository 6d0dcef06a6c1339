// Admin routes that list what this node's database has lost, and accept that loss.

import { type By, defineEvents, event } from '../../../../core/lib/event.ts';
import { done, refusal } from '../../../../core/runtime/result.ts';
import { route } from '../../../api/route.ts';
import * as s from '../../../api/schema.ts';
import { MAKE_WRITABLE } from '../../cluster/node-secret.ts';
import { entryText, summarize } from './entries.ts';
import type { Marker } from './marker.ts';

declare module '../../../api/route.ts' {
  interface ServerSide {
    readonly marker: Marker;
  }
  interface RouteLists {
    dataLoss: typeof DATA_LOSS_ROUTES;
  }
}

const lossEvent = defineEvents({
  'loss-accepted': event<{ lost: string } & By>('info', 'node: data loss accepted'),
});

const DATA_LOSS = s.object('DataLoss', 'What this node had, and its database lacks.', {
  missing: s.texts('One line for each change, such as `revocation: SERIAL`.'),
});

export const DATA_LOSS_ROUTES = [
  route({
    method: 'GET',
    path: '/admin/data-loss',
    syncsFirst: false,
    minRole: 'administrator',
    description: "List the revocations, operators and CA keys that this node's database has lost.",
    returns: DATA_LOSS,
    run: async ({ server }) => done({ missing: server.marker.missing(Date.now()).map(entryText) }),
  }),
  route({
    method: 'POST',
    path: '/admin/data-loss/accept',
    minRole: 'administrator',
    tokenless: 'never',
    description: "Stop reporting what this node's database has lost.",
    returns: DATA_LOSS,
    run: async ({ caller, server: { marker, audit, unreadyReason } }) => {
      // Peers may still fill the gap, and the audit entry might not be stored.
      if (unreadyReason() !== undefined) return undefined;
      const missing = marker.missing(Date.now());
      if (missing.length === 0) return done({ missing: [] });
      const error = await marker.acceptLoss();
      if (error !== undefined) {
        return refusal('conflict', `cannot update the marker: ${error}`, MAKE_WRITABLE);
      }
      audit.report(lossEvent({ kind: 'loss-accepted', lost: summarize(missing), by: caller.name }));
      await audit.settled();
      return done({ missing: missing.map(entryText) });
    },
  }),
];
