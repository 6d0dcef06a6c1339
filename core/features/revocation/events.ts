// The audit events of recalls and imports.

import { type By, defineEvents, event } from '../../lib/event.ts';
import { auditor } from '../audit/trail.ts';

type Recall = { recall: string; count: number } & By;
type Imported = { certificates: number; revocations: number; source: string | undefined } & By;

export const revocationEvent = defineEvents({
  'recall-started': event<Recall>('info', 'ca: certificates recalled'),
  'recall-ended': event<Recall>('info', 'ca: certificates recalled no more', 'recall ended'),
  'certificates-imported': event<Imported>('info', 'ca: certificates imported'),
  'crl-imported': event<{ ca: string; signed: string } & By>('info', 'ca: CRL imported'),
  'imports-vouched': event<{ ca: string; serial: string; until: string } & By>(
    'info',
    'ca: imported certificates vouched for',
  ),
  'index-lines-noted': event<{ count: number; source: string } & By>(
    'info',
    'ca: index lines not applied',
  ),
  'index-line-vouched': event<{ serial: string; subject: string } & By>(
    'info',
    'ca: index line vouched for',
  ),
});

export const audit = auditor(revocationEvent);
