// Consistency checks for the admin route table.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { openApi } from './api/openapi.ts';
import { createRouter } from './api/router.ts';
import { download, flag, object, type Returns } from './api/schema.ts';
import { DOCUMENT, type Loose } from './api/testing/api-client.ts';
import { ROUTES } from './routes.ts';

test('every route, and every member of its shapes, has a one-sentence description', () => {
  for (const { method, path, description, query, body } of ROUTES) {
    assert.match(description, /^[A-Z].{10,120}\.$/, `${method} ${path}`);
    for (const [name, { doc }] of Object.entries({ ...query, ...body })) {
      assert.match(doc, /^[A-Z].*\.$/, `${method} ${path}: ${name}`);
    }
    if (method === 'GET') assert.equal(body, {}, `${path}: what is only looked at has no body`);
  }
});

test('a request matches at most one route', () => {
  for (const { method, path } of ROUTES) {
    const target = path.replace(/\{\w+\}/g, 'x');
    const rows = createRouter(ROUTES)(target).filter(({ route }) => route.method === method);
    assert.equal(
      rows.map(({ route }) => route.path),
      [path],
    );
  }
});

test('the OpenAPI document has every route with its role and path parameters', () => {
  const { paths } = openApi(ROUTES) as {
    paths: { [path: string]: { [method: string]: { [member: string]: unknown } } };
  };
  const ids = new Set<unknown>();
  for (const { method, path, minRole, isByCa, query } of ROUTES) {
    const operation = paths[path]![method.toLowerCase()]!;
    assert.is(operation['x-least-role'], minRole);
    const [access, isOpen] = [String(operation['description']), minRole === 'nobody'];
    assert.match(access, isOpen ? 'No authentication' : minRole);
    assert.is(access.includes('restricted'), isByCa === true);
    assert.is((operation['security'] as object[]).length === 0, isOpen);
    ids.add(operation['operationId']);
    const names = (operation['parameters'] as { name: string }[]).map(({ name }) => name);
    const inPath = [...path.matchAll(/\{(\w+)\}/g)].map((match) => match[1]!);
    assert.equal(names, [...inPath, ...Object.keys(query)], path);
  }
  assert.is(ids.size, ROUTES.length);
});

test('every parameter and response in the OpenAPI document has a description', () => {
  for (const { method, path } of ROUTES) {
    const { parameters, responses } = DOCUMENT['paths'][path][method.toLowerCase()];
    for (const { name, description } of [...parameters, ...Object.values(responses)]) {
      assert.ok(description, `${method} ${path}: ${name ?? 'response'}`);
    }
  }
});

test('a route can return JSON, a download, or either', () => {
  const responseFor = (returns: Returns): unknown => {
    const { paths } = openApi([
      { ...ROUTES[0]!, method: 'GET', path: '/admin/x', returns },
    ]) as Loose;
    return paths['/admin/x'].get.responses[200];
  };
  const [json, csv] = [flag('A flag.'), download('text/csv', 'Rows.')];
  const content = { 'text/csv': { schema: { type: 'string' } } };
  assert.equal(responseFor(csv), { description: 'Rows.', content });
  assert.equal(responseFor([json, csv]), {
    description: 'A flag. Rows.',
    content: { 'application/json': { schema: json }, ...content },
  });
});

test('two different schemas cannot have the same title', () => {
  const routes = ['One.', 'Two.'].map((text) => ({
    ...ROUTES[0]!,
    returns: object('A', text, {}),
  }));
  assert.throws(() => openApi(routes), /title A must be unique/);
});

test.run();
