// The issuance log's wire messages: votes, and requests for chosen batches.
// Invariant: a parsed message is fully validated and bounded in size, and a request's ballot is
// always the sender's own.

import { count, matching } from '../../crdt/shape.ts';
import { fromBase64 } from '../../lib/bytes.ts';
import { isJsonObject, type Json, type JsonObject } from '../../lib/json.ts';
import { LIMITS } from '../../lib/limits.ts';
import { isSignable } from './entry.ts';
import { FORMAT } from './format.ts';
import { LOG_LIMITS } from './limits.ts';
import type { Ballot, Batch, Question, Votes } from './votes.ts';

/** The sender's position. Nodes never vote with, or learn from, a node whose log differs. */
interface Standing {
  readonly log: string;
  readonly place: number;
  /** The log's root hash up to this index, in base64. */
  readonly head: string;
}

export type LogQuestion = Standing &
  (
    | { readonly kind: 'vote'; readonly question: Question }
    /** Asks for the batch chosen at this index. `have`: the digest of the sender's accepted one. */
    | { readonly kind: 'learn'; readonly have: string | null }
  );

export interface LogAnswer {
  /** The responder's log size; null if it has no log or a different one. */
  readonly size: number | null;
  /** The responder has different entries before the requested index. */
  readonly isFork: boolean;
  /** For `learn`, set only by a node at that index that may have lost votes. */
  readonly votes: Votes | null;
  /** `same`: the batch that the requester already has. */
  readonly batch: Batch | 'same' | null;
}

export const NO_ANSWER: LogAnswer = { size: null, isFork: false, votes: null, batch: null };

const isName = matching(/^[A-Za-z0-9_-]{1,64}$/);
/** The entry's name, as in `LoggedEntry`, followed by the entry itself. */
const ENTRY = /^(?:(?:[0-9a-f]{2}){0,20}|order:[\x21-\x7e]{1,200}) [A-Za-z0-9+/]+={0,2}$/;

export function questionToJson(request: LogQuestion): JsonObject {
  const { log, place, head } = request;
  if (request.kind === 'learn') return { log, place, head, kind: 'learn', have: request.have };
  const { question } = request;
  if (question.kind === 'recall') return { log, place, head, kind: 'recall' };
  const { kind, ballot } = question;
  const batch = question.kind === 'accept' ? { batch: batchToJson(question.batch) } : {};
  return { log, place, head, kind, epoch: ballot.epoch, ...batch };
}

/** Undefined if the request is malformed. */
export function readQuestion(json: Json, from: string): LogQuestion | undefined {
  if (!isJsonObject(json)) return undefined;
  const { log, place, head, kind, have = null, epoch, batch } = json;
  if (!isName(log) || !isIndex(place) || !isHash(head)) return undefined;
  const standing = { log, place, head };
  if (kind === 'learn') {
    return have === null || isHash(have) ? { ...standing, kind, have } : undefined;
  }
  if (kind === 'recall') return { ...standing, kind: 'vote', question: { kind, place } };
  if (!isEpoch(epoch)) return undefined;
  const ballot = { epoch, node: from };
  if (kind === 'promise') return { ...standing, kind: 'vote', question: { kind, place, ballot } };
  const proposed = kind === 'accept' ? readBatch(batch, place) : undefined;
  if (kind !== 'accept' || proposed === undefined) return undefined;
  return { ...standing, kind: 'vote', question: { kind, place, ballot, batch: proposed } };
}

/** The protocol requires the member `accepted`, which no node uses. */
export function answerToJson({ size, isFork, votes, batch }: LogAnswer): Json {
  const encoded = batch === null || batch === 'same' ? batch : batchToJson(batch);
  return { size, isFork, votes: votes && votesToJson(votes), batch: encoded, accepted: null };
}

/** Undefined if the response is malformed. */
export function readAnswer(json: Json, { place }: LogQuestion): LogAnswer | undefined {
  if (!isJsonObject(json)) return undefined;
  const { size, isFork, votes, batch } = json;
  if ((size !== null && !isIndex(size)) || typeof isFork !== 'boolean') return undefined;
  const parsed = votes === null ? null : readVotes(votes);
  const chosen = batch === null || batch === 'same' ? batch : readBatch(batch, place);
  if (parsed === undefined || chosen === undefined) return undefined;
  return { size, isFork, votes: parsed, batch: chosen };
}

function batchToJson({ entries, voters }: Batch): JsonObject {
  return { entries, voters };
}

/** A batch must fit in the tile in which it begins. */
function readBatch(json: Json | undefined, index: number): Batch | undefined {
  if (!isJsonObject(json)) return undefined;
  const { entries, voters } = json;
  if (!isList(entries, batchCapacityAt(index)) || !isList(voters, LIMITS.members + 1))
    return undefined;
  if (!entries.every(isEntry) || !voters.every(isName)) return undefined;
  const bytes = entries.reduce((sum, entry) => sum + entry.length, 0);
  if (bytes > LOG_LIMITS.logBatchLength || new Set(voters).size < voters.length) return undefined;
  return { entries, voters };
}

/** The maximum number of entries in a batch at this index. */
export function batchCapacityAt(index: number): number {
  return FORMAT.tileWidth - (index % FORMAT.tileWidth);
}

function votesToJson({ place, promised, accepted, forgottenFrom }: Votes): JsonObject {
  const own = accepted && { ...accepted.ballot, batch: batchToJson(accepted.batch) };
  return { place, promised: promised && { ...promised }, accepted: own, forgottenFrom };
}

/** The inverse of `votesToJson`. The list of voters is never taken from a peer. */
function readVotes(json: Json | undefined): Votes | undefined {
  if (!isJsonObject(json)) return undefined;
  const { place, promised, accepted, forgottenFrom } = json;
  if (!isIndex(place) || (forgottenFrom !== null && !isIndex(forgottenFrom))) return undefined;
  const highest = promised === null ? null : readBallot(promised);
  if (highest === undefined) return undefined;
  const votes = { place, voters: [], promised: highest, forgottenFrom };
  if (accepted === null) return { ...votes, accepted };
  const ballot = readBallot(accepted);
  const batch = isJsonObject(accepted) ? readBatch(accepted['batch'], place) : undefined;
  return ballot && batch && { ...votes, accepted: { ballot, batch } };
}

function readBallot(json: Json | undefined): Ballot | undefined {
  if (!isJsonObject(json)) return undefined;
  const { epoch, node } = json;
  return isEpoch(epoch) && isName(node) ? { epoch, node } : undefined;
}

function isList(json: Json | undefined, max: number): json is readonly Json[] {
  return Array.isArray(json) && json.length > 0 && json.length <= max;
}

function isEntry(json: Json): json is string {
  if (typeof json !== 'string' || !ENTRY.test(json)) return false;
  const entry = fromBase64(json.slice(json.indexOf(' ') + 1));
  return entry !== undefined && isSignable(entry);
}

function isIndex(json: Json | undefined): json is number {
  return count(json) && json <= FORMAT.maxEntries;
}

function isEpoch(json: Json | undefined): json is number {
  return count(json) && json > 0;
}

function isHash(json: Json | undefined): json is string {
  return typeof json === 'string' && fromBase64(json)?.length === FORMAT.hashBytes;
}
