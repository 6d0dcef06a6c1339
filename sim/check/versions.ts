// Shows how versions of one record differ: the field, its value in each version, and who wrote it.
// A long value is cut down to the part that differs.

import { canonical } from '../../core/crdt/canonical.ts';
import { isLocal, nodeOf, type RecordKey, type StoredRecord } from '../../core/crdt/record.ts';
import { dotText } from '../../core/crdt/version-vector.ts';
import { isJsonObject, type Json } from '../../core/lib/json.ts';
import type { Difference } from '../world/wait.ts';
import type { NodeView, WorldView } from '../world/world.ts';
import type { Finding } from './checker.ts';
import { missingField } from './content.ts';
import { explainRecord, timeText, versionText } from './explanation.ts';
import type { Invariant } from './invariants.ts';

/** Each version by the words that introduce it, such as `n1 has`. At least one must exist. */
type Versions = { readonly [label: string]: StoredRecord | undefined };

type Value = Json | undefined;

const MAX_LENGTH = 100;
/** The characters that an excerpt keeps before the first difference. */
const LEAD = 20;

/** The versions of a record on the disks of these nodes. */
export function versionsOn(nodes: readonly NodeView[], { kind, id }: RecordKey): Versions {
  return Object.fromEntries(nodes.map(({ index, disk }) => [`n${index} has`, disk.get(kind, id)]));
}

/** A finding that a node's version of a record, `held`, does not include `expected`. */
export function staleFinding(
  world: WorldView,
  invariant: Invariant,
  node: number,
  { expected, held }: { readonly expected: StoredRecord; readonly held: StoredRecord | undefined },
  what: string,
): Finding {
  const versions = { expected, [`n${node} has`]: held };
  const field = held && missingField(world.schema, held, expected);
  const finding = {
    invariant,
    nodes: [node],
    ...explainVersions(world, versions, `n${node} ${what}`, field),
  };
  const [right, shown] = [expected, held].map((record) => {
    if (record === undefined) return 'missing';
    return 'deleted' in record.fields ? 'deleted' : record.fields['status'];
  });
  if (typeof right !== 'string' || typeof shown !== 'string' || right === shown) return finding;
  const symptom = `Clients of {node} would see {record} as ${shown}, although it is ${right}.`;
  return { ...finding, symptom };
}

/** Like `explainRecord` for the first version, with the values of the field that differs. */
export function explainVersions(
  world: WorldView,
  versions: Versions,
  end: string,
  field: string | undefined = differingFields(versions)[0],
): Pick<Finding, 'record' | 'write' | 'explanation' | 'difference'> {
  const subject = Object.values(versions).find((record) => record !== undefined)!;
  const describe = (record: StoredRecord): string => {
    if (field === undefined) return versionText(record);
    const { path, texts } = fieldTexts({ record, ...versions }, field);
    return `version ${dotText(record.dot)} (${path}: ${texts[0]})`;
  };
  return {
    ...explainRecord(world, subject, end, describe),
    difference: compareVersions(world, versions, field),
  };
}

export function compareVersions(
  world: WorldView,
  versions: Versions,
  field: string | undefined = differingFields(versions)[0],
): Difference {
  const { path, texts } = fieldTexts(versions, field);
  const others = differingFields(versions).filter((name) => name !== field);
  return {
    field: others.length === 0 ? path : `${path} (also: ${others.join(', ')})`,
    values: Object.entries(versions).map(([label, record], at) => {
      return `${label} ${texts[at]}${record ? `, ${writerText(world, record, field)}` : ''}`;
    }),
  };
}

/** The value of a field in each version. Without a field, the values are whole records. */
export function fieldTexts(
  versions: Versions,
  field: string | undefined = differingFields(versions)[0],
): { readonly path: string; readonly texts: readonly string[] } {
  const records = Object.values(versions);
  const values = records.map((record) => record && valueIn(record, field));
  const { path, texts } = narrow(field ?? 'the whole record', values);
  return {
    path,
    texts: records.map((record, at) => {
      if (record === undefined) return 'no such record';
      if ('deleted' in record.fields) return `a tombstone with ${texts[at]}`;
      return field === 'deleted' ? 'a live record' : texts[at]!;
    }),
  };
}

function differingFields(versions: Versions): readonly string[] {
  const names = differingMembers(Object.values(versions).map((record) => record?.fields));
  // A tombstone drops the other fields.
  return names.includes('deleted') ? ['deleted'] : names;
}

/** None unless all the values are objects. */
function differingMembers(values: readonly Value[]): readonly string[] {
  if (!values.every(isJsonObject)) return [];
  const names = [...new Set(values.flatMap((value) => Object.keys(value)))].sort();
  return names.filter((name) => new Set(values.map((value) => textOf(value[name]))).size > 1);
}

/** Descends into long values until they fit, or else cuts them around their first difference. */
function narrow(path: string, values: readonly Value[]): ReturnType<typeof fieldTexts> {
  const texts = values.map(textOf);
  if (texts.every(({ length }) => length <= MAX_LENGTH)) return { path, texts };
  const members = differingMembers(values);
  // The value of a register says more than its timestamp.
  const member = members.includes('value') ? 'value' : members[0];
  if (member !== undefined) {
    return narrow(
      `${path}.${member}`,
      values.filter(isJsonObject).map((value) => value[member]),
    );
  }
  const present = texts.filter((_, at) => values[at] !== undefined);
  const first = present[0]!
    .split('')
    .findIndex((unit, at) => present.some((text) => text[at] !== unit));
  return { path, texts: texts.map((text) => excerpt(text, Math.max(0, first - LEAD))) };
}

function excerpt(text: string, from: number): string {
  if (text.length <= MAX_LENGTH) return text;
  const to = from + MAX_LENGTH;
  return `${from > 0 ? '…' : ''}${text.slice(from, to)}${to < text.length ? '…' : ''}`;
}

/** A record's dot names only its last write, so this looks for the first write with the value. */
function writerText({ ledger }: WorldView, record: StoredRecord, field?: string): string {
  if (isLocal(record)) return 'written locally';
  const value = valueIn(record, field);
  if (value === undefined)
    return `in version ${dotText(record.dot)} by ${nodeOf(record.dot.origin)}`;
  const write = ledger
    .writesOf(record)
    .find((one) => textOf(valueIn(one.record, field)) === textOf(value));
  const [firstCopy] = write?.copies ?? [];
  if (firstCopy === undefined) return `written by ${nodeOf(record.dot.origin)}, not yet durable`;
  return `written by n${firstCopy[0].node} at ${timeText(firstCopy[1])}`;
}

function valueIn({ fields }: StoredRecord, field: string | undefined): Value {
  return field === undefined ? fields : fields[field];
}

/** Like JSON, with sorted members, and with spaces so that a report can wrap it. */
function textOf(value: Value): string {
  if (value === undefined) return 'no value';
  if (Array.isArray(value)) return `[${value.map(textOf).join(', ')}]`;
  if (!isJsonObject(value)) return canonical(value);
  const members = Object.keys(value)
    .sort()
    .map((name) => `${name}: ${textOf(value[name])}`);
  return `{${members.join(', ')}}`;
}
