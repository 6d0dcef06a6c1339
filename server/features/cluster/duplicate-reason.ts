// Recognizes a duplicate node where the protocol has only text: in a peer's 503 response, and in the
// cluster status of a release before 0.7.

import { DUPLICATE_REASON } from '../../../core/gossip/members/duplicates.ts';

export function reportsDuplicate(reason: string | null | undefined): boolean {
  return reason?.includes(DUPLICATE_REASON) ?? false;
}
