// The return value of an admin route's handler, and its rendering as an HTTP response.

import { toResponse } from '../../core/admin/response.ts';
import type { WebResponse } from '../../core/lib/web.ts';
import type { Result } from '../../core/runtime/result.ts';

/** Usually a result. A handler that sets a cookie or sends a file builds its own response. */
export type Answer = Result | WebResponse;

export function rendered(answer: Answer): WebResponse {
  return 'ok' in answer ? toResponse(answer) : answer;
}

export function withCookie(answer: Answer, cookie: string): WebResponse {
  return withHeader(answer, 'Set-Cookie', cookie);
}

export function withHeader(answer: Answer, name: string, value: string): WebResponse {
  const response = rendered(answer);
  return { ...response, headers: [...response.headers, [name, value]] };
}
