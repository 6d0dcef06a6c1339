// A session of an operator in a browser: all of it stands in a cookie, under a MAC whose key every
// node of the cluster derives from that of the CA. So it is good on each of them, and no node has to
// keep or to replicate anything while somebody looks at a page.
// Invariant: a cookie says when it was last used and is replaced by use, so an old copy of it goes
// idle by itself. Whether the operator is still one, the records say at every request.

import { createHmac, timingSafeEqual } from 'node:crypto';
import type { OperatorProof } from '../../core/contract/operator-command.ts';

export interface Session {
  readonly operator: string;
  /** With which of his tokens it began. */
  readonly mark: string;
  readonly sinceMs: number;
  readonly usedMs: number;
}

export interface SessionTimes {
  /** How long it may idle until it is locked, and until it is over. */
  readonly lockMs: number;
  readonly ttlMs: number;
}

/** However busy it is: a copy that somebody else keeps alive ends as well. */
const LONGEST_MS = 24 * 3_600_000;
/** It is written anew when this part of the time until it is locked has passed. */
const RENEWAL = 0.1;
const MAX_LENGTH = 512;

export function sealSession(key: Uint8Array, session: Session): string {
  const { operator, mark, sinceMs, usedMs } = session;
  const text = [operator, mark, sinceMs, usedMs].join('.');
  return `${text}.${macOf(key, text)}`;
}

/** What it says, if a node of this cluster has written it. */
export function openSession(key: Uint8Array, sealed: string): Session | undefined {
  const end = sealed.lastIndexOf('.');
  if (end < 0 || sealed.length > MAX_LENGTH) return undefined;
  const text = sealed.slice(0, end);
  const [mac, own] = [sealed.slice(end + 1), macOf(key, text)].map((each) => Buffer.from(each));
  if (mac!.length !== own!.length || !timingSafeEqual(mac!, own!)) return undefined;
  const [operator = '', mark = '', since, used] = text.split('.');
  return { operator, mark, sinceMs: Number(since), usedMs: Number(used) };
}

export function proofOf({ operator, mark, sinceMs }: Session): OperatorProof {
  return { kind: 'session', operator, mark, sinceMs };
}

/** How it stands: good, good but to be written anew, locked until the token is shown again, or over. */
export function stateOf(
  { sinceMs, usedMs }: Session,
  { lockMs, ttlMs }: SessionTimes,
  nowMs: number,
): 'good' | 'aged' | 'locked' | 'over' {
  const idleMs = nowMs - usedMs;
  if (idleMs >= ttlMs || nowMs - sinceMs >= LONGEST_MS) return 'over';
  if (idleMs >= lockMs) return 'locked';
  return idleMs >= lockMs * RENEWAL ? 'aged' : 'good';
}

function macOf(key: Uint8Array, text: string): string {
  return createHmac('sha256', key).update(text).digest('base64url');
}
