// The audit events of recalls.

import { type By, defineEvents, event } from '../../lib/event.ts';
import { auditor } from '../audit/trail.ts';

type Recall = { recall: string; count: number } & By;

export const recallEvent = defineEvents({
  'recall-started': event<Recall>('info', 'ca: certificates recalled'),
  'recall-ended': event<Recall>('info', 'ca: certificates recalled no more', 'recall ended'),
});

export const audit = auditor(recallEvent);
