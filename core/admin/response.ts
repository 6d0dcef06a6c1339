// Renders the result of a command as a response of the admin API.

import type { WebResponse } from '../lib/web.ts';
import type { Result } from '../runtime/result.ts';
import { ERROR_STATUS } from './errors.ts';

const HEADERS = [
  ['Content-Type', 'application/json'],
  ['Cache-Control', 'no-store'],
] as const;

export function httpStatus(result: Result): number {
  return result.ok ? 200 : ERROR_STATUS[result.code];
}

export function toResponse(result: Result): WebResponse {
  const body = result.ok
    ? result.value
    : {
        code: result.code,
        error: result.error,
        fix: result.fix,
        advice: result.advice,
        ...result.details,
      };
  return {
    status: httpStatus(result),
    headers: HEADERS,
    body: `${JSON.stringify(body)}\n`,
    route: 'admin',
  };
}
