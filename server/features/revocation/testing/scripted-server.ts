// Runs commands against an admin API whose responses a test has scripted.

import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import type { Test } from 'uvu';
import * as assert from 'uvu/assert';
import { drain, listen } from '../../../../io/http/listen.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { DRY_RUN } from '../../../api/headers.ts';
import { RELEASE_PARAMETER } from '../../../api/release.ts';
import { runCommand } from '../../../cli/testing/command.ts';

/**
 * The responses by `METHOD path`, with the path below /admin, and `trial` for permission checks.
 * Each is a body, an error status, an error to throw in the client, or a function of the request's
 * input that returns one of these. Any other request gets 404.
 */
export type Script = { readonly [request: string]: unknown };

export interface Expected {
  /** 0 by default. */
  readonly code?: number;
  /** Patterns of the output, in which all white space is one blank. */
  readonly has?: RegExp;
  readonly hasNot?: RegExp;
  /** The input of each POST request. */
  readonly posts?: readonly object[];
}

export type Cases = { readonly [title: string]: readonly [line: string, Script, Expected] };

export const BUG = new TypeError('a bug');

export function pageOf(...items: readonly object[]) {
  return { items, next: null };
}

/** Runs a command line, and types "no" at any prompt. */
export async function assertRun(line: string, script: Script, expected: Expected): Promise<void> {
  const responses: unknown[] = [];
  const posts: object[] = [];
  // The client looks up each response in place of its credentials, and sends the index.
  const server = createServer((request, reply) => {
    const response = responses[Number(request.headers.authorization)];
    const isError = typeof response === 'number';
    const body = isError ? { error: `status ${response}` } : response;
    reply.statusCode = isError ? response : 200;
    request.resume().on('end', () => reply.end(JSON.stringify(body)));
  });
  const config = join(tempDir(), 'akamu.toml');
  const address = await listen(server, '127.0.0.1:0', 'port');
  writeFileSync(config, `[admin]\nlisten_addr = "${address}"\n`);
  const { code, out, err } = await runCommand([...line.split(' '), '--config', config], {
    prompt: async () => 'no',
    hostProof: async (_, { method, target, body }) => {
      const [path, search] = target.replace('/admin', '').split('?');
      const query = new URLSearchParams(search);
      query.delete(RELEASE_PARAMETER);
      if (query.toString() === DRY_RUN) return String(responses.push(script['trial'] ?? {}) - 1);
      const input = body ? JSON.parse(body) : Object.fromEntries(query);
      if (method === 'POST') posts.push(input);
      const entry = script[`${method} ${path}`] ?? 404;
      const response = typeof entry === 'function' ? entry(input) : entry;
      if (response instanceof Error) throw response;
      return String(responses.push(response) - 1);
    },
  }).finally(() => drain(server, 1_000));
  const output = (out + err).replace(/\s+/g, ' ');
  assert.is(code, expected.code ?? 0, output);
  if (expected.has) assert.match(output, expected.has, `${expected.has} must be in: ${output}`);
  if (expected.hasNot) assert.not.match(output, expected.hasNot, output);
  if (expected.posts) assert.equal(posts, expected.posts);
}

/** Defines a test for each case. Its script overrides `defaults`. */
export function testCases(test: Test, defaults: Script, cases: Cases): void {
  for (const [title, [line, script, expected]] of Object.entries(cases))
    test(title, () => assertRun(line, { ...defaults, ...script }, expected));
}
