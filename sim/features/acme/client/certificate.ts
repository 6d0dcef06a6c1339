// The issuance flow as real clients run it (RFC 8555 §7.4): order, each authorization in turn,
// challenge, polling, finalize, polling, download. Pre-authorization reuses the first half.
// Invariant: whatever responses it gets, a client sends only requests that a real one would.

import {
  isForDomains,
  type OfferedType,
} from '../../../../core/features/acme/contract/validation.ts';
import { ACME_LIMITS } from '../../../../core/features/acme/limits.ts';
import { fromBase64, fromBase64Url, toBase64Url } from '../../../../core/lib/bytes.ts';
import type { JsonObject } from '../../../../core/lib/json.ts';
import type { Identifier } from '../../../../core/lib/names/identifier.ts';
import { DAY_MS, formatTime } from '../../../../core/lib/time.ts';
import type { WebResponse } from '../../../../core/lib/web.ts';
import { bodyOf } from '../../../check/response-body.ts';
import { EPOCH_MS, MS, SECOND } from '../../../lib/clock.ts';
import { encodeToken, type SimKey } from '../crypto.ts';
import { PROPAGATION_US } from '../internet.ts';
import { countsPolls, nextPoll } from './certbot.ts';
import { headerOf, problemOf } from './exchange-metadata.ts';
import {
  done,
  type FlowContext,
  failure,
  go,
  type Next,
  pathOf,
  pollUs,
  refused,
  type Stages,
} from './flow.ts';
import { repeatsLostResponse } from './lost-response.ts';
import { type CertificateRequest, freshKey, keep } from './state.ts';
import { renewalRequest } from './subscription.ts';

/** How often a client polls one resource before giving up. */
const MAX_POLLS = 60;
/** The lifetime of a dns-persist-01 record that has an expiry. */
const RECORD_MS = 60_000;
/** How many orders, authorizations and certificates a client remembers. */
const KEPT = 20;

/** Possible mistakes in the first CSR of a flow. */
export const CSR_DEFECTS = [
  'none',
  'a name too many',
  'a name too few',
  'the account key',
] as const;

/** Mistakes that only runs with `edgeCases` make, as the members of a flow. */
export const RARE_MISTAKES = [
  { mistake: 'a deactivated authorization' },
  { mistake: 'an oversized CSR' },
  { mistake: 'a CSR in PEM' },
  { mistake: 'a wrong attestation', attests: true },
  { mistake: 'stray email replies', mails: true },
  { mistake: 'a wrong email reply', mails: true },
  { mistake: 'a corrupt CSR' },
] as const;

interface Challenge {
  readonly type: OfferedType;
  readonly url: string;
  readonly token: string;
  /** Only for dns-persist-01. */
  readonly accounturi?: string;
}

export const CERTIFICATE_STAGES: Stages = {
  order: {
    request: (context) => {
      const { flow, client, world } = context;
      flow.memory.identifiers ??= wantedNames(context);
      const identifiers = flow.memory.identifiers.map((name) => ({ ...name }));
      if (flow.with['slow'] === true) context.internet.slowDown(identifiers);
      const extra = client.habits.isTalkative ? { comment: 'renewal' } : {};
      const { replaces, profile = flow.with['profile'] ?? 'none' } = flow.memory;
      flow.memory.profile = String(profile);
      const choice = profile === 'none' ? {} : { profile };
      const renewal = replaces === undefined ? {} : { replaces };
      const hours = 24 * Number(flow.with['days'] ?? 0) + Number(flow.with['hours'] ?? 0);
      const endMs = EPOCH_MS + Math.floor(world.nowUs / MS) + (hours * DAY_MS) / 24;
      const isFree = hours === 0 || profile !== 'none' || flow.with['follows'] === true;
      const begins = flow.with['begins'] === true && { notBefore: formatTime(endMs - DAY_MS) };
      const period = isFree ? {} : { notAfter: formatTime(endMs), ...begins };
      const payload = {
        identifiers,
        ...renewal,
        ...choice,
        ...period,
        ...renewalRequest(context),
        ...extra,
      };
      return { target: '/acme/new-order', payload };
    },
    take: ({ flow, client }, response) => {
      if (response.status !== 201 && flow.memory.replaces !== undefined) {
        // RFC 9773 §5: a client that may not replace a certificate can still order a new one.
        flow.memory.replaces = undefined;
        return go('order');
      }
      if (response.status !== 201 && flow.memory.profile !== 'none') {
        // Fall back to the default, like clients that prefer a profile but do not require it.
        flow.memory.profile = 'none';
        return go('order');
      }
      if (response.status !== 201) return failure(response);
      takeOrder(flow.memory, bodyOf(response));
      const url = headerOf(response, 'Location') ?? '';
      flow.memory.order = url;
      flow.memory.at = 0;
      keep(client.orders, url, KEPT);
      return go('authorization');
    },
  },

  'new-authorization': {
    request: ({ flow }) => {
      flow.memory.identifiers ??= flow.with['identifiers'] as unknown as readonly Identifier[];
      const at = flow.memory.authorizations?.length ?? 0;
      const name = flow.memory.identifiers[at];
      if (name === undefined) return go('authorization');
      const identifier = { ...name };
      return { target: '/acme/new-authz', payload: { identifier } };
    },
    take: ({ flow }, response) => {
      if (response.status !== 201 && response.status !== 200) return failure(response);
      const url = headerOf(response, 'Location') ?? '';
      flow.memory.authorizations = [...(flow.memory.authorizations ?? []), url];
      flow.memory.at = 0;
      return go('new-authorization');
    },
  },

  /** Fetches the next authorization and publishes the response to its challenge. */
  authorization: {
    request: ({ flow }) => {
      const { authorizations = [], at = 0 } = flow.memory;
      const url = authorizations[at];
      if (url !== undefined) return { target: pathOf(url), payload: 'look' };
      if (flow.with['mistake'] === 'a deactivated authorization') return go('spoil-order');
      if (flow.memory.finalize !== undefined) return go('finalize');
      return flow.memory.target === undefined ? done('authorized') : go('revoke');
    },
    take: (context, response) => {
      const { flow, client } = context;
      if (response.status !== 200) return failure(response);
      const { status } = bodyOf(response);
      keep(client.authorizations, flow.memory.authorizations![flow.memory.at!]!, KEPT);
      if (status === 'valid') return nextAuthorization(context);
      return status === 'pending' ? prepare(context, bodyOf(response)) : refused(`it is ${status}`);
    },
  },

  challenge: {
    request: ({ flow: { memory } }) => {
      const isAttested = memory.challenge!.endsWith('/device-attest-01');
      const { above: ancestorDomain } = memory;
      const ancestor = ancestorDomain === undefined ? {} : { ancestorDomain };
      const payload = isAttested ? { ...memory.attested } : ancestor;
      return { target: pathOf(memory.challenge!), payload };
    },
    take: (context, response) => {
      // An earlier request, whose response was lost, may already have decided it.
      const isGone = response.status === 400 && problemOf(response) === 'malformed';
      if (response.status !== 200 && !isGone) return failure(response);
      if (context.flow.memory.second !== undefined) return go('second-challenge');
      return firstPoll(context, response);
    },
  },

  /** Some clients wrongly respond to a second challenge too, then continue with the first. */
  'second-challenge': {
    request: ({ flow: { memory } }) => {
      return { target: pathOf(memory.second!), payload: {} };
    },
    take: (context, response) => {
      context.flow.memory.second = undefined;
      return firstPoll(context, response);
    },
  },

  'poll-authorization': {
    request: ({ flow }) => {
      const { authorizations = [], at = 0 } = flow.memory;
      const poll = countsPolls(flow) ? flow.memory.polls : undefined;
      return { target: pathOf(authorizations[at]!), payload: 'look', poll };
    },
    take: (context, response) => {
      if (response.status !== 200) return failure(response);
      const { status } = bodyOf(response);
      if (status === 'pending' && countsPolls(context.flow))
        return nextPoll(context.flow, response);
      if (status === 'pending') {
        const { insists } = context.client.habits;
        const repeats = repeatsLostResponse(context) || insists;
        return poll(context, response, repeats ? 'challenge' : 'poll-authorization');
      }
      withdraw(context);
      return status === 'valid' ? nextAuthorization(context) : refused(`it became ${status}`);
    },
  },

  /** Deactivating an authorization makes its order invalid (§7.1.6). The client finalizes anyway. */
  'spoil-order': {
    request: ({ flow: { memory } }) => {
      return { target: pathOf(memory.authorizations![0]!), payload: { status: 'deactivated' } };
    },
    take: (_, response) => (response.status === 200 ? go('finalize') : failure(response)),
  },

  finalize: {
    request: (context) => {
      const { memory } = context.flow;
      memory.request ??= memory.isCorrected ? rightRequest(context) : firstRequest(context);
      const { csr, ...inner } = memory.request;
      return { target: pathOf(memory.finalize!), payload: { csr }, inner };
    },
    take: (context, response) => {
      const { memory } = context.flow;
      if (response.status === 200) return follow(context, response);
      if (problemOf(response) === 'badCSR' && !memory.isCorrected) {
        memory.isCorrected = true;
        if (memory.attested === undefined) memory.leaf = undefined;
        memory.request = undefined;
        return go('finalize');
      }
      return problemOf(response) === 'orderNotReady' ? go('poll-order') : failure(response);
    },
  },

  'poll-order': {
    request: ({ flow }) => ({ target: pathOf(flow.memory.order!), payload: 'look' }),
    take: (context, response) => {
      return response.status === 200 ? follow(context, response) : failure(response);
    },
  },

  certificate: {
    request: ({ flow }) => {
      return { target: pathOf(flow.memory.certificate!), payload: 'look' };
    },
    take: ({ flow, client }, response) => {
      if (response.status !== 200) return failure(response);
      const der = derOf(response);
      if (der === undefined) return refused('the answer is no certificate');
      const { certificate, leaf, identifiers } = flow.memory;
      const held = { url: certificate!, der, key: leaf!, identifiers: identifiers! };
      if (!client.certificates.some(({ url }) => url === certificate)) {
        keep(client.certificates, { ...held, isStolen: false }, KEPT);
      }
      return done('certificate');
    },
  },
};

function rightRequest({ flow: { memory }, world, client }: FlowContext): CertificateRequest {
  memory.leaf ??= freshKey(world, client);
  return requestOf(world, memory.identifiers!, memory.leaf);
}

/** The first CSR may have a name too many or too few, the account key, or another key type. */
function firstRequest(context: FlowContext): CertificateRequest {
  const { flow, world, client } = context;
  const names = flow.memory.identifiers!;
  const isOtherType = flow.with['mistake'] === 'another kind of key';
  const key = freshKey(world, client, isOtherType ? 'rsa:2048' : undefined);
  switch (flow.with['mistake']) {
    case 'a name too many':
      return requestOf(world, [...names, { type: 'dns', value: 'too-many.example' }], key);
    case 'a name too few':
      return requestOf(world, names.slice(1), key);
    case 'the account key':
      return requestOf(world, names, client.key);
    case 'an oversized CSR': {
      // Spaces after a simulated CSR leave it valid.
      const der = new Uint8Array(ACME_LIMITS.csrLength).fill(32);
      der.set(fromBase64Url(requestOf(world, names, key).csr)!);
      return { csr: toBase64Url(der), names: [], key };
    }
    case 'a corrupt CSR':
      return { csr: 'AAAA', names: [], key };
    case 'a CSR in PEM':
      return { csr: '-----BEGIN CERTIFICATE REQUEST-----', names: [], key };
    case 'another kind of key':
      // This key type is wrong only under the profile that restricts key types.
      flow.memory.leaf = key;
      return requestOf(world, names, key);
    default:
      return rightRequest(context);
  }
}

function requestOf(
  { crypto }: FlowContext['world'],
  names: readonly Identifier[],
  key: SimKey,
): CertificateRequest {
  return { csr: crypto.encodeCsr(names, key), names, key };
}

/** Some flows order for an email address, and some add their device's permanent identifier. */
function wantedNames({ flow, client, world }: FlowContext): readonly Identifier[] {
  const names = flow.with['identifiers'] as unknown as readonly Identifier[];
  if (flow.with['mails'] === true) {
    // With two mailboxes, an account can hit its own email limit before either mailbox's.
    const box = world.options.rules === 1 && flow.number % 2 === 1 ? '-at-home' : '';
    return [{ type: 'email', value: `Client-${client.index}${box}@mail.example` }];
  }
  if (flow.with['attests'] !== true) return names;
  return [...names, { type: 'permanent-identifier', value: `device-${client.index}` }];
}

/** Tolerates a malformed order from a defective node: checkers report it, and the run continues. */
function takeOrder(memory: FlowContext['flow']['memory'], body: JsonObject): void {
  memory.authorizations = (body['authorizations'] ?? []) as readonly string[];
  memory.finalize = String(body['finalize']);
  memory.identifiers = (body['identifiers'] ?? []) as unknown as readonly Identifier[];
}

function nextAuthorization({ flow }: FlowContext): Next {
  flow.memory.at = flow.memory.at! + 1;
  return go('authorization');
}

/** Publishes the response to one of the challenges, unless this flow forgets to. */
function prepare(context: FlowContext, body: JsonObject): Next {
  const { flow, client, internet } = context;
  const challenges = body['challenges'] as unknown as readonly Challenge[];
  const preferred = context.world.options.dnsTtlSecs > 0 ? 'dns-01' : client.habits.challenge;
  const usual = challenges.find(({ type }) => type === preferred);
  const { type, url, token, accounturi } = usual ?? challenges[0]!;
  const { value: name } = body['identifier'] as unknown as Identifier;
  const keyAuthorization =
    type === 'dns-persist-01' ? accounturi! : `${token}.${client.key.thumbprint}`;
  flow.memory.challenge = url;
  const other = challenges.find((one) => one.type !== type && one.type !== 'dns-persist-01');
  flow.memory.second = flow.with['doubles'] === true ? other?.url : undefined;
  flow.memory.polls = 0;
  if (type === 'device-attest-01') {
    const { spkiHash } = (flow.memory.leaf ??= freshKey(context.world, client));
    const device = flow.with['mistake'] === 'a wrong attestation' ? 'another device' : name;
    const attObj = encodeToken({ device, spkiHash, keyAuthorization });
    flow.memory.attested = { attObj };
    return go('challenge');
  }
  if (type === 'email-reply-00') {
    const { thumbprint } = client.key;
    internet.post.provideReplyData(url.split('/').at(-2)!, {
      token,
      thumbprint,
      mistake: flow.with['mistake'],
    });
    return go('challenge');
  }
  // A dns-persist-01 record can be at the client's parent domain, and can have an expiry.
  const isStaying = type === 'dns-persist-01' && context.world.options.rules === 1;
  const domain = `c${client.index}.example`;
  const isBelow = isStaying && name.endsWith(`.${domain}`);
  flow.memory.above = isBelow ? domain : undefined;
  const recordDomain = isBelow ? domain : name;
  flow.memory.published = { type, name: recordDomain, token, keyAuthorization };
  // Forgetting is a fault, and ends with the others. Each one costs the CA's whole retry period, so
  // a backlog of such flows could outlast the liveness phase.
  const forgets = flow.with['forgets'] === true && context.world.phase === 'safety';
  const ends = isStaying && !flow.mustSucceed && flow.number % 3 === 0;
  const untilMs = ends ? EPOCH_MS + Math.floor(context.world.nowUs / MS) + RECORD_MS : undefined;
  if (!forgets) internet.publish(type, recordDomain, token, keyAuthorization, untilMs);
  internet.stall(token, Number(flow.with['stallsSecs'] ?? 0) * SECOND);
  // Some clients wait for DNS propagation; the others risk a failed validation.
  const waits = isForDomains(type) && (flow.mustSucceed || flow.with['hastes'] !== true);
  return go('challenge', waits ? PROPAGATION_US : 0);
}

function withdraw({ flow, internet }: FlowContext): void {
  const { published } = flow.memory;
  if (published === undefined) return;
  const { type, name, token, keyAuthorization } = published;
  // Persistent records stay published.
  if (type === 'dns-persist-01') return;
  internet.withdraw(type, name, token, keyAuthorization);
}

/** Chooses the next stage from an order's status. */
function follow(context: FlowContext, response: WebResponse): Next {
  const { memory } = context.flow;
  const body = bodyOf(response);
  switch (body['status']) {
    case 'valid':
      memory.certificate = String(body['star-certificate'] ?? body['certificate']);
      return go(body['star-certificate'] === undefined ? 'certificate' : 'follow');
    case 'ready':
      return poll(context, response, 'finalize');
    case 'processing':
      return poll(context, response, context.client.habits.insists ? 'finalize' : 'poll-order');
    case 'pending':
      memory.at = 0;
      return poll(context, response, 'authorization');
    default:
      return refused('the order is invalid');
  }
}

function firstPoll(context: FlowContext, response: WebResponse): Next {
  if (countsPolls(context.flow)) return nextPoll(context.flow, response);
  return go('poll-authorization', pollUs(context, response));
}

function poll(context: FlowContext, response: WebResponse, stage: string): Next {
  const { memory } = context.flow;
  memory.polls = (memory.polls ?? 0) + 1;
  if (memory.polls > MAX_POLLS) return { end: 'lost', why: 'it takes too long' };
  return go(stage, pollUs(context, response));
}

/** The leaf of a PEM chain, base64url. */
function derOf({ body }: WebResponse): string | undefined {
  if (typeof body !== 'string') return undefined;
  const base64 = body.split('-----')[2]?.replaceAll('\n', '');
  const der = base64 === undefined ? undefined : fromBase64(base64);
  return der && toBase64Url(der);
}
