// Races in which a second fault hits a recovery, or a fault hits work that must then be recovered.

import { SECOND } from '../lib/clock.ts';
import type { Decision } from '../plan/plan.ts';
import { crash, isolate, operate, order, type Races, when } from './script.ts';

const DOWN_US = SECOND / 2;

export const RECOVERIES: Races = {
  'a node crashes or is cut off during its download': (cast) => {
    const { draw, node } = cast;
    const fault = draw.pick([crash(0, node, draw.below(12)), isolate(0, cast, 32)]);
    return [empty(0, node), when('downloading', fault), operate(1, node, 'tokenless')];
  },

  'a rebuilt node gets its old disk back, and crashes while it catches up': ({ draw, node }) => [
    empty(1, node),
    { kind: 'restore', atUs: 12 * SECOND, node, backupUs: 0, downUs: DOWN_US },
    when('merging', crash(12, node, draw.below(6))),
  ],

  'a node crashes or is cut off during a repair': (cast) => {
    const { draw, node } = cast;
    const damages = ['any', 'certificate', 'order'].map((loses): Decision => {
      return { kind: 'damage', atUs: 0, node, loses, pick: draw.below(1000), downUs: DOWN_US };
    });
    const fault = draw.pick([crash(1, node, draw.below(24)), isolate(1, cast, 3)]);
    return [...damages, when('repairing', fault)];
  },

  'a node is cut off while it signs, and the one that takes over crashes': (cast) => {
    const { draw, nodes, options } = cast;
    const ttlSecs = Math.min(options.ownershipTtlSecs, 10);
    return [
      order(0, cast),
      ...nodes.map((node) => when('signing', isolate(0, { node, nodes }, ttlSecs + 3))),
      ...nodes.map((node) => when('taking over', crash(ttlSecs, node, draw.below(6)))),
    ];
  },

  'a node crashes while it sends a challenge email': (cast) => [
    order(0, cast, { mails: true }),
    ...cast.nodes.map((node) => when('validating', crash(0, node, cast.draw.between(3, 12)))),
  ],

  'a voter crashes while it stores its vote': ({ draw, node, peer, options }) => {
    if (options.logSecs === 0) return [];
    return [operate(0, peer, 'own-certificate'), when('voting', crash(0, node, draw.below(3)))];
  },

  'the log writer is cut off as it proposes, and so is its successor': ({ nodes, options }) => {
    if (options.logSecs === 0) return [];
    return nodes.flatMap((node) => [
      operate(0, node, 'own-certificate'),
      when('proposing', isolate(0, { node, nodes }, 8)),
      operate(2, node, 'own-certificate'),
    ]);
  },

  'certificates are pruned while a node is rebuilding its log': ({ node, peer, options }) => {
    if (options.logSecs === 0 || options.retentionHours === 0) return [];
    return [empty(0, node), operate(2, peer, 'prune')];
  },
};

function empty(secs: number, node: number): Decision {
  return { kind: 'empty', atUs: secs * SECOND, node, downUs: DOWN_US };
}
