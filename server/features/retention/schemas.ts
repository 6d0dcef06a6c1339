// Response schemas for retention.

import * as s from '../../api/schema.ts';
import { WAIT_REASONS } from './waiting.ts';

export type Retention = s.Infer<typeof RETENTION>;
export type Preview = s.Infer<typeof PREVIEW>;

const CUTOFF = s.time('The expiry before which unrevoked certificates are deleted');

export const RETENTION = s.object('Retention', 'The state of pruning.', {
  days: s.nullable(s.integer("This node's retention. Null if it keeps certificates forever.")),
  beforeMs: s.nullable(CUTOFF),
  mayHavePruned: s.flag('False if `beforeMs` is null, or is known to predate every certificate.'),
  wasWithdrawn: s.flag('True if a cutoff was ever withdrawn. It may have been after `beforeMs`.'),
  isPruning: s.flag('True until this node has deleted the certificates before `beforeMs`.'),
  waitsFor: s.nullable(
    s.object('PruningWait', 'What keeps `beforeMs` from advancing.', {
      reason: s.choice(WAIT_REASONS, 'What is missing or wrong.'),
      nodes: s.texts('The nodes that cause it, by name if they have one.'),
    }),
  ),
  isSuggested: s.flag('True if no retention is set, and expired certificates are piling up.'),
});

export const PREVIEW = s.object('PruningPreview', 'What a retention would delete now.', {
  days: s.integer('The retention.'),
  beforeMs: CUTOFF,
  count: s.integer('Number of certificates.'),
  isCapped: s.flag('True if counting stopped early, so there are more.'),
});

export const CONFIRMED = s.object('PruningConfirmed', 'Every node deletes in the background.', {
  beforeMs: CUTOFF,
  changed: s.flag('False if pruning had already reached this time.'),
});
