// The audit events of recalls and imports.

import { type By, defineEvents, event } from '../../lib/event.ts';
import { auditor } from '../audit/trail.ts';

type Recall = { recall: string; count: number } & By;

export const revocationEvent = defineEvents({
  'recall-started': event<Recall>('info', 'ca: certificates recalled'),
  'recall-ended': event<Recall>('info', 'ca: certificates recalled no more', 'recall ended'),
  'certificates-imported': event<{ certificates: number; revocations: number } & By>(
    'info',
    'ca: certificates imported',
  ),
});

export const audit = auditor(revocationEvent);
