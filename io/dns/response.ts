// Parses a DNS response (RFC 1035 §4.1) for what c-ares does not report: CNAMEs that lead nowhere,
// referrals, TTLs, and CAA records with an empty value, which many zones use to forbid issuance.
// Invariant: any input ends in a result or a DnsError, in bounded time.

export const RECORD_TYPES = { A: 1, NS: 2, CNAME: 5, SOA: 6, TXT: 16, CAA: 257 } as const;
export type RecordType = keyof typeof RECORD_TYPES;

export const HEADER_BYTES = 12;

/** Has the same codes as the errors of c-ares. */
export class DnsError extends Error {
  readonly code: string;

  constructor(code: string) {
    super(code);
    this.code = code;
  }
}

/** One CAA property (RFC 8659 §4.1); the tag is in lower case. */
export interface CaaProperty {
  readonly critical: boolean;
  readonly tag: string;
  readonly value: string;
}

export interface DnsResponse {
  readonly caa: readonly CaaProperty[];
  /** The TTL of each TXT record in the answer. */
  readonly textTtlsSecs: readonly number[];
  /** Where the CNAMEs in the answer lead, if the name has any. */
  readonly alias: string | undefined;
  /** Set if the server did not answer, but named the servers to ask (RFC 2308 §2.2). */
  readonly referral: { readonly zone: string; readonly servers: readonly string[] } | undefined;
}

interface ResourceRecord {
  readonly owner: string;
  readonly type: number;
  readonly ttlSecs: number;
  /** The offsets of its data. */
  readonly start: number;
  readonly end: number;
}

const AUTHORITATIVE = 0x0400;
const NO_ERROR = 0;
const NAME_ERROR = 3;
const ERROR_CODES: ReadonlyMap<number, string> = new Map([
  [1, 'EFORMERR'],
  [4, 'ENOTIMP'],
  [5, 'EREFUSED'],
]);
/** A name has at most 127 labels, and each may follow a pointer. */
const MAX_NAME_STEPS = 256;

/** Parses the response to a query for `name`. Throws a DnsError if it is malformed or an error. */
export function readResponse(message: Buffer, name: string): DnsResponse {
  try {
    return read(message, name.toLowerCase());
  } catch (error) {
    // Also thrown by a read past the end of the message.
    throw error instanceof RangeError ? new DnsError('EBADRESP') : error;
  }
}

function read(message: Buffer, name: string): DnsResponse {
  const flags = message.readUInt16BE(2);
  const code = flags & 0x0f;
  if (code !== NO_ERROR && code !== NAME_ERROR) {
    throw new DnsError(ERROR_CODES.get(code) ?? 'ESERVFAIL');
  }
  let at = readName(message, HEADER_BYTES).end + 4;
  const section = (countAt: number): readonly ResourceRecord[] => {
    return Array.from({ length: message.readUInt16BE(countAt) }, () => {
      const record = readRecord(message, at);
      at = record.end;
      return record;
    });
  };
  const answers = section(6);
  const authority = section(8);
  const targetOf = ({ start }: ResourceRecord): string => readName(message, start).name;
  const aliases = new Map(only('CNAME', answers).map((each) => [each.owner, targetOf(each)]));
  let alias = aliases.get(name);
  for (let step = 1; step < aliases.size; step++) alias = aliases.get(alias ?? name) ?? alias;
  const servers = only('NS', authority);
  const isAnswered =
    code === NAME_ERROR ||
    (flags & AUTHORITATIVE) !== 0 ||
    answers.length + only('SOA', authority).length > 0;
  const zone = isAnswered ? undefined : servers[0]?.owner;
  return {
    caa: only('CAA', answers).map(({ start, end }) => readProperty(message.subarray(start, end))),
    textTtlsSecs: only('TXT', answers).map(({ ttlSecs }) => ttlSecs),
    alias,
    referral: zone === undefined ? undefined : { zone, servers: servers.map(targetOf) },
  };
}

function only(type: RecordType, records: readonly ResourceRecord[]): readonly ResourceRecord[] {
  return records.filter((record) => record.type === RECORD_TYPES[type]);
}

function readRecord(message: Buffer, at: number): ResourceRecord {
  const { name: owner, end: fixed } = readName(message, at);
  const start = fixed + 10;
  const end = start + message.readUInt16BE(fixed + 8);
  if (end > message.length) throw new RangeError('the record is truncated');
  const ttlSecs = message.readUInt32BE(fixed + 4);
  return { owner, type: message.readUInt16BE(fixed), ttlSecs, start, end };
}

function readProperty(data: Buffer): CaaProperty {
  const tagEnd = 2 + data.readUInt8(1);
  if (tagEnd === 2 || tagEnd > data.length) throw new RangeError('invalid tag length');
  return {
    critical: (data.readUInt8(0) & 0x80) !== 0,
    tag: data.toString('latin1', 2, tagEnd).toLowerCase(),
    value: data.toString('latin1', tagEnd),
  };
}

/** A name in lower case, and the offset after it. Follows compression pointers (§4.1.4). */
function readName(message: Buffer, start: number): { name: string; end: number } {
  const labels: string[] = [];
  let at = start;
  let end: number | undefined;
  for (let step = 0; step < MAX_NAME_STEPS; step++) {
    const size = message.readUInt8(at);
    if (size === 0) return { name: labels.join('.').toLowerCase(), end: end ?? at + 1 };
    if (size >= 0xc0) {
      end ??= at + 2;
      at = message.readUInt16BE(at) & 0x3fff;
      continue;
    }
    const label = message.toString('latin1', at + 1, at + 1 + size);
    // A dot inside a label would turn it into a different name.
    if (size > 63 || label.includes('.')) break;
    labels.push(label);
    at += 1 + size;
  }
  throw new RangeError('invalid name');
}
