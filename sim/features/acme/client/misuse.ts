// Misbehaving clients: malformed requests, requests for other accounts' resources or for missing
// ones, requests for their own at the wrong time, and keys that are already in use.
// Invariant: whatever the outcome, the client keeps its account and key.
// The correct responses are defined in sim/features/acme/model/model.ts.

import type { JsonObject } from '../../../../core/lib/json.ts';
import { BASE_URL } from '../policy.ts';
import { TEAM_KID, teamSecret } from '../team-key.ts';
import { boundBy } from './account.ts';
import type { Defect } from './exchange-metadata.ts';
import {
  done,
  type FlowContext,
  keyFor,
  type Next,
  pathOf,
  pick,
  refused,
  type Stages,
} from './flow.ts';
import { edgeCaseRequest, invalidRequest } from './invalid.ts';
import { type KeyChangeDefect, keyChangePayload, type RequestSpec } from './request.ts';
import type { ClientState } from './state.ts';
import { unusualRequest } from './unusual.ts';

/** A target: the URLs that a client knows, and the request to send there. */
interface Target {
  readonly of: (client: ClientState) => readonly string[];
  readonly path?: (path: string) => string;
  /** Absent for an unsigned GET. */
  readonly payload?: JsonObject | 'look';
}

const TARGETS: { readonly [what: string]: Target } = {
  order: { of: ({ orders }) => orders, payload: 'look' },
  finalize: {
    of: ({ orders }) => orders,
    path: (path) => `${path}/finalize`,
    payload: { csr: 'AAAA' },
  },
  authorization: { of: ({ authorizations }) => authorizations, payload: 'look' },
  deactivation: { of: ({ authorizations }) => authorizations, payload: { status: 'deactivated' } },
  challenge: {
    of: ({ authorizations }) => authorizations,
    path: (path) => `${path.replace('/authz/', '/chall/')}/http-01`,
    payload: {},
  },
  certificate: { of: ({ certificates }) => certificates.map(({ url }) => url), payload: 'look' },
  account: { of: accountOf, payload: { contact: [] } },
  orders: { of: accountOf, path: (path) => `${path}/orders`, payload: 'look' },
};

export const TARGET_NAMES: readonly string[] = Object.keys(TARGETS);

/** Targets for STAR orders. */
const RENEWED: { readonly [what: string]: Target } = {
  'renewed certificate': { of: ({ orders }) => orders, path: certificateOf, payload: 'look' },
  'open certificate': { of: ({ orders }) => orders, path: certificateOf },
  cancellation: { of: ({ orders }) => orders, payload: { status: 'canceled' } },
};
export const RENEWED_NAMES: readonly string[] = Object.keys(RENEWED);

export const MISUSE_STAGES: Stages = {
  wrong: {
    request: ({ client, flow }): RequestSpec => {
      const defect = flow.with['bend'] as Defect;
      return { target: pathOf(client.account!), payload: 'look', defect };
    },
    take: outcomeOf,
  },

  invalid: {
    request: (context) => invalidRequest(context) ?? done('there is nothing to get wrong'),
    take: outcomeOf,
  },

  'edge-case': {
    request: (context) => edgeCaseRequest(context) ?? done('there is nothing to get wrong'),
    take: outcomeOf,
  },

  unusual: { request: unusualRequest, take: (_, { status }) => done(String(status)) },

  'invalid-key-change': {
    request: (context) => {
      const defect = (context.flow.with['mistake'] ?? 'signature') as KeyChangeDefect;
      const payload = keyChangePayload(BASE_URL, context.client, keyFor(context), defect);
      return { target: '/acme/key-change', payload, isInvalid: true };
    },
    take: outcomeOf,
  },

  trespass: {
    request: (context): RequestSpec | Next => {
      const { client, others, flow } = context;
      const { what, whose } = flow.with;
      const { of, path, payload } = (TARGETS[String(what)] ?? RENEWED[String(what)])!;
      const owners = others.filter((other) => (other === client) === (whose === 'own'));
      const url = pick(context, owners.flatMap(of));
      if (url === undefined) return done('there is nothing to reach for');
      const there = whose === 'nobody' ? unknown(pathOf(url)) : pathOf(url);
      return { target: path?.(there) ?? there, ...(payload !== undefined && { payload }) };
    },
    take: outcomeOf,
  },

  /** Sends new-account with a key that may be retired, in use or fresh. */
  register: {
    request: (context): RequestSpec => {
      const { existing, agrees, teamKey } = context.flow.with;
      const onlyReturnExisting = existing === true;
      const payload = {
        termsOfServiceAgreed: agrees !== false,
        ...(onlyReturnExisting && { onlyReturnExisting }),
      };
      const spec = { target: '/acme/new-account', payload, bareKey: keyFor(context) };
      const secret = teamSecret(teamKey);
      return secret ? boundBy(context.world, spec, TEAM_KID, secret) : spec;
    },
    take: (_, { status }) => done(String(status)),
  },
};

function certificateOf(path: string): string {
  return `${path}/certificate`;
}

function accountOf({ account }: ClientState): readonly string[] {
  return account === undefined ? [] : [account];
}

function outcomeOf(_: FlowContext, { status }: { readonly status: number }): Next {
  return status >= 400 ? done('refused') : refused('it was accepted');
}

/** The same path with a nonexistent id that keeps the creator node's prefix. */
function unknown(path: string): string {
  return path.replace(/[^/?]+(?=\?|$)/, (id) => id.slice(0, 8).padEnd(id.length, '0'));
}
