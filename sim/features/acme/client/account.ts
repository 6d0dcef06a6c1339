// Client flows other than issuance: accounts (RFC 8555 §7.3), key change (§7.3.5), deactivation
// (§7.3.6, §7.5.2), the three kinds of revocation (§7.6), and fetching existing resources.
// Invariant: a client that lost a response finds out what happened before it continues.

import type { JsonObject } from '../../../../core/lib/json.ts';
import { SECOND } from '../../../lib/clock.ts';
import { stream } from '../../../lib/prng.ts';
import type { World } from '../../../world/world.ts';
import type { SimKey } from '../crypto.ts';
import { currentGrantKey } from '../grants.ts';
import { bindingOf } from '../model/eab.ts';
import { BASE_URL, POLICY, SHARED_KID } from '../policy.ts';
import { CREATED_KIDS, createdSecret } from '../rules.ts';
import { headerOf, problemOf } from './exchange-metadata.ts';
import { done, type FlowContext, failure, go, keyFor, pathOf, pick, type Stages } from './flow.ts';
import { externalBinding, keyChangePayload, type RequestSpec } from './request.ts';
import { type ClientState, type HeldCertificate, keep, MAX_KEYS, startOver } from './state.ts';

const KID = stream('client.external-key');
const REGRANT = stream('client.new-grant');
const FORGED = stream('client.forged-binding');

export const ACCOUNT_STAGES: Stages = {
  /** Every flow starts here, and creates an account if the client has none. */
  account: {
    request: ({ client, flow, world }) => {
      if (client.account !== undefined && wantsNewGrant(world, client)) startOver(world, client);
      if (client.account !== undefined) return go(firstStage(flow.operation));
      const contact = [`mailto:client-${client.index}@example.org`];
      const payload = { termsOfServiceAgreed: true, contact };
      const spec = { target: '/acme/new-account', payload, bareKey: client.key };
      if (triesKey(world, client) && !flow.memory.isUnbound) return bound(world, client, spec);
      return flow.memory.mustBind ? boundBy(world, spec, SHARED_KID, secretOf(SHARED_KID)) : spec;
    },
    take: ({ client, flow, world }, response) => {
      if (response.status === 201 || response.status === 200) {
        client.account = headerOf(response, 'Location');
        return go(firstStage(flow.operation));
      }
      if (problemOf(response) === 'externalAccountRequired') {
        flow.memory.mustBind = true;
        world.mark('an account needed an external account key');
        return go('account');
      }
      if (response.status === 403 && triesKey(world, client) && !flow.memory.isUnbound) {
        flow.memory.isUnbound = true;
        return go('account');
      }
      // The key was retired by deactivation or a key change, so a user would create a new one.
      startOver(world, client);
      return flow.mustSucceed ? go('account') : failure(response);
    },
  },

  contact: {
    request: ({ client, flow }) => {
      const contact = flow.with['contact'] as readonly string[];
      return { target: pathOf(client.account!), payload: { contact } };
    },
    take: (_, response) => (response.status === 200 ? go('look-account') : failure(response)),
  },

  'look-account': {
    request: ({ client }) => ({ target: pathOf(client.account!), payload: 'look' }),
    take: (_, response) => (response.status === 200 ? done('account') : failure(response)),
  },

  orders: {
    request: ({ client }) => {
      return { target: `${pathOf(client.account!)}/orders`, payload: 'look' };
    },
    take: (_, response) => (response.status === 200 ? done('orders') : failure(response)),
  },

  'key-change': {
    request: (context) => {
      const { client, flow } = context;
      const key = keyFor(context);
      flow.memory.newKey = key;
      // If the response is lost, the account may have either key.
      keep(client.otherKeys, key, MAX_KEYS);
      const payload = keyChangePayload(BASE_URL, client, key);
      return { target: '/acme/key-change', payload, inner: { key } };
    },
    take: ({ client, flow }, response) => {
      const key = flow.memory.newKey!;
      if (response.status === 409) {
        client.otherKeys = client.otherKeys.filter((other) => other !== key);
      }
      if (response.status !== 200) return failure(response);
      keep(client.formerKeys, client.key, MAX_KEYS);
      client.key = key;
      client.otherKeys = [];
      return go('look-account');
    },
  },

  'deactivate-account': {
    request: ({ client }) => {
      return { target: pathOf(client.account!), payload: { status: 'deactivated' } };
    },
    take: ({ client, world }, response) => {
      // 401: an earlier request, whose response was lost, already deactivated it.
      if (response.status !== 200 && response.status !== 401) return failure(response);
      startOver(world, client);
      return done('deactivated');
    },
  },

  'deactivate-authorization': {
    request: (context) => {
      const { client } = context;
      const url = pick(context, client.authorizations);
      if (url === undefined) return done('nothing to deactivate');
      return { target: pathOf(url), payload: { status: 'deactivated' } };
    },
    take: (_, response) => (response.status === 200 ? done('deactivated') : failure(response)),
  },

  'look-order': {
    request: (context) => {
      const url = pick(context, context.client.orders);
      if (url === undefined) return done('nothing to look at');
      return { target: pathOf(url), payload: 'look' };
    },
    take: (_, response) => (response.status === 200 ? done('order') : failure(response)),
  },

  download: {
    request: (context) => {
      const held = pick(context, context.client.certificates);
      if (held === undefined) return done('nothing to download');
      const full = context.flow.with['full'] === true ? '/full' : '';
      // Insert the suffix before the query, which names the creator node.
      const target = pathOf(held.url).replace(/(?=\?)|$/, full);
      return { target, payload: 'look' };
    },
    take: (_, response) => (response.status === 200 ? done('downloaded') : failure(response)),
  },

  revoke: {
    request: (context) => {
      const target = context.flow.memory.target ?? toRevoke(context);
      if (target === undefined) return done('nothing to revoke');
      context.flow.memory.target = target;
      const by = context.flow.with['by'];
      if (by === 'other' && context.flow.memory.authorizations === undefined) {
        context.flow.memory.identifiers = target.identifiers;
        return go('new-authorization');
      }
      const keys: { readonly [by: string]: SimKey } = {
        key: target.key,
        'wrong key': context.client.key,
      };
      const bareKey = keys[String(by)];
      const payload = { certificate: target.der, reason: 1 };
      return { target: '/acme/revoke-cert', payload, ...(bareKey && { bareKey }) };
    },
    take: ({ flow }, response) => {
      const isRevoked = response.status === 200 || problemOf(response) === 'alreadyRevoked';
      if (!isRevoked) return failure(response);
      // An account that only controls the names cannot report the key as compromised.
      if (flow.with['by'] !== 'other') flow.memory.target!.isStolen = true;
      return go('list');
    },
  },

  /** Fetches the CRL, as a client does after revoking. */
  list: {
    request: () => ({ target: '/ca/crl' }),
    take: (_, response) => (response.status === 200 ? done('list') : failure(response)),
  },

  directory: {
    request: () => ({ target: '/acme/directory' }),
    take: (_, response) => (response.status === 200 ? done('directory') : failure(response)),
  },
};

function triesKey({ options }: World, { habits }: ClientState): boolean {
  return habits.isBound || options.grants === 1;
}

/** Now and then a client gives up its account for one with the newest key's grants. */
function wantsNewGrant({ options, draws, nowUs }: World, { index }: ClientState): boolean {
  return options.grants === 1 && draws.chance(150_000, REGRANT, index, Math.floor(nowUs / SECOND));
}

/** Adds an EAB key that other clients may also use, sometimes with the wrong secret. */
function bound(world: World, client: ClientState, spec: RequestSpec): RequestSpec {
  const { draws } = world;
  const { index, keyCount } = client;
  if (!client.habits.isBound) {
    const newest = currentGrantKey(world.options, world.nowUs);
    return boundBy(world, spec, newest, secretOf(newest));
  }
  const createdKids = world.options.operatorsPerHour > 0 ? CREATED_KIDS : [];
  const kids = [...POLICY.eabKeys.keys(), 'kid-of-nobody', ...createdKids];
  const kid = kids[draws.below(kids.length, KID, index, keyCount)]!;
  const isForged = draws.chance(100_000, FORGED, index, keyCount);
  return boundBy(world, spec, kid, isForged ? undefined : secretOf(kid));
}

/** Adds a binding to a registration. Without a secret, it is forged. */
export function boundBy(
  { crypto }: World,
  spec: RequestSpec,
  kid: string,
  secret: Uint8Array = new Uint8Array(32),
): RequestSpec {
  const externalAccountBinding = externalBinding({ crypto }, spec.bareKey!, kid, secret);
  const payload = { ...(spec.payload as JsonObject), externalAccountBinding };
  return { ...spec, payload, inner: { binding: bindingOf(crypto, kid, secret) } };
}

function secretOf(kid: string): Uint8Array | undefined {
  return kid.startsWith('made-') ? createdSecret(kid) : POLICY.eabKeys.get(kid);
}

/** The stage that follows account creation. */
function firstStage(operation: string): string {
  return operation === 'certificate' || operation === 'abandon' ? 'order' : operation;
}

function toRevoke(context: FlowContext): HeldCertificate | undefined {
  const { client, others, flow } = context;
  const by = flow.with['by'] ?? 'account';
  if (by === 'account' || by === 'key') return pick(context, client.certificates);
  const foreign = others.flatMap(({ certificates, index }) => {
    return index === client.index ? [] : certificates;
  });
  const provable = foreign.filter(({ identifiers }) => {
    return identifiers.every(({ value }) => !value.startsWith('*.'));
  });
  return pick(context, provable);
}
