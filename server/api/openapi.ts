// Generates the OpenAPI 3.1 document of the admin API.
// Invariant: everything in it comes from the route table and the schemas that the routes name.
// Response schemas allow unknown members, so that generated clients survive an upgrade.

import { done } from '../../core/runtime/result.ts';
import { ERROR } from './errors.ts';
import { type Route, route } from './route.ts';
import { map, type Returns, type Schema } from './schema.ts';
import type { Member, Shape } from './shape.ts';

const PATH_PARAMETERS: ReadonlyMap<string, string> = new Map([
  ['account', 'Account ID: the last part of the account URL.'],
  ['ca', 'CA ID.'],
  ['kid', 'EAB key ID.'],
  ['node', 'Node ID. Append `-clients` for the chain of ACME client events.'],
  ['operator', 'Operator name or ID.'],
  ['order', 'Order ID.'],
  ['recall', 'Recall name: up to 64 letters, digits, `_` and `-`.'],
  ['serial', 'The full serial number, in lowercase hex.'],
  ['tile', 'Tile index, starting at 0.'],
]);

const DESCRIPTION = [
  'Manage certificates, accounts, operators and nodes of an Akamu CA.',
  'Authenticate with an operator token, a client certificate (mTLS), or the session cookie from `POST /admin/session`.',
  'Every request other than GET needs `Content-Type: application/json`. Every error has a stable `code`.',
  'To check permissions without running a request, send `?trial=true` as its only query parameter. ' +
    'If you may use the route, the response is `{"allowed": true}`.',
].join('\n\n');

/** The route that serves the document. `routes` is a function because the table includes this route. */
export function descriptionRoutes(routes: () => readonly Route[]): readonly Route[] {
  return [
    route({
      method: 'GET',
      path: '/admin/openapi.json',
      minRole: 'nobody',
      description: 'Get the OpenAPI description of the admin API.',
      returns: map(true, 'An OpenAPI 3.1 document.'),
      run: async () => done(openApi(routes())),
    }),
  ];
}

export function openApi(routes: readonly Route[]): object {
  const components = new Components();
  const paths: { [path: string]: { [method: string]: object } } = {};
  for (const each of routes) {
    paths[each.path] ??= {};
    paths[each.path]![each.method.toLowerCase()] = operationOf(each, components);
  }
  return {
    openapi: '3.1.0',
    info: { title: 'Akamu admin API', version: '1', description: DESCRIPTION },
    paths,
    components: {
      securitySchemes: {
        token: { type: 'http', scheme: 'bearer', description: 'An operator token.' },
        certificate: { type: 'mutualTLS', description: "An operator's client certificate." },
      },
      schemas: components.schemas(),
    },
  };
}

/** Collects the schemas that have a title, and replaces each use with a reference. */
class Components {
  readonly #byTitle = new Map<string, { readonly source: Schema; readonly linked: object }>();

  link(schema: Schema): object {
    const { title, items, properties, additionalProperties: values, anyOf } = schema;
    const members = Object.entries(properties ?? {}).map(([name, each]) => [name, this.link(each)]);
    const linked = {
      ...schema,
      ...(items && { items: this.link(items) }),
      ...(properties && { properties: Object.fromEntries(members) }),
      ...(typeof values === 'object' && { additionalProperties: this.link(values) }),
      ...(anyOf && { anyOf: anyOf.map((each) => this.link(each)) }),
    };
    if (title === undefined) return linked;
    const { source = schema } = this.#byTitle.get(title) ?? {};
    if (source !== schema) throw new Error(`the schema title ${title} must be unique`);
    this.#byTitle.set(title, { source, linked });
    return { $ref: `#/components/schemas/${title}` };
  }

  schemas(): object {
    const titles = [...this.#byTitle.keys()].sort();
    return Object.fromEntries(titles.map((title) => [title, this.#byTitle.get(title)!.linked]));
  }
}

function operationOf(row: Route, components: Components): object {
  const { method, path, minRole, description: summary, returns, query, body } = row;
  const inPath = [...path.matchAll(/\{(\w+)\}/g)].map(([, name = '']) => {
    const description = PATH_PARAMETERS.get(name);
    return { name, in: 'path', required: true, description, schema: { type: 'string' } };
  });
  const inQuery = Object.entries(query).map(([name, member]) => {
    const required = member.optional !== true;
    return { name, in: 'query', required, description: member.doc, schema: schemaOf(member) };
  });
  return {
    operationId: `${method.toLowerCase()}${path.replace(/^\/admin|[{}]/g, '').replace(/\W+(\w?)/g, (_, letter: string) => letter.toUpperCase())}`,
    summary,
    description: accessTo(row),
    'x-least-role': minRole,
    security: minRole === 'nobody' ? [] : [{ token: [] }, { certificate: [] }],
    parameters: [...inPath, ...inQuery],
    // Required even if it is `{}`: generated clients send no Content-Type without a body.
    ...(method !== 'GET' && {
      requestBody: { required: true, content: { 'application/json': { schema: objectOf(body) } } },
    }),
    responses: { 200: responseOf(returns, components), default: responseOf(ERROR, components) },
  };
}

function responseOf(returns: Returns, components: Components): object {
  const formats = [returns].flat();
  const content = formats.map((each) => {
    return 'mediaType' in each
      ? [each.mediaType, { schema: { type: 'string' } }]
      : ['application/json', { schema: components.link(each) }];
  });
  const description = formats.map((each) => each.description).join(' ');
  return { description, content: Object.fromEntries(content) };
}

function accessTo({ minRole, isByCa }: Route): string {
  if (minRole === 'nobody') return 'No authentication required.';
  const restricted = isByCa ? ' Also available to operators restricted to specific CAs.' : '';
  return `Minimum role: \`${minRole}\`.${restricted}`;
}

function objectOf(shape: Shape): object {
  const members = Object.entries(shape);
  const required = members.filter(([, { optional }]) => optional !== true).map(([name]) => name);
  const properties = members.map(([name, member]) => {
    return [name, { ...schemaOf(member), description: member.doc, examples: [member.example] }];
  });
  return {
    type: 'object',
    additionalProperties: false,
    required,
    properties: Object.fromEntries(properties),
  };
}

function schemaOf(member: Member): object {
  switch (member.type) {
    case 'text':
      return { type: 'string', enum: member.choices, maxLength: member.maxLength };
    case 'integer':
      return { type: 'integer', minimum: member.min, maximum: member.max };
    case 'flag':
      return { type: 'boolean' };
    case 'texts':
      return { type: 'array', items: { type: 'string' }, maxItems: member.max };
  }
}
