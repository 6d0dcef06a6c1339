// Reads a node's peers from its `members` effect.

import type { Effect } from '../world/types.ts';

/** Leaves out removed nodes, which the effect lists until they have been sent their notice. */
export function peersIn({ members, leaving }: Extract<Effect, { kind: 'members' }>): string[] {
  return members.map(({ node }) => node).filter((id) => !leaving.includes(id));
}
