// The audit events of changes to a CA.

import { defineEvents, event, type MaybeBy } from '../../lib/event.ts';
import { auditor } from '../audit/trail.ts';

type Intermediate = { id: string; serial: string | undefined; expires: string } & MaybeBy;

export const caEvent = defineEvents({
  'ca-file-added': event<{ id: string; file: string; contents: string | undefined } & MaybeBy>(
    'info',
    'ca: took over what was signed for a CA',
    'CA file imported',
  ),
  'ca-renewed': event<Intermediate>('info', 'ca: intermediate renewed'),
  'ca-chain-changed': event<Intermediate>('info', 'ca: chain changed'),
  'ca-key-added': event<Intermediate & { key: 'local' | 'replicated' }>(
    'info',
    'ca: new intermediate key added',
  ),
  'ca-subordinate-signed': event<Intermediate & { subject: string }>(
    'info',
    'ca: subordinate CA signed',
  ),
  'ca-subordinate-successor-set': event<
    { id: string; serial: string; successor: string } & MaybeBy
  >('info', 'ca: successor of a subordinate CA set'),
  'ca-withdrawn': event<{ type: string; record: string } & MaybeBy>('warn', 'ca: change withdrawn'),
  'ca-revoked': event<{ id: string; serial: string; reason: number } & MaybeBy>(
    'warn',
    'ca: intermediate revoked',
  ),
});

export const audit = auditor(caEvent);
