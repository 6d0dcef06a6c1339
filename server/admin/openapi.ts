// The description of everything that operators can ask, as OpenAPI 3.1 has it, for programs that make
// clients or pages of it. Invariant: made from the table of routes and from nothing else.

import { json } from './answer.ts';
import { type Route, route } from './route.ts';
import type { Member, Shape } from './shape.ts';

/** The row that serves it. `routes`: all of them, once they are there. */
export function descriptionRoutes(routes: () => readonly Route[]): readonly Route[] {
  return [
    route({
      method: 'GET',
      path: '/admin/openapi.json',
      least: 'nobody',
      does: 'Describes everything that can be asked here, as OpenAPI 3.1.',
      run: async () => json(200, openApi(routes())),
    }),
  ];
}

export function openApi(routes: readonly Route[]): object {
  const paths: { [path: string]: { [method: string]: object } } = {};
  for (const each of routes) {
    paths[each.path] ??= {};
    paths[each.path]![each.method.toLowerCase()] = operationOf(each);
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'Akamu: what operators can ask',
      version: '1',
      description:
        'Every refusal says why, and what to do. With the query ?trial=true nothing is done: ' +
        'the answer is 200 for whoever may do it, and the refusal for others.',
    },
    paths,
    components: {
      securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
      schemas: {
        Refusal: {
          type: 'object',
          required: ['error', 'fix'],
          properties: { error: { type: 'string' }, fix: { type: 'string' } },
        },
      },
    },
  };
}

function operationOf({ method, path, least, isByCa, does, query, body }: Route): object {
  const names = [...path.matchAll(/\{(\w+)\}/g)].map((match) => match[1]!);
  const inPath = names.map((name) => {
    return { name, in: 'path', required: true, schema: { type: 'string' } };
  });
  const inQuery = Object.entries(query).map(([name, member]) => {
    const required = member.optional !== true;
    return { name, in: 'query', required, description: member.doc, schema: schemaOf(member) };
  });
  const refused = { 'application/json': { schema: { $ref: '#/components/schemas/Refusal' } } };
  return {
    operationId: `${method.toLowerCase()}${path.replace(/^\/admin|[{}]/g, '').replace(/\W+(\w)/g, (_, letter: string) => letter.toUpperCase())}`,
    summary: does,
    description: least === 'nobody' ? 'Takes no login.' : takes(least, isByCa),
    'x-least-role': least,
    security: least === 'nobody' ? [] : [{ token: [] }],
    parameters: [...inPath, ...inQuery],
    ...(method !== 'GET' && {
      requestBody: {
        required: Object.values(body).some(({ optional }) => optional !== true),
        content: { 'application/json': { schema: objectOf(body) } },
      },
    }),
    responses: {
      200: { description: 'What came of it.', content: { 'application/json': {} } },
      default: { description: 'Why it was refused, and what to do.', content: refused },
    },
  };
}

function takes(role: string, isByCa?: true): string {
  return `Takes at least the role ${role}${isByCa ? '; may be limited to some CAs' : ''}.`;
}

function objectOf(shape: Shape): object {
  const members = Object.entries(shape);
  const required = members.filter(([, { optional }]) => optional !== true).map(([name]) => name);
  const properties = members.map(([name, member]) => {
    return [name, { ...schemaOf(member), description: member.doc, examples: [member.example] }];
  });
  return {
    ...{ type: 'object', additionalProperties: false, required },
    properties: Object.fromEntries(properties),
  };
}

function schemaOf(member: Member): object {
  switch (member.type) {
    case 'text':
      return {
        type: 'string',
        ...(member.choices && { enum: member.choices }),
        ...(member.maxLength !== undefined && { maxLength: member.maxLength }),
      };
    case 'integer':
      return {
        type: 'integer',
        ...(member.min !== undefined && { minimum: member.min }),
        ...(member.max !== undefined && { maximum: member.max }),
      };
    case 'flag':
      return { type: 'boolean' };
    case 'texts':
      return { type: 'array', items: { type: 'string' }, maxItems: member.max };
  }
}
