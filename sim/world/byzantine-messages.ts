// The well-formed but false messages that a Byzantine member with valid keys can send, one per
// table row. Each mutates a sync request or a delta (a response, or a push with a request).
// Invariant: a mutation is a function of the message, the sender's history and the random draws,
// and yields JSON that an honest receiver must process. byzantine.ts chooses when and to whom.
// Out of scope: vandalism. Any member can revoke everything or make a register's final write.

import type { Json } from '../../core/lib/json.ts';
import type { Sequence } from '../lib/prng.ts';

export type Members = { readonly [member: string]: Json };

/** The inputs of a mutation. */
export interface Tools {
  readonly draw: Sequence;
  /** Deltas sent earlier to any peer, newest last. */
  readonly sent: readonly Members[];
  /** The receiver, so that each peer can be sent something different. */
  readonly reader: number;
}

/** The mutated message; undefined if the mutation does not apply to it. */
type Defect = (message: Members, tools: Tools) => Members | undefined;

export interface Lie {
  readonly name: string;
  readonly page?: Defect;
  readonly ask?: Defect;
}

/** An application's lies in its polls and in their answers. */
export interface PollLies {
  readonly lies: readonly Lie[];
  readonly isAnswer: (response: Members) => boolean;
}

const FAR_FUTURE = 'ffffffffffff-ffff-liar';
const FAR_PAST = '000000000000-0000-liar';
/** More records than a delta may hold. */
const TOO_MANY = 10_001;
/** Register members that typed readers require. */
const READ_BY_ALL: ReadonlySet<string> = new Set([
  'account',
  'authorizations',
  'challenges',
  'createdMs',
  'expiresMs',
  'identifier',
  'identifiers',
  'jwk',
  'notAfterMs',
  'serial',
  'spkiHash',
  'thumbprint',
  'token',
]);

export const LIES: readonly Lie[] = [
  { name: 'absurd stamps', page: onRecords(absurdStamps) },
  { name: 'dots of others', page: onRecords(forgedDot) },
  { name: 'one dot for two contents', page: onRecords(equivocal) },
  { name: 'registers without content', page: onRecords(hollow) },
  { name: 'contents that make no sense', page: onRecords(senseless) },
  { name: 'work of an unknown kind', page: onRecords(unknownWork) },
  { name: 'counters at their ends', page: onRecords(saturated) },
  { name: 'a vector ahead of its data', page: claim(inflated) },
  { name: 'origins that never were', page: claim(invented) },
  {
    name: 'a floor that never was',
    page: (page, { draw }) => mutateVector(page, 'floor', inflated, draw),
  },
  { name: 'another digest', page: otherDigest },
  { name: 'records are withheld', page: withheld },
  { name: 'an empty listing', page: emptyScan },
  { name: 'own events the reader forgot', page: memories },
  { name: 'too many records', page: oversized },
  { name: 'an old page again', page: (_, { sent, draw }) => oneOf(sent, draw) },
  { name: 'the page of another', page: (page, { sent }) => others(page, sent.at(-1)) },
  { name: 'a cursor from nowhere', page: strangeCursor },
  {
    name: 'seen what nobody wrote',
    ask: (request, { draw }) => mutateVector(request, 'vector', inflated, draw),
  },
  { name: 'seen nothing at all', ask: (request) => ({ ...request, vector: [] }) },
  { name: 'a vector by a name unheard of', page: unheardOf, ask: unheardOf },
  { name: 'say it in full', page: () => ({ say: 'in full' }) },
  { name: 'not JSON as agreed', page: () => ({ nonsense: true }), ask: () => ({ nonsense: true }) },
];

/** Changes one record in three. */
function onRecords(change: (record: Json[], tools: Tools) => void): Defect {
  return (page, tools) => {
    const records = page['records'] as readonly (readonly Json[])[] | undefined;
    if (records === undefined || records.length === 0) return undefined;
    const changed = records.map((entry) => {
      if (!tools.draw.chance(333_333)) return entry;
      const record = [...entry];
      change(record, tools);
      return record;
    });
    return { ...page, records: changed };
  };
}

function absurdStamps(record: Json[], { draw }: Tools): void {
  const at = draw.pick([FAR_FUTURE, FAR_PAST]);
  record[4] = onRegisters(record[4] as Members, (register) => ({ ...register, at }));
}

function onRegisters(fields: Members, change: (register: Members) => Members): Members {
  const pairs = Object.entries(fields).map(([name, value]): [string, Json] => {
    const isRegister = isObject(value) && 'at' in value && 'value' in value;
    return [name, isRegister ? change(value) : value];
  });
  return Object.fromEntries(pairs);
}

function forgedDot(record: Json[], { draw }: Tools): void {
  record[3] = (record[3] as number) + draw.between(1, 1000);
}

function equivocal(record: Json[], { reader }: Tools): void {
  record[4] = { ...(record[4] as Members), 'x-told': `to n${reader}` };
}

/** Replaces the values of `made`, `key` and `csr`, which every node reads, with unreadable ones. */
function hollow(record: Json[], { draw }: Tools): void {
  const value = draw.pick<Json>([null, 7, 'nonsense', [], {}]);
  const fields = record[4] as Members;
  const named = ['made', 'key', 'csr'].filter((name) => isObject(fields[name]));
  const changed = named.map((name) => [name, { ...(fields[name] as Members), value }]);
  record[4] = { ...fields, ...Object.fromEntries(changed) };
}

/** Makes one member of a register's value missing, mistyped or far out of range. */
function senseless(record: Json[], { draw }: Tools): void {
  const at = draw.below(4);
  record[4] = onRegisters(record[4] as Members, (register) => {
    const { value } = register;
    if (!isObject(value)) return register;
    const names = Object.keys(value).filter((name) => READ_BY_ALL.has(name));
    if (names.length === 0) return register;
    const name = names[at % names.length]!;
    const { [name]: _, ...others } = value;
    const nonsense = draw.pick<Json | undefined>([undefined, null, -1, 1e300, { a: [] }, '\0']);
    return {
      ...register,
      value: nonsense === undefined ? others : { ...others, [name]: nonsense },
    };
  });
}

function unknownWork(record: Json[]): void {
  record[0] = `x-${String(record[0])}`;
  record[4] = { status: 'processing' };
}

/** A lease in a huge epoch. The very last one could never be taken over, which is vandalism. */
function saturated(record: Json[], { reader }: Tools): void {
  const fields = record[4] as Members;
  if (!isObject(fields['owner'])) return;
  const epoch = 2 ** 52;
  record[4] = { ...fields, owner: { ...fields['owner'], epoch, node: `n${reader}` } };
}

/** Changes the vector that the last delta of a sync carries. */
function claim(change: (vector: readonly Json[], draw: Sequence) => readonly Json[]): Defect {
  return (page, { draw }) => {
    const complete = page['complete'];
    if (!isObject(complete)) return undefined;
    const vector = changed(complete['vector']!, change, draw);
    return { ...page, complete: { ...complete, vector } };
  };
}

/** Advances some entries of a vector beyond the truth. */
function inflated(vector: readonly Json[], draw: Sequence): readonly Json[] {
  return vector.map((entry) => {
    const [origin, seq] = entry as [string, number];
    return draw.chance(500_000) ? [origin, seq + draw.between(1, 50)] : entry;
  });
}

function invented(vector: readonly Json[], draw: Sequence): readonly Json[] {
  const number = draw.below(1_000_000);
  const more = Array.from({ length: 5 }, (_, index) => [`zz.${number}-${index}`, 7]);
  return sorted([...vector, ...more]);
}

function sorted(vector: readonly Json[]): readonly Json[] {
  const name = (entry: Json): string => String((entry as readonly Json[])[0]);
  const entries = [...vector].sort((a, b) => (name(a) < name(b) ? -1 : 1));
  return entries.filter((entry, at) => at === 0 || name(entries[at - 1]!) !== name(entry));
}

function mutateVector(
  message: Members,
  member: string,
  change: (vector: readonly Json[], draw: Sequence) => readonly Json[],
  draw: Sequence,
): Members | undefined {
  const vector = message[member];
  const from = Array.isArray(vector) && vector.length === 0 ? vectorOfComplete(message) : vector;
  return from === undefined ? undefined : { ...message, [member]: changed(from, change, draw) };
}

function vectorOfComplete({ complete }: Members): Json {
  return isObject(complete) ? complete['vector']! : [];
}

/** Changes a vector's entries or, if it is delta-encoded, those of its diff. */
function changed(
  vector: Json,
  change: (vector: readonly Json[], draw: Sequence) => readonly Json[],
  draw: Sequence,
): Json {
  if (!isObject(vector)) return change(vector as readonly Json[], draw);
  return { ...vector, but: change(vector['but'] as readonly Json[], draw) };
}

/** Makes every vector in the message refer to a base vector that was never sent. */
function unheardOf(message: Members, { draw }: Tools): Members | undefined {
  const same = draw.u32().toString(36).padStart(22, 'x');
  const names = ['vector', 'base', 'floor'].filter((name) => name in message);
  return { ...message, ...Object.fromEntries(names.map((name) => [name, { same, but: [] }])) };
}

function otherDigest(page: Members, { draw }: Tools): Members | undefined {
  const { complete } = page;
  if (!isObject(complete)) return undefined;
  const sum = draw.u32().toString(16).padStart(8, '0').repeat(4);
  return {
    ...page,
    complete: { ...complete, digest: { ...(complete['digest'] as Members), sum } },
  };
}

function withheld(page: Members, { draw }: Tools): Members | undefined {
  const records = page['records'] as readonly Json[] | undefined;
  if (records === undefined || records.length === 0) return undefined;
  return { ...page, records: records.filter(() => draw.chance(500_000)) };
}

function emptyScan(page: Members): Members | undefined {
  const { listing } = page;
  if (!isObject(listing)) return undefined;
  return { ...page, listing: { ...listing, records: [], through: null } };
}

/** Claims that the receiver has written more events than it remembers. */
function memories(page: Members, { draw }: Tools): Members | undefined {
  const { known } = page;
  if (!Array.isArray(known)) return undefined;
  const [origin, seq] = known as unknown as [string, number];
  return { ...page, known: [origin, seq + draw.between(1, 1000)] };
}

function oversized(page: Members, { draw }: Tools): Members | undefined {
  const [record] = (page['records'] ?? []) as readonly Json[];
  // Large messages are slow to simulate too, so send them only occasionally.
  if (record === undefined || !draw.chance(100_000)) return undefined;
  return { ...page, records: Array.from({ length: TOO_MANY }, () => record) };
}

function oneOf(sent: readonly Members[], draw: Sequence): Members | undefined {
  return sent.length === 0 ? undefined : draw.pick(sent);
}

function others(page: Members, last: Members | undefined): Members | undefined {
  return last === page ? undefined : last;
}

function strangeCursor(page: Members, { draw }: Tools): Members {
  const boot = `b${draw.below(1000)}`;
  const cursor = { boot, generation: draw.below(10), bulk: page['base'] ?? [], urgent: [] };
  return draw.chance(500_000) ? { ...page, next: cursor } : { ...page, since: cursor };
}

function isObject(json: Json | undefined): json is Members {
  return typeof json === 'object' && json !== null && !Array.isArray(json);
}
