// The file format of a recording: JSON lines that describe every step of one core node. The first
// line holds the node's options. Each input and its result then take one line each, so the input of
// a step that never finished is still recorded.
// No keys are written except the digest key, which protects no secrets and is needed to compare
// digests. The results of keyed operations (MACs) are recorded, so replay does not need the keys.

import { createHash } from 'node:crypto';
import type { Now } from '../../core/lib/time.ts';

/** Increment this whenever older recordings can no longer be replayed. */
export const RECORDING_FORMAT = 2;

/** `making`: the node's options without the primitives, and with empty keys. */
export type RecordingLine<Options = unknown, Input = unknown> =
  | { readonly line: 'node'; readonly format: number; readonly making: Options }
  | { readonly line: 'input'; readonly now: Now; readonly input: Input }
  | {
      readonly line: 'done';
      /** Results of keyed functions during this step, in the order of the calls. */
      readonly keyed: readonly Uint8Array[];
      readonly effects: number;
      /** `digestEffects` of the step's effects. */
      readonly digest: string;
    }
  /** The core threw. */
  | { readonly line: 'threw'; readonly keyed: readonly Uint8Array[]; readonly reason: string }
  /** The recording reached its size limit, and the node kept running. */
  | { readonly line: 'full' };

/** Encodes one line, including the newline. */
export function recordingText(line: RecordingLine): string {
  return `${JSON.stringify(pack(line))}\n`;
}

/** Parses a line from `recordingText`. Throws a descriptive Error if it is invalid. */
export function readRecordingLine<Options, Input>(text: string): RecordingLine<Options, Input> {
  const line = unpack(JSON.parse(text)) as RecordingLine<Options, Input>;
  if (line.line === 'node' && line.format !== RECORDING_FORMAT) {
    throw new Error(
      `the recording has format ${line.format}, but this version reads format ${RECORDING_FORMAT}`,
    );
  }
  return line;
}

/** Hashes the effects in order, to 16 hex digits. */
export function digestEffects(effects: readonly unknown[]): string {
  const hash = createHash('sha256');
  for (const effect of effects) hash.update(JSON.stringify(pack(effect))).update('\n');
  return hash.digest('hex').slice(0, 16);
}

/** Converts data to JSON. Types that JSON lacks become objects with a single `$…` member. */
function pack(value: unknown): unknown {
  if (value === undefined) return { $undefined: true };
  if (typeof value === 'bigint') return { $int: value.toString() };
  if (typeof value === 'number' && !Number.isFinite(value)) return { $number: String(value) };
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Uint8Array) return { $bytes: Buffer.from(value).toString('base64') };
  if (Array.isArray(value)) return value.map(pack);
  if (value instanceof Map) return { $map: [...value].map(pack) };
  if (value instanceof Set) return { $set: [...value].map(pack) };
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  const packed = members.map(([name, member]) => [name, pack(member)] as const);
  const isPlain = packed.every(([name]) => !name.startsWith('$') && name !== '__proto__');
  return isPlain ? Object.fromEntries(packed) : { $object: packed };
}

function unpack(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(unpack);
  const entries = Object.entries(value);
  const [name, content] = entries[0] ?? [''];
  if (entries.length !== 1 || !name.startsWith('$')) {
    return Object.fromEntries(entries.map(([member, inner]) => [member, unpack(inner)]));
  }
  switch (name) {
    case '$undefined':
      return undefined;
    case '$int':
      return BigInt(content as string);
    case '$number':
      return Number(content);
    case '$bytes':
      return new Uint8Array(Buffer.from(content as string, 'base64'));
    case '$map':
      return new Map(unpack(content) as [unknown, unknown][]);
    case '$set':
      return new Set(unpack(content) as unknown[]);
    case '$object':
      return Object.fromEntries(unpack(content) as [string, unknown][]);
    default:
      throw new Error(`the recording contains the unknown type ${name}`);
  }
}
