// Builders for the JSON Schemas of admin API responses. `Infer` gives a schema's TypeScript type.
// Invariant: they only describe responses. Nothing is validated at run time; responses.slow.test.ts checks
// real responses against them. Never here: request bodies and queries (shape.ts).

type JsonType = 'string' | 'integer' | 'number' | 'boolean' | 'array' | 'object' | 'null';

/** The subset of JSON Schema 2020-12 that the builders produce. */
export interface Schema<T = unknown> {
  /** Never set. It carries the type of the described value. */
  readonly valueType?: T;
  /** A schema with a title becomes a named component of the OpenAPI document. */
  readonly title?: string;
  readonly description?: string;
  readonly type?: JsonType | readonly JsonType[];
  readonly format?: 'int64';
  readonly enum?: readonly (string | boolean | null)[];
  readonly items?: Schema;
  readonly properties?: { readonly [member: string]: Schema };
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | true;
  readonly anyOf?: readonly Schema[];
}

/** A response body: JSON, or a download in another format. */
type Content<T> = Schema<T> | { readonly mediaType: string; readonly description: string };

/** The success response of a route. Use a list if the caller can choose the format. */
export type Returns<T = unknown> = Content<T> | readonly Content<T>[];

export type Infer<S> = S extends Schema<infer T> ? T : never;

export interface Optional<T = unknown> {
  readonly optional: Schema<T>;
}

/** One schema for each member of `T`, so adding a member to `T` breaks the build until it has one. */
export type Members<T> = {
  readonly [K in keyof T]-?: undefined extends T[K] ? Optional : Schema;
};

type AnyMembers = { readonly [member: string]: Schema | Optional };

type InferMembers<M> = {
  readonly [K in keyof M as M[K] extends Optional ? never : K]: Infer<M[K]>;
} & {
  readonly [K in keyof M as M[K] extends Optional ? K : never]?: M[K] extends Optional<infer T>
    ? T
    : never;
};

export function text(description: string): Schema<string> {
  return { type: 'string', description };
}

export function texts(description: string): Schema<readonly string[]> {
  return list({ type: 'string' }, description);
}

export function integer(description: string): Schema<number> {
  return { type: 'integer', format: 'int64', description };
}

export function number(description: string): Schema<number> {
  return { type: 'number', description };
}

/** `what` has no final period, because the unit is appended. */
export function time(what: string): Schema<number> {
  return integer(`${what}, in Unix milliseconds.`);
}

export function flag(description: string): Schema<boolean> {
  return { type: 'boolean', description };
}

export function always<const T extends boolean>(value: T): Schema<T> {
  return { type: 'boolean', description: `Always ${value}.`, enum: [value] };
}

export function choice<const T extends string>(
  values: readonly T[],
  description: string,
): Schema<T> {
  return { type: 'string', enum: values, description };
}

export function list<T>(items: Schema<T>, description: string): Schema<readonly T[]> {
  return { type: 'array', items, description };
}

/** An object with arbitrary keys. `true` allows any value. */
export function map<T>(
  values: Schema<T> | true,
  description: string,
): Schema<{ readonly [key: string]: T }> {
  return { type: 'object', additionalProperties: values, description };
}

/** Pass `T` if the type is declared in a lower layer. Otherwise it is inferred from the members. */
export function object<T = never, M = Members<T>>(
  title: string,
  description: string,
  members: M & AnyMembers,
): Schema<NoInfer<[T] extends [never] ? InferMembers<M> : T>> {
  const entries = Object.entries(members as AnyMembers);
  const properties = entries.map(([name, each]) => [
    name,
    'optional' in each ? each.optional : each,
  ]);
  const required = entries.filter(([, each]) => !('optional' in each)).map(([name]) => name);
  return {
    title,
    description,
    type: 'object',
    required,
    properties: Object.fromEntries(properties),
  };
}

export function page<T, More extends AnyMembers = Record<never, never>>(
  item: Schema<T>,
  more = {} as More,
) {
  return object(`${item.title}Page`, 'One page of results.', {
    items: list(item, 'Results. A page can be short or empty even if more pages follow.'),
    next: nullable(text('Send as `after` to get the next page. Null on the last page.')),
    ...more,
  });
}

export function either<A, B>(description: string, ...anyOf: [Schema<A>, Schema<B>]): Schema<A | B> {
  return { description, anyOf };
}

/** The member is always present, but can be null. */
export function nullable<T>(schema: Schema<T>, description?: string): Schema<T | null> {
  const { type, title, enum: values } = schema;
  const own = description === undefined ? {} : { description };
  if (title !== undefined || typeof type !== 'string') {
    return { ...own, anyOf: [schema, { type: 'null' }] };
  }
  return { ...schema, ...own, type: [type, 'null'], ...(values && { enum: [...values, null] }) };
}

export function optional<T>(schema: Schema<T>): Optional<T> {
  return { optional: schema };
}

/** A response that is not JSON, such as `download('text/csv', 'One row per certificate.')`. */
export function download(mediaType: string, description: string) {
  return { mediaType, description };
}
