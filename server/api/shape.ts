// Declarative shapes of request bodies and queries, used for both validation and documentation.
// Invariant: a parsed value has the declared type and no undeclared members, and every validation
// error says what to send instead.

import type { Advice } from '../../core/lib/explanation.ts';
import { isJsonObject } from '../../core/lib/json.ts';
import { isBlank } from '../../io/printable.ts';

interface Common {
  /** One sentence, for the documentation. */
  readonly doc: string;
  readonly optional?: true;
  /** An empty query parameter is an error, instead of counting as absent. */
  readonly refusesEmpty?: true;
  /** Shown in error messages and in the documentation. */
  readonly example: string | number | boolean | readonly string[];
  /** Its command-line option. `name` and `doc` default to the member's. */
  readonly option?: { readonly name?: string; readonly value?: string; readonly doc?: string };
}

export type Member = Common &
  (
    | { readonly type: 'text'; readonly choices?: readonly string[]; readonly maxLength?: number }
    | { readonly type: 'integer'; readonly min?: number; readonly max?: number }
    | { readonly type: 'flag' }
    | { readonly type: 'texts'; readonly max: number; readonly maxLength?: number }
  );

export type Shape = { readonly [member: string]: Member };

type ValueOf<M extends Member> = M extends { readonly choices: readonly (infer C)[] }
  ? C
  : { text: string; integer: number; flag: boolean; texts: readonly string[] }[M['type']];

type Optional<S extends Shape> = {
  [K in keyof S]: S[K] extends { readonly optional: true } ? K : never;
}[keyof S];

/** Like `Values`, but an optional member can also be set to undefined. */
export type Inputs<S extends Shape> = Omit<Values<S>, Optional<S>> & {
  readonly [K in Optional<S>]?: ValueOf<S[K]> | undefined;
};

export type Values<S extends Shape> = {
  readonly [K in Exclude<keyof S, Optional<S>>]: ValueOf<S[K]>;
} & { readonly [K in Optional<S>]?: ValueOf<S[K]> };

export function optionalText(example: string, doc: string, option?: Common['option']) {
  return { type: 'text', optional: true, example, doc, ...(option && { option }) } as const;
}

export function optionalFlag(example: boolean, doc: string, option?: Common['option']) {
  return { type: 'flag', optional: true, example, doc, ...(option && { option }) } as const;
}

/** An invalid request. The message says what is wrong, and `fix` how to correct it. */
export class BadRequest extends Error {
  readonly fix: string | Advice;
  readonly field: string | undefined;

  constructor(message: string, fix: string | Advice, field?: string) {
    super(message);
    this.fix = fix;
    this.field = field;
  }
}

export function badField(name: string, problem: string, fix: string): BadRequest {
  return new BadRequest(`"${name}" ${problem}`, fix, name);
}

const MAX_LENGTH = 4_096;

/** Validates a JSON body, treating a missing one as `{}`. Throws a BadRequest. */
export function readBody(shape: Shape, body: unknown = {}): Values<Shape> {
  if (!isJsonObject(body)) {
    throw new BadRequest('the request body must be a JSON object', bodyFix(shape));
  }
  return read(shape, new Map(Object.entries(body)), 'field');
}

/** Validates a query string, and drops the spaces around its values. Throws a BadRequest. */
export function readQuery(shape: Shape, query: URLSearchParams): Values<Shape> {
  const found = new Map<string, unknown>();
  for (const name of new Set(query.keys())) {
    const member = Object.hasOwn(shape, name) ? shape[name] : undefined;
    // `getAll` scans the whole query, so it must not run for every name that a client invents.
    const values = member === undefined ? [''] : query.getAll(name);
    // HTML forms also submit fields that were left empty.
    if (member?.optional && !member.refusesEmpty && values.every((value) => value === '')) continue;
    // A blank filter would match everything, and its matches may be about to be revoked.
    if (member?.optional && values.every(isBlank))
      throw badField(name, 'is blank', 'give it a value, or leave it out');
    const texts = values.map((value) => value.trim());
    if (member?.type === 'texts') found.set(name, texts);
    else if (values.length > 1)
      throw new BadRequest(`duplicate query parameter "${name}"`, 'send it only once', name);
    else found.set(name, fromText(member, texts[0]!));
  }
  return read(shape, found, 'query parameter');
}

function read(shape: Shape, found: ReadonlyMap<string, unknown>, noun: string): Values<Shape> {
  const values: { [member: string]: unknown } = {};
  for (const name of found.keys()) {
    if (!Object.hasOwn(shape, name)) {
      throw new BadRequest(`unknown ${noun} "${name}"`, namesFix(shape), name);
    }
  }
  for (const [name, member] of Object.entries(shape)) {
    const value = found.get(name);
    if (value === undefined) {
      if (member.optional) continue;
      throw new BadRequest(`missing ${noun} "${name}"`, valueFix(member));
    }
    const error = memberError(member, value);
    if (error !== undefined) throw badField(name, error, valueFix(member));
    values[name] = value;
  }
  return values as Values<Shape>;
}

function fromText(member: Member | undefined, text: string): unknown {
  if (member?.type === 'integer') return /^-?\d{1,15}$/.test(text) ? Number(text) : text;
  if (member?.type === 'flag') return text === 'true' || (text === 'false' ? false : text);
  return text;
}

/** Why a value is invalid for this member; undefined if it is valid. */
function memberError(member: Member, value: unknown): string | undefined {
  switch (member.type) {
    case 'text': {
      if (typeof value !== 'string') return 'must be a string';
      const { choices, maxLength = MAX_LENGTH } = member;
      if (choices?.includes(value) === false) return `must be one of ${choices.join(', ')}`;
      return value.length > maxLength ? `must be at most ${maxLength} characters` : undefined;
    }
    case 'integer': {
      if (!Number.isSafeInteger(value)) return 'must be an integer';
      const { min = Number.MIN_SAFE_INTEGER, max = Number.MAX_SAFE_INTEGER } = member;
      const isWithin = (value as number) >= min && (value as number) <= max;
      if (isWithin) return undefined;
      return member.max === undefined
        ? `must be at least ${min}`
        : `must be between ${min} and ${max}`;
    }
    case 'flag':
      return typeof value === 'boolean' ? undefined : 'must be true or false';
    case 'texts': {
      const isList = Array.isArray(value) && value.every((each) => typeof each === 'string');
      if (!isList) return 'must be an array of strings';
      const { maxLength = MAX_LENGTH } = member;
      const isLong = value.some((each: string) => each.length > maxLength);
      if (isLong) return `has an item longer than ${maxLength} characters`;
      return value.length > member.max ? `must have at most ${member.max} items` : undefined;
    }
  }
}

function bodyFix(shape: Shape): string {
  const required = Object.entries(shape).filter(([, { optional }]) => optional !== true);
  const example = Object.fromEntries(required.map(([name, member]) => [name, member.example]));
  return `send an object such as ${JSON.stringify(example)}`;
}

function namesFix(shape: Shape): string {
  const names = Object.keys(shape);
  return names.length === 0 ? 'send the request without it' : `send only: ${names.join(', ')}`;
}

function valueFix({ example }: Member): string {
  return `send a value such as ${JSON.stringify(example)}`;
}
