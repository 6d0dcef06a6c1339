// Dispatches requests on the admin listener to peer endpoints, the admin API or the web console.
// Invariant: every request gets exactly one response, even if its handler fails.

import type { IncomingMessage, ServerResponse } from 'node:http';
import { responseOf } from '../../core/contract/admin-response.ts';
import type { WebResponse } from '../../core/contract/effect.ts';
import { refusal } from '../../core/runtime/result.ts';
import type { Log } from '../../io/log.ts';
import type { Metrics } from '../../io/metrics.ts';
import { Intake } from '../../io/peer/intake.ts';
import { GOSSIP_PATHS, type GossipPathName } from '../../io/peer/paths.ts';
import { Notices } from '../../io/peer/peer-log.ts';
import { type Answer, rendered } from '../api/answer.ts';
import { OperatorRoutes } from '../api/handler.ts';
import type { Refusals } from '../api/refusals.ts';
import type { ServerSide } from '../api/route.ts';
import { Endpoints, type PeerView } from '../features/cluster/endpoints.ts';
import {
  Authentication,
  type AuthenticationOptions,
} from '../features/operators/authentication.ts';
import type { OperatorView } from '../node/engine.ts';
import { send } from './server.ts';

/** The dependencies of the listener. */
export interface AdminViews extends Omit<AuthenticationOptions, 'view' | 'report'> {
  readonly gossip: () => PeerView;
  readonly operator: () => OperatorView;
  readonly server: ServerSide;
  readonly refusals: Refusals;
  /** Renders the web console page at this path, if there is one (server/console). */
  readonly pages: (
    path: string,
    message: IncomingMessage,
    ask: OperatorRoutes['answers'],
  ) => Promise<WebResponse> | undefined;
}

export interface GossipListener {
  /** Handles a request, or returns false if it does not serve that path. */
  readonly serve: (path: string, message: IncomingMessage, reply: ServerResponse) => boolean;
  readonly endpoints: Endpoints;
}

const NAMES = Object.keys(GOSSIP_PATHS) as GossipPathName[];

export function gossipListener(views: AdminViews, log: Log, metrics: Metrics): GossipListener {
  const notices = new Notices(log);
  const endpoints = new Endpoints(views.gossip, views.server.fault, notices, metrics, new Intake());
  const { report } = views.server.audit;
  const authentication = new Authentication({ ...views, view: views.operator, report });
  const { refusals } = views;
  const operator = new OperatorRoutes(views.operator, views.server, authentication, refusals);
  const answer = async (path: string, message: IncomingMessage): Promise<Answer | undefined> => {
    const name = NAMES.find((each) => GOSSIP_PATHS[each].path === path);
    if (name !== undefined && message.method === 'POST') return endpoints.answer(name, message);
    const methods = operator.methods(path);
    if (methods.includes(message.method ?? '')) return operator.answer(path, message);
    return wrongMethod([...(name === undefined ? [] : ['POST']), ...methods]);
  };
  const ask = operator.answers.bind(operator);
  const serve: GossipListener['serve'] = (path, message, reply) => {
    const isOurs = NAMES.some((name) => GOSSIP_PATHS[name].path === path);
    const isRoute = isOurs || operator.methods(path).length > 0;
    const isPage = !isRoute && message.method === 'GET';
    const page = isPage ? views.pages(path, message, ask) : undefined;
    if (!isRoute && page === undefined) return false;
    (page ?? answer(path, message)).then(
      (response) => response && send(message, reply, rendered(response)),
      (error: unknown) => {
        const reason = error instanceof Error ? (error.stack ?? error.message) : String(error);
        notices.say('error', 'request failed with an internal error', undefined, { path, reason });
        send(message, reply, responseOf(FAILED));
      },
    );
    return true;
  };
  return { serve, endpoints };
}

function wrongMethod(methods: readonly string[]): WebResponse {
  const fix = `use ${methods.join(' or ')}`;
  const response = responseOf(refusal('method_not_allowed', 'method not allowed', fix));
  return { ...response, headers: [...response.headers, ['Allow', methods.join(', ')]] };
}

const FAILED = refusal('internal_error', 'internal server error', "check the node's log");
