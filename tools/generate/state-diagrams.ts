// Draws gossip's state machines from their transition tables, as Mermaid diagrams.

import { LINK_TRANSITIONS } from '../../core/gossip/links/link.ts';
import { MEMBER_TRANSITIONS } from '../../core/gossip/members/member-table.ts';
import { URL_TRANSITIONS } from '../../core/gossip/members/urls.ts';
import { READINESS_TRANSITIONS } from '../../core/gossip/readiness.ts';
import type { Transitions } from '../../core/lib/transitions.ts';

/** By the name in their marker. */
export const STATE_DIAGRAMS: Readonly<Record<string, string>> = {
  url: diagram(URL_TRANSITIONS),
  member: diagram(MEMBER_TRANSITIONS),
  link: diagram(LINK_TRANSITIONS),
  readiness: diagram(READINESS_TRANSITIONS),
};

/** One arrow for each pair of different states, labelled with its events. */
function diagram(table: Transitions): string {
  const states = Object.keys(table);
  const arrows = Object.entries(table).flatMap(([from, row]) =>
    states.flatMap((to) => {
      const events = Object.entries(row).flatMap(([event, next]) => (next === to ? event : []));
      return to === from || events.length === 0 ? [] : `  ${from} --> ${to}: ${events.join(', ')}`;
    }),
  );
  return ['```mermaid', 'stateDiagram-v2', `  [*] --> ${states[0]}`, ...arrows, '```'].join('\n');
}
