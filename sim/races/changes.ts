// Races in which something changes between two steps of one operation.

import { DAY_MS } from '../../core/lib/time.ts';
import { INTERFERENCES, RESUMABLE } from '../features/acme/client/interruptions.ts';
import { currentGrantPick, GRANTED_NAME } from '../features/acme/grants.ts';
import { POLICY } from '../features/acme/policy.ts';
import { hasLogCa } from '../features/issuance-log/policy.ts';
import { retentionOf } from '../features/retention/plan.ts';
import { type Cast, flow, isolate, operate, reload, shiftClock, when } from '../timing/script.ts';
import { abandon, order, type Races } from './actions.ts';

export const CHANGES: Races = {
  'a client interferes with its validation': (cast) => [
    order(0, cast),
    when('validating', interfere(0, cast)),
  ],

  'a client interferes with its issuance': (cast) => [
    order(0, cast),
    when('signing', interfere(0, cast)),
  ],

  'a client interferes between two requests of its order': (cast) => {
    const stage = cast.draw.pick(RESUMABLE);
    return [abandon(0, cast, stage), interfere(8, cast), flow(9, cast, 'resume', { stage })];
  },

  'a key is reported as compromised while it is being certified again': (cast) => [
    flow(0, cast, 'renew', { keepsKey: true }),
    when('signing', flow(0, cast, 'revoke', { by: 'key' })),
  ],

  'a name is denied while it is being validated or signed': (cast) => {
    if (cast.options.rules === 0) return [];
    const window = cast.draw.pick(['validating', 'signing'] as const);
    return [
      order(0, cast, { identifiers: [{ type: 'dns', value: 'shared-5.example' }] }),
      ...cast.nodes.map((node) => when(window, reload(0, node, { closedNames: 6 }))),
      ...cast.nodes.map((node) => reload(10, node, { closedNames: 1 })),
    ];
  },

  'a profile changes during manual issuance': ({ node, pick }) => [
    operate(0, node, 'preview-manually', { pick }),
    operate(1, node, 'issue-manually', { pick }),
    when('signing', reload(1, node, { profileHours: 1 })),
  ],

  'an order for granted names outlasts its grant': (cast) => {
    if (cast.options.grants === 0) return [];
    // One name has an exact grant, and the other a wildcard grant.
    const identifiers = [GRANTED_NAME, 'www.c1.example'].map((value) => ({ type: 'dns', value }));
    return [
      // The next account gets the newest grants.
      flow(0, cast, 'deactivate-account'),
      abandon(1, cast, 'finalize', { identifiers }),
      operate(3, cast.node, 'revoke-eab', { pick: currentGrantPick(cast.options, cast.startUs) }),
      flow(4, cast, 'resume', { stage: 'finalize' }),
    ];
  },

  'an order expires between two of its requests': (cast) => {
    const setting = cast.draw.pick(['orderExpiryMs', 'authorizationExpiryMs'] as const);
    const stage = cast.draw.pick(RESUMABLE);
    return [
      ...cast.nodes.map((node) => reload(0, node, { [setting]: 8000 })),
      abandon(0, cast, stage),
      ...cast.nodes.map((node) => reload(3, node, { [setting]: POLICY[setting] })),
      flow(cast.draw.between(7, 12), cast, 'resume', { stage }),
    ];
  },

  'the CA changes while it signs': (cast) => {
    if (cast.options.caChangesPerHour === 0) return [];
    const { draw, node, pick } = cast;
    const change = draw.pick(['new-ca-key', 'revoke-intermediate']);
    return [
      operate(0, node, 'issue-manually'),
      when('signing', operate(0, node, change, { pick })),
    ];
  },

  'the issuance log is turned off during an order that needs it': (cast) => {
    if (!hasLogCa(cast.options)) return [];
    return [
      order(0, cast, { profile: 'short' }),
      ...cast.nodes.map((node) => when('validating', reload(0, node, { keepsLog: false }))),
      ...cast.nodes.map((node) => reload(10, node, { keepsLog: true })),
    ];
  },

  'a longer retention or earlier clocks make the pruning watermark too recent': (cast) => {
    const { retentionMs } = retentionOf(cast.options);
    if (retentionMs === undefined) return [];
    if (cast.draw.chance(500_000)) {
      return [
        operate(0, cast.peer, 'prune'),
        ...cast.nodes.flatMap((node) => [shiftClock(2, node, -24), shiftClock(8, node, 24)]),
        operate(3, cast.node, 'retention-status'),
      ];
    }
    return [
      isolate(0, cast, 6),
      operate(0, cast.peer, 'prune'),
      reload(1, cast.node, { retentionMs: retentionMs + 2 * DAY_MS }),
      operate(15, cast.peer, 'retention-status'),
      reload(20, cast.node, { retentionMs }),
    ];
  },
};

function interfere(secs: number, cast: Cast) {
  return flow(secs, cast, 'interfere', { node: cast.node, action: cast.draw.pick(INTERFERENCES) });
}
