// Counts the coverage marks (marks.ts) that can be read from observations, so that a swarm can
// confirm that its faults have an effect. It reports no violations.

import { storedStatus } from '../../core/crdt/fields.ts';
import type { Record } from '../../core/crdt/record.ts';
import type { Effect } from '../../core/modules.ts';
import { bodyOf, headerOf, problemOf } from '../features/acme/client/exchange-metadata.ts';
import type { Observation } from '../world/observation.ts';
import type { Checker, Observed } from './checker.ts';
import type { MarkName } from './marks.ts';

const STATUS_MARKS: { readonly [status: string]: MarkName } = {
  'order/valid': 'an order was issued',
  'certificate/revoked': 'a certificate was revoked',
  'account/deactivated': 'an account was deactivated',
  'authorization/deactivated': 'an authorization was deactivated',
  'authorization/invalid': 'a validation failed',
};

export function situations(): Checker {
  const marks = new Map<string, number>();
  const count = (name: MarkName): void => {
    marks.set(name, (marks.get(name) ?? 0) + 1);
  };
  /** By node, the nonces that its process has issued. */
  const nonces: number[] = [];
  return {
    name: 'situations',
    watches: ['start', 'step', 'durable', 'crash', 'stop', 'disk', 'dropped', 'reply'],
    observe: (observation, { options }) => {
      see(observation, count);
      if (observation.kind === 'start') nonces[observation.node] = 0;
      if (observation.kind !== 'step') return undefined;
      for (const effect of observation.effects) {
        if (!issuesNonce(effect) || nonces[observation.node]!++ !== options.nonceWindow) continue;
        count('the nonce window wrapped');
      }
      return undefined;
    },
    marks: () => marks,
  };
}

function see(observation: Observation, count: (name: MarkName) => void): void {
  switch (observation.kind) {
    case 'step':
      seeStep(observation, count);
      return;
    case 'durable':
      for (const { records, forget } of observation.changes) {
        for (const { kind } of forget) if (kind === 'order') count('an expired order was swept');
        for (const record of records) seeRecord(record, count);
      }
      return;
    case 'crash':
      if (observation.lost.length > 0) count('a crash lost changes');
      if (observation.point.at === 'effect') count('a crash fell in the middle of a step');
      if (observation.point.at === 'durable') count('a crash fell between commit and answer');
      return;
    case 'stop':
      count('a commit failed');
      return;
    case 'disk':
      if (observation.how === 'restored') count('a backup was put back');
      if (observation.how === 'damaged') count('a disk lost a record');
      if (observation.how === 'emptied') count('a node came back empty');
      return;
    case 'dropped':
      count('a message was lost');
      return;
    case 'reply':
      seeReply(observation, count);
  }
}

function seeStep({ input, effects }: Observed<'step'>, count: (name: MarkName) => void): void {
  if (input.kind === 'abandon') count('a request was abandoned');
  const isJob = input.kind === 'boot' || input.kind === 'loaded';
  let isAnswered = false;
  for (const { kind } of effects) {
    if (kind === 'load' && input.kind === 'request') count('a request was parked for rows');
    if (kind === 'respond') isAnswered = true;
    if ((kind === 'validate' || kind === 'issue') && isJob)
      count('work was taken up after a start');
  }
  const mayWake = input.kind === 'issued' || input.kind === 'validated';
  if (isAnswered && mayWake) count('a request waited for a record');
}

/** A forwarded response carries the nonce of the node that it came `from`. */
function issuesNonce(effect: Effect): boolean {
  if (effect.kind !== 'respond' || effect.response.from !== undefined) return false;
  return headerOf(effect.response, 'Replay-Nonce') !== undefined;
}

function seeRecord(record: Record, count: (name: MarkName) => void): void {
  const name = STATUS_MARKS[`${record.kind}/${storedStatus(record, 'status')}`];
  if (name !== undefined) count(name);
}

function seeReply({ reply }: Observed<'reply'>, count: (name: MarkName) => void): void {
  if (reply.kind !== 'response') return;
  const { response } = reply;
  if (problemOf(response) === 'badNonce') count('a nonce was refused');
  const isReady = response.route === 'new-order' && response.status === 201;
  if (isReady && bodyOf(response)['status'] === 'ready') count('an authorization was used again');
}
