// Builders for the JSON Schemas of admin API responses. The schemas themselves are in schemas/.
// Invariant: they only describe responses. Nothing is validated at run time; responses.test.ts checks
// real responses against them. Never here: request bodies and queries (shape.ts).

type JsonType = 'string' | 'integer' | 'number' | 'boolean' | 'array' | 'object' | 'null';

/** The subset of JSON Schema 2020-12 that the builders produce. */
export interface Schema {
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
export type Content = Schema | { readonly mediaType: string; readonly description: string };

/** The success response of a route. Use a list if the caller can choose the format. */
export type Returns = Content | readonly Content[];

interface Optional {
  readonly optional: Schema;
}

/** One schema for each member of `T`, so adding a member to `T` breaks the build until it has one. */
export type Members<T> = {
  readonly [K in keyof T]-?: undefined extends T[K] ? Optional : Schema;
};

type AnyMembers = { readonly [member: string]: Schema | Optional };

export function text(description: string): Schema {
  return { type: 'string', description };
}

export function texts(description: string): Schema {
  return list({ type: 'string' }, description);
}

export function integer(description: string): Schema {
  return { type: 'integer', format: 'int64', description };
}

export function number(description: string): Schema {
  return { type: 'number', description };
}

/** `what` has no final period, because the unit is appended. */
export function time(what: string): Schema {
  return integer(`${what}, in Unix milliseconds.`);
}

export function flag(description: string): Schema {
  return { type: 'boolean', description };
}

export function choice(values: readonly string[], description: string): Schema {
  return { type: 'string', enum: values, description };
}

export function list(items: Schema, description: string): Schema {
  return { type: 'array', items, description };
}

/** An object with arbitrary keys. `true` allows any value. */
export function map(values: Schema | true, description: string): Schema {
  return { type: 'object', additionalProperties: values, description };
}

/** Pass the response's TypeScript type as `T` if it has one. */
export function object<T = never>(
  title: string,
  description: string,
  members: [T] extends [never] ? AnyMembers : Members<NoInfer<T>>,
): Schema {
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

/** One page of search results. */
export function page(item: Schema, more: AnyMembers = {}): Schema {
  return object(`${item.title}Page`, 'One page of results.', {
    items: list(item, 'Results. A page can be short or empty even if more pages follow.'),
    next: nullable(text('Send as `after` to get the next page. Null on the last page.')),
    ...more,
  });
}

export function either(description: string, ...anyOf: readonly Schema[]): Schema {
  return { description, anyOf };
}

/** The member is always present, but can be null. */
export function nullable(schema: Schema, description?: string): Schema {
  const { type, title, enum: values } = schema;
  const own = description === undefined ? {} : { description };
  if (title !== undefined || typeof type !== 'string') {
    return { ...own, anyOf: [schema, { type: 'null' }] };
  }
  return { ...schema, ...own, type: [type, 'null'], ...(values && { enum: [...values, null] }) };
}

/** The member can be absent. */
export function optional(schema: Schema): Optional {
  return { optional: schema };
}

/** A response that is not JSON, such as `download('text/csv', 'One row per certificate.')`. */
export function download(mediaType: string, description: string): Content {
  return { mediaType, description };
}
