// Counts ACME's coverage marks that can be read from observations. It reports no violations.

import { storedStatus } from '../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../core/crdt/record.ts';
import { authorizationSpec } from '../../../core/features/acme/records/records.ts';
import type { Effect } from '../../../core/modules.ts';
import type { Checker, Observed } from '../../check/checker.ts';
import type { MarkName } from '../../check/marks.ts';
import { bodyOf } from '../../check/response-body.ts';
import { type Count, situationsChecker } from '../../check/situations.ts';
import { headerOf, problemOf } from './client/exchange-metadata.ts';
import { GRANTS } from './grants.ts';

const STATUS_MARKS: { readonly [status: string]: MarkName } = {
  'order/valid': 'an order was issued',
  'certificate/revoked': 'a certificate was revoked',
  'account/deactivated': 'an account was deactivated',
  'authorization/deactivated': 'an authorization was deactivated',
  'authorization/invalid': 'a validation failed',
};

export function situations(): Checker {
  /** By node, the nonces that its process has issued. */
  const nonces: number[] = [];
  return situationsChecker((observation, count, { options }) => {
    switch (observation.kind) {
      case 'start':
        nonces[observation.node] = 0;
        return;
      case 'step':
        seeStep(observation, count);
        for (const effect of observation.effects) {
          if (!issuesNonce(effect) || nonces[observation.node]!++ !== options.nonceWindow) continue;
          count('the nonce window wrapped');
        }
        return;
      case 'durable':
        for (const { records, forget } of observation.changes) {
          for (const { kind } of forget) if (kind === 'order') count('an expired order was swept');
          for (const record of records) seeRecord(record, count);
        }
        return;
      case 'reply':
        seeReply(observation, count);
    }
  });
}

function seeStep({ input, effects }: Observed<'step'>, count: Count): void {
  if (input.kind === 'boot' || input.kind === 'loaded') {
    for (const { kind } of effects) {
      if (kind === 'validate' || kind === 'issue') count('work was resumed after a restart');
    }
  }
  const mayWake = input.kind === 'issued' || input.kind === 'validated';
  if (mayWake && effects.some(({ kind }) => kind === 'respond'))
    count('a request waited for a record');
}

/** A forwarded response carries the nonce of the node that it came `from`. */
function issuesNonce(effect: Effect): boolean {
  if (effect.kind !== 'respond' || effect.response.from !== undefined) return false;
  return headerOf(effect.response, 'Replay-Nonce') !== undefined;
}

function seeRecord(record: StoredRecord, count: Count): void {
  const name = STATUS_MARKS[`${record.kind}/${storedStatus(record, 'status')}`];
  if (name !== undefined) count(name);
  if (record.kind !== 'authorization') return;
  const { grantedBy, identifier } = authorizationSpec(record);
  if (grantedBy === undefined || identifier.type !== 'dns') return;
  const isExact = GRANTS.get(grantedBy)?.includes(identifier.value);
  count(isExact ? 'an exact grant was used' : 'a wildcard grant was used');
}

function seeReply({ reply }: Observed<'reply'>, count: Count): void {
  if (reply.kind !== 'response') return;
  const { response } = reply;
  if (problemOf(response) === 'badNonce') count('a nonce was refused');
  if (problemOf(response) === 'rateLimited') count('a rate limit was hit');
  const isReady = response.route === 'new-order' && response.status === 201;
  if (isReady && bodyOf(response)['status'] === 'ready') count('an authorization was reused');
}
