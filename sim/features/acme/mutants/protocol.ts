// Mutants of the ACME front end: nonces, signatures, response contents and unanswered requests.
// The rules in sim/check/mutant.ts apply.

import type { Json } from '../../../../core/lib/json.ts';
import type { WebRequest, WebResponse } from '../../../../core/lib/web.ts';
import {
  everyNth,
  type Members,
  type Mutant,
  onAnswer,
  onEffect,
  onInput,
  onPrimitives,
  onStep,
  type Step,
} from '../../../check/mutant.ts';
import type { Environment } from '../../../world/environment.ts';

const MINUTE_MS = 60_000;

export const PROTOCOL: readonly Mutant[] = [
  {
    name: 'accepts a nonce twice',
    what: 'a replayed request gets the same successful response as the original',
    catchers: ['nonce-single-use'],
    seeds: 2,
    options: { duplicatePpm: 100_000 },
    build: onStep(answersAgain),
  },
  {
    name: 'reuses its boot ID after a restart',
    what: 'a process treats the nonces of the previous one as its own',
    catchers: ['nonce-single-use'],
    seeds: 3,
    options: { crashesPerHour: 600, faultSecs: 1 },
    build: (base) => ({
      ...base,
      createNode: (machine, env) => {
        const bytes: Environment['draws']['bytes'] = (count, of, entity) => {
          return env.draws.bytes(count, of, entity, 1);
        };
        const draws = { value: { bytes } };
        return base.createNode(machine, Object.create(env, { draws }) as Environment);
      },
    }),
  },
  {
    name: 'rejects valid nonces',
    what: 'the nonce key changes every minute, which invalidates the outstanding nonces',
    catchers: ['nonce-single-use'],
    seeds: 2,
    build: onPrimitives((real, machine) => ({
      hmac: (hash, key, data) => {
        const minute = Math.floor(machine.now().monoMs / MINUTE_MS);
        return real.hmac(
          hash,
          key.map((byte) => byte ^ (minute & 0xff)),
          data,
        );
      },
    })),
  },
  {
    name: 'omits the Replay-Nonce header',
    what: 'no response carries a nonce for the next request',
    catchers: ['answers', 'liveness: clients'],
    seeds: 1,
    build: onAnswer((response) => ({
      ...response,
      headers: response.headers.filter(([name]) => name !== 'Replay-Nonce'),
    })),
  },
  {
    name: 'accepts invalid signatures',
    what: 'every signature verifies',
    catchers: ['answers'],
    seeds: 16,
    build: onPrimitives(() => ({ verify: () => true })),
  },
  {
    name: 'ignores the last name in a CSR',
    what: 'the CSR parser returns one name too few',
    catchers: ['answers'],
    seeds: 1,
    build: onPrimitives((real) => ({
      readCsr: (der) => {
        const reading = real.readCsr(der);
        if (!reading.ok) return reading;
        return { ok: true, value: { ...reading.value, names: reading.value.names.slice(0, -1) } };
      },
    })),
  },
  {
    name: 'shows an order as valid before it has a certificate',
    what: 'orders that are ready or processing are reported as valid',
    catchers: ['answers', 'durable-before-visible'],
    options: { flowsPerHour: 2400 },
    seeds: 12,
    build: onAnswer((response) => {
      return editBody(response, ['order', 'finalize'], (body) => {
        const isEarly = body['status'] === 'ready' || body['status'] === 'processing';
        return isEarly ? { ...body, status: 'valid' } : body;
      });
    }),
  },
  {
    name: 'shows a valid order as processing again',
    what: 'every second poll of a valid order returns the earlier status',
    catchers: ['history', 'answers'],
    options: { flowsPerHour: 2400 },
    seeds: 8,
    build: (base) => {
      const isDue = everyNth(2);
      return onAnswer((response) => {
        return editBody(response, ['order'], (body) => {
          return body['status'] === 'valid' && isDue() ? { ...body, status: 'processing' } : body;
        });
      })(base);
    },
  },
  {
    name: "lists another account's order",
    what: "an account's order list ends with the newest order of any account",
    catchers: ['transactions'],
    seeds: 4,
    build: (base) => {
      let last: readonly Json[] = [];
      return onAnswer((response) => {
        const header = response.headers.find(([name]) => name === 'Location')?.[1];
        if (response.route === 'new-order' && header !== undefined) last = [header];
        return editBody(response, ['orders'], (body) => {
          return { ...body, orders: [...(body['orders'] as readonly Json[]), ...last] };
        });
      })(base);
    },
  },
  {
    name: 'returns 404 for an existing order',
    what: 'every second poll of an order gets a 404',
    catchers: ['history', 'answers'],
    seeds: 3,
    options: { flowsPerHour: 2400 },
    build: (base) => {
      const isDue = everyNth(2);
      return onAnswer((response) => {
        const isHit = response.route === 'order' && response.status === 200 && isDue();
        return isHit ? notFound(response) : response;
      })(base);
    },
  },
  {
    name: 'never sets a timer',
    what: 'every wake effect is dropped',
    catchers: ['liveness: convergence', 'liveness: clients', 'liveness: nodes'],
    seeds: 1,
    build: onEffect(() => (effect) => (effect.kind === 'wake' ? [] : [effect])),
  },
  {
    name: 'never responds to parked requests',
    what: 'a request that had to wait gets no response',
    catchers: ['liveness: clients', 'liveness: liveness'],
    seeds: 2,
    build: onEffect(() => (effect, input) => {
      const isParked = effect.kind === 'respond' && input.kind !== 'request';
      return isParked ? [] : [effect];
    }),
  },
  {
    name: 'loses the results of some database reads',
    what: 'every seventh load never completes',
    catchers: [
      'liveness: clients',
      'liveness: nodes',
      'liveness: convergence',
      'first-contact',
      'readiness',
    ],
    seeds: 3,
    // Clients retry, but a node requests its startup loads only once.
    options: { crashesPerHour: 600, faultSecs: 1 },
    build: (base) => {
      const isLost = everyNth(7);
      return onInput((input) => {
        return input.kind === 'loaded' && isLost() ? undefined : input;
      })(base);
    },
  },
];

function answersAgain(step: Step): Step {
  const open = new Map<number, WebRequest>();
  const answers = new Map<string, WebResponse>();
  return (now, input) => {
    if (input.kind === 'request' && input.web.method === 'POST') open.set(input.request, input.web);
    return step(now, input).map((effect) => {
      const web = effect.kind === 'respond' ? open.get(effect.request) : undefined;
      if (effect.kind !== 'respond' || typeof web?.body !== 'string') return effect;
      const response = answers.get(web.body);
      if (effect.response.status < 300) answers.set(web.body, effect.response);
      return response === undefined ? effect : { ...effect, response };
    });
  };
}

function notFound({ headers, route }: WebResponse): WebResponse {
  const type = 'urn:ietf:params:acme:error:malformed';
  const kept = headers.filter(([name]) => name !== 'Content-Type');
  return {
    status: 404,
    headers: [...kept, ['Content-Type', 'application/problem+json']],
    body: JSON.stringify({ type, detail: 'order not found', status: 404 }),
    route,
    problem: 'malformed',
  };
}

/** Edits the JSON body of a successful response from one of these routes. */
function editBody(
  response: WebResponse,
  routes: readonly string[],
  edit: (body: Members) => Members,
): WebResponse {
  const { body, route, status } = response;
  if (status >= 300 || !routes.includes(route) || typeof body !== 'string') return response;
  return { ...response, body: JSON.stringify(edit(JSON.parse(body) as Members)) };
}
