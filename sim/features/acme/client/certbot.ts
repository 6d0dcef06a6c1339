// How certbot 2.1 polls an authorization. A flow with `countsPolls` does the same, whatever the habits
// of its client.

import type { WebResponse } from '../../../../core/lib/web.ts';
import { SECOND } from '../../../lib/clock.ts';
import { go, type Next } from './flow.ts';
import type { Flow } from './state.ts';
import { retryAfterUs } from './transport.ts';

export const CERTBOT = {
  /** It then gives up, with neither a certificate nor a reason. */
  polls: 30,
  firstPauseUs: SECOND,
  /** After a response without Retry-After. */
  defaultPauseUs: 3 * SECOND,
} as const;

/** certbot has no email challenge. */
export function countsPolls(flow: Flow): boolean {
  return flow.with['countsPolls'] === true && flow.with['mails'] !== true;
}

/** What follows a response that leaves the authorization pending. */
export function nextPoll({ memory }: Flow, response: WebResponse): Next {
  const sent = memory.polls ?? 0;
  if (sent >= CERTBOT.polls) return { end: 'lost', why: 'it has run out of polls' };
  memory.polls = sent + 1;
  const pauseUs = retryAfterUs(response) || CERTBOT.defaultPauseUs;
  return go('poll-authorization', sent === 0 ? CERTBOT.firstPauseUs : pauseUs);
}
