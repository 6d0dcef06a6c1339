// Runs a step of a person's login, reports its outcome to operators, and sends the page.
// Invariant: the reason for a failure goes only to operators.

import type { ServerResponse } from 'node:http';
import { errorMessage } from '../../../../core/lib/errors.ts';
import type { Log } from '../../../../io/log.ts';
import { PeerLog } from '../../../../io/peer/peer-log.ts';
import { send } from '../../../http/server.ts';
import { estExchange } from '../est.ts';
import { errorResponse } from '../response.ts';
import { BUSY, finish, type Login, type Outcome, start } from './flow.ts';
import { type Failure, failurePage } from './pages.ts';

type Route = keyof typeof STEPS;
export type LoginHandler = (route: Route, login: Login, reply: ServerResponse) => Promise<void>;

const STEPS = { login: start, 'login-callback': finish } as const;
const SUCCESS = { status: 200, headers: [], body: '' } as const;
/** A provider may hang, and one connection can pipeline any number of requests. */
const MAX_PENDING = 1_000;

export function loginHandler(log: Log): LoginHandler {
  const notices = new PeerLog(log, undefined, 'login');
  let pending = 0;
  const run = async (route: Route, login: Login): Promise<Outcome> => {
    try {
      return ++pending > MAX_PENDING ? BUSY : await STEPS[route](login);
    } catch (error) {
      return errorResponse(500, errorMessage(error), 'serverInternal');
    } finally {
      pending--;
    }
  };
  return async (route, login, reply) => {
    const startedMs = performance.now();
    const outcome = await run(route, login);
    const { message, profile, url } = login;
    const response: Failure = 'route' in outcome ? SUCCESS : outcome;
    const { stop, ...exchange } = estExchange(login, response, login.config(), Date.now());
    if (response.status >= 500 || response === BUSY) {
      const fields = { profile, reason: exchange.error?.detail };
      notices.log(response.status === 500 ? 'error' : 'warn', 'request failed', undefined, fields);
    }
    const seconds = (performance.now() - startedMs) / 1000;
    const isForgeable = response.kind === 'reported outage';
    const own = { route, subject: response.subject, isForgeable };
    login.observe({ ...exchange, ...own, stop: stop && { ...stop, step: 'login' } }, seconds);
    send(message, reply, 'route' in outcome ? outcome : failurePage(outcome, url));
  };
}
