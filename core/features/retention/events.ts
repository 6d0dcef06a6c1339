// The audit events of pruning. `before` is the watermark, in RFC 3339.

import { defineEvents, event, type MaybeBy } from '../../lib/event.ts';
import { auditor } from '../audit/trail.ts';

const retentionEvent = defineEvents({
  'pruning-advanced': event<{ before: string } & MaybeBy>(
    'info',
    'retention: pruning expired certificates',
  ),
  'pruning-reset': event<{ before: string }>(
    'warn',
    'retention: pruning cutoff withdrawn',
    "pruning cutoff withdrawn: too recent for this node's clock or retention",
  ),
});

export const audit = auditor(retentionEvent);
