// Answers to operators that the server makes itself; those of the core are made in
// core/runtime/result.ts. Invariant: no cache keeps any of them.

import type { WebResponse } from '../../core/contract/effect.ts';

export function json(status: number, value: object): WebResponse {
  const headers = [
    ['Content-Type', 'application/json'],
    ['Cache-Control', 'no-store'],
  ] as const;
  return { status, headers, body: `${JSON.stringify(value)}\n`, route: 'admin' };
}
