// The audit events of CA files.

import { defineEvents, event, type MaybeBy } from '../../lib/event.ts';
import { auditor } from '../audit/trail.ts';

export const caEvent = defineEvents({
  'ca-file-added': event<{ id: string; file: string } & MaybeBy>(
    'info',
    'ca: took over what was signed for a CA',
    'CA file imported',
  ),
});

export const audit = auditor(caEvent);
