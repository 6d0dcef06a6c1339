// The reference model for the work that a node hands to its validator and its signer, and for what
// it stores when a result comes back.

import { registerMember } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type {
  ValidationRequest,
  ValidationResult,
} from '../../../../core/features/acme/contract/validation.ts';
import { ACME_LIMITS } from '../../../../core/features/acme/limits.ts';
import { ACCOUNT, AUTHORIZATION, ORDER } from '../../../../core/features/acme/records/kinds.ts';
import {
  accountKey,
  authorizationSpec,
  caOf,
  orderSpec,
} from '../../../../core/features/acme/records/records.ts';
import { leaseOf } from '../../../../core/lease/leases.ts';
import { CLOCK_GRACE_MS } from '../../../../core/lib/time.ts';
import type { EffectOf, Input } from '../../../../core/modules.ts';
import { ANYTHING, difference } from '../../../check/difference.ts';
import { type Changes, type Scene, wrongChanges } from '../../outcome.ts';
import { configuredId } from '../configured-id.ts';
import { failuresOf, url } from './documents.ts';
import { accountStatusOf } from './model.ts';
import { renewalPeriod } from './periods.ts';
import { expectedRetry } from './retries.ts';
import { authorizes, hasLostGrant, isClosedNow } from './rules.ts';
import { authorizationStatus, challengeStatus } from './status.ts';

type InputOf<K extends Input['kind']> = Extract<Input, { kind: K }>;

/** RFC 8555 §8. `wrongValidation` checks the attempts after the first. */
export function wrongAttempt({ authorization: id, request }: EffectOf<'validate'>, scene: Scene) {
  if (request.afterMs > 0) return undefined;
  const { after, policy, step, node } = scene;
  const record = after('authorization', id)!;
  const { type } = request;
  // It may repeat an attempt whose partner's proof has stopped counting.
  if (authorizationSpec(record).partner && request.sinceMonoMs < step.now.monoMs)
    return difference('proof', request.partnerKeyAuthorization, undefined);
  const state = type === 'email-reply-00' ? record.fields['mail'] : challengeStatus(record, type);
  if (record.fields['status'] !== 'pending' || state !== 'processing')
    return `${type} is not in progress`;
  const { identifier, wildcard, subdomains, token, mailSecret, account } =
    authorizationSpec(record);
  const holder = after('account', account)!;
  const { thumbprint } = accountKey(holder);
  const holderId = leaseOf(record)?.node;
  const isSingleNode = node.node!.context.gossip === undefined;
  const mailToken = mailSecret && id + mailSecret;
  const above = AUTHORIZATION.read(record, 'above');
  const issuing = policy.cas.filter((ca, at) => at === 0 || ca.issuesWithoutProfile);
  const wanted = {
    domain: above ?? identifier.value,
    issuers: policy.cas[0].caaIdentities,
    thumbprints: [thumbprint, ...(ACCOUNT.read(holder, 'keys') ?? [])],
    isWide: wildcard || subdomains === true || above !== undefined,
  };
  return difference('request', request, {
    type,
    identifier,
    wildcard,
    token,
    mailToken,
    keyAuthorization: `${mailToken ?? ''}${token}.${thumbprint}`,
    partnerKeyAuthorization: partnerProof(record, request, scene),
    accountUrl: url('account', account),
    formerAccountUrls: /^dns-[a-z]/.test(type)
      ? policy.formerBaseUrls.map((base) => `${base}/acme/account/${account}`)
      : undefined,
    caaIdentities: [...new Set(issuing.flatMap(({ caaIdentities }) => caaIdentities))],
    record: type === 'dns-persist-01' ? wanted : undefined,
    sinceMonoMs: step.now.monoMs,
    afterMs: 0,
    isAssist: holderId === undefined || holderId === node.id || isSingleNode ? undefined : true,
  });
}

/** The second proof that an attempt may accept: that of its order's domain or wildcard. */
function partnerProof(
  record: StoredRecord,
  { type, keyAuthorization }: ValidationRequest,
  { after, nowMs }: Scene,
): string | undefined {
  const partner = after('authorization', authorizationSpec(record).partner ?? '');
  if (partner === undefined || !/^dns-(account-)?01$/.test(type)) return undefined;
  const validated = (member: string) => registerMember(partner, 'validated', member);
  const isRecent = Math.abs(nowMs - Number(validated('atMs'))) <= ACME_LIMITS.dnsCacheMs;
  const counts =
    isRecent && validated('type') === type && authorizationStatus(partner, nowMs) === 'valid';
  return counts ? keyAuthorization.replace(/^[^.]+/, authorizationSpec(partner).token) : undefined;
}

/** Judges the commit that applies the result of a validation attempt (§8.2). */
export function wrongValidation(input: InputOf<'validated'>, scene: Scene): string | undefined {
  const { authorization: id, attempt } = input;
  const { before, policy, nowMs, effects } = scene;
  const { type } = attempt;
  const record = before('authorization', id)!;
  const result = attempt.record ? rechecked(input.result, record, scene) : input.result;
  const judge = (fields: object, message: string, retry?: object): string | undefined => {
    const attempts = effects.flatMap((each) => (each.kind === 'validate' ? [each.request] : []));
    const messages = effects.flatMap((each) => (each.kind === 'log' ? [each.message] : []));
    return (
      wrongChanges(scene, { writes: { [`authorization/${id}`]: fields } }) ??
      difference('attempts', attempts, retry ? [retry] : []) ??
      difference('log', messages[0], message)
    );
  };
  if (record.fields['status'] !== 'pending') return 'the authorization was decided before';
  if (result.ok && type === 'email-reply-00')
    return judge({ mail: 'sent' }, 'challenge email sent');
  const partnerKeyAuthorization = partnerProof(record, attempt, scene);
  if (result.ok && attempt.partnerKeyAuthorization && !partnerKeyAuthorization)
    return "the proof of the authorization's partner no longer counts";
  if (result.ok) {
    const [{ id: ca, caaIdentities }] = policy.cas;
    const { untilMs = Infinity } = result;
    const validated = {
      type,
      atMs: nowMs,
      ca: String(caaIdentities) === String(attempt.caaIdentities) ? ca : undefined,
      untilMs: untilMs < authorizationSpec(record).expiresMs ? untilMs : undefined,
    };
    return judge({ [type]: 'valid', status: 'valid', validated }, 'validation succeeded');
  }
  if (attempt.isAssist) return 'it stores the failure of an assist';
  const failures = failuresOf(record) + 1;
  const retry = result.mayPass && expectedRetry(attempt, result.txt, failures, scene);
  const error = { type: new RegExp(`:${result.problem}$`), detail: ANYTHING, status: ANYTHING };
  if (retry)
    return judge({ error }, 'validation failed; retrying', { ...retry, partnerKeyAuthorization });
  // The status of a newer challenge type cannot say that it has failed.
  const failure = /^(?:http|dns|tls-alpn)-01$/.test(type)
    ? { [type]: 'invalid' }
    : { failed: [...(AUTHORIZATION.read(record, 'failed') ?? []), type].sort() };
  const detail = failures > 1 ? new RegExp(`\\(${failures} attempts\\)$`) : /(?<!attempts\))$/;
  return judge({ ...failure, status: 'invalid', error: { ...error, detail } }, 'validation failed');
}

/** dns-persist-01 §4.1: the account must still be valid, and the DNS record too. */
function rechecked(result: ValidationResult, record: StoredRecord, scene: Scene): ValidationResult {
  if (!result.ok) return result;
  if (!hasValidAccount(authorizationSpec(record).account, scene))
    return { ok: false, problem: 'unauthorized', detail: '' };
  if (scene.nowMs < (result.untilMs ?? Infinity)) return result;
  return { ok: false, problem: 'persistExpired', detail: '', mayPass: true };
}

/** The request for an order's certificate, and its CAA checks (RFC 8659 §4). */
export function wrongSigning({ request, caa }: EffectOf<'issue'>, scene: Scene) {
  const { after, policy, nowMs } = scene;
  const order = after('order', request.order);
  if (order === undefined) return request.isManual ? undefined : 'the order does not exist';
  const denial = denialOf(order, scene);
  if (denial !== undefined) return denial;
  const spec = orderSpec(order);
  const { identifiers, authorizations, terms } = spec;
  const ca = caOf(spec);
  const { notBeforeMs, notAfterMs } = spec.autoRenewal ? renewalPeriod(order, 0) : spec;
  const methods = (registerMember(order, 'csr', 'methods') ?? []) as readonly (string | null)[];
  const questions = identifiers.flatMap((name, at) => {
    const proof = after('authorization', authorizations[at]!);
    const validated = (member: string) => proof && registerMember(proof, 'validated', member);
    const isOwn = proof && !authorizationSpec(proof).subdomains && authorizes(proof, name);
    const isFresh = Math.abs(nowMs - Number(validated('atMs'))) < ACME_LIMITS.caaFreshMs;
    if (name.type !== 'dns' && name.type !== 'email') return [];
    if (isOwn && isFresh && validated('ca') === ca) return [];
    return {
      identifier: { ...name, value: name.value.replace('*.', '') },
      wildcard: name.value.startsWith('*.'),
      type: validated('type') ?? methods[at] ?? undefined,
      accountUrl: url('account', spec.account),
      caaIdentities: policy.cas.find(({ id }) => id === ca)!.caaIdentities,
    };
  });
  const { csr } = ORDER.read(order, 'csr')!;
  const period = { notBeforeMs, notAfterMs };
  const expected = { ca, order: order.id, identifiers, csr, ...period, terms, proof: ANYTHING };
  // CAA was checked before the entry of a Merkle Tree certificate was logged.
  return (
    difference('request', request, expected) ??
    difference('caa', caa, request.proof ? [] : questions)
  );
}

/** Judges the commit that ends an order with the signer's result. */
export function wrongConclusion({ order: id, result, csr }: InputOf<'issued'>, scene: Scene) {
  const order = scene.before('order', id)!;
  if (ORDER.read(order, 'csr')?.csr !== csr) return 'the result is for another CSR';
  const denial = result.ok ? denialOf(order, scene) : undefined;
  if ('certificate' in result && denial === undefined)
    return wrongChanges(scene, issuance(order, result.certificate, scene));
  const { problem = '\\w+', detail = ANYTHING } = result.ok ? {} : result;
  const stored = ORDER.read(scene.after('order', id)!, 'error');
  const event = stored?.type.endsWith('serverInternal') ? 'issuance-failed' : 'issuance-denied';
  const error = { type: new RegExp(`:${problem}$`), detail, status: ANYTHING };
  return wrongChanges(scene, {
    writes: { [`order/${id}`]: { status: 'invalid', error } },
    events: [{ event, order: id, detail, ...senderOf(order) }],
  });
}

function issuance(
  order: StoredRecord,
  { serial, ...certificate }: { readonly serial: string },
  { before }: Scene,
): Changes {
  const { id } = order;
  const spec = orderSpec(order);
  const { account, identifiers, profile, replaced } = spec;
  const renewalOf = spec.autoRenewal ? id : spec.renewalOf;
  const sender = senderOf(order);
  const about = { ca: caOf(spec), order: id, account, identifiers, profile, renewalOf, sender };
  // Another node may have issued it too, and the earlier replacement wins.
  const isNew = before('certificate', serial)?.fields['made'] === undefined;
  const old = before('certificate', replaced ?? '');
  const isFirst = old !== undefined && !('replaced' in old.fields);
  const names = identifiers.map(({ value }) => value).join();
  return {
    writes: {
      [`order/${id}`]: { status: 'valid', certificate: { serial } },
      [`certificate/${serial}`]: isNew
        ? { made: { ...about, renews: [], ...certificate }, status: 'valid' }
        : { made: ANYTHING },
      ...(replaced && {
        [`certificate/${replaced}`]: { replaced: isFirst ? { order: id } : ANYTHING },
      }),
    },
    events: [{ event: 'certificate-issued', serial, order: id, account, names, ...sender }],
  };
}

/** RFC 8739 §3.3: the hidden order for a later certificate. Its ID is `ORDER.INDEX.ATTEMPT`. */
export function wrongRenewalOrder(renewal: StoredRecord, { before, policy, nowMs }: Scene) {
  const [id = '', index] = renewal.id.split('.');
  const order = before('order', id)!;
  if ('canceled' in order.fields) return 'its STAR order was canceled';
  const spec = orderSpec(order);
  const { account, identifiers, authorizations, profile, terms, grantedBy } = spec;
  const ca = policy.cas.find((each) => each.id.startsWith(configuredId(caOf(spec))))!;
  const period = renewalPeriod(order, Number(index));
  const notAfterMs = Math.min(period.notAfterMs, ca.validUntilMs);
  const next = renewalPeriod(order, Number(index) + 1);
  if (index !== '0' && period.notBeforeMs > nowMs) return 'it is not due yet';
  if (next.notBeforeMs <= nowMs && next.notAfterMs > period.notAfterMs)
    return 'the next one is due';
  return difference('made', orderSpec(renewal), {
    account,
    identifiers,
    authorizations,
    notBeforeMs: period.notBeforeMs,
    notAfterMs,
    createdMs: nowMs,
    expiresMs: notAfterMs,
    ca: terms ? `${ca.id}:${profile ?? 'default'}` : ca.id,
    profile,
    terms: terms && { ...terms, ca: ca.id },
    grantedBy,
    sender: senderOf(order),
    renewalOf: id,
    replaced: index === '1' ? ORDER.read(order, 'certificate') && /./ : ANYTHING,
  });
}

/** RFC 5280 §5.1.2. founding.ts checks when a CRL must be short-lived. */
export function wrongCrlOrder(order: EffectOf<'build-crl'>, { after, policy, nowMs }: Scene) {
  const { crlNextUpdateMs, validUntilMs } = policy.cas.find(({ id }) => id === order.ca)!;
  const { number, shown = ANYTHING } = after('crl', order.ca)?.fields ?? {};
  if (order.number < Math.floor(nowMs / 1000)) return 'its number is behind the clock';
  const lifetimeMs = order.nextUpdateMs - nowMs === 600_000 ? 600_000 : crlNextUpdateMs;
  return difference('order', order, {
    ...order,
    number,
    shownMs: shown === ANYTHING ? shown : Math.min(Number(shown), order.shownMs),
    thisUpdateMs: nowMs - CLOCK_GRACE_MS,
    nextUpdateMs: Math.min(nowMs + lifetimeMs, validUntilMs > nowMs ? validUntilMs : Infinity),
  });
}

/** Why an order that has a CSR must not be signed now; undefined if it may be. */
function denialOf(order: StoredRecord, scene: Scene): string | undefined {
  const { before: get, policy, nowMs } = scene;
  const spec = orderSpec(order);
  const ca = policy.cas.find(({ id }) => id === caOf(spec));
  if (ca === undefined || ca.isRevoked || ca.validUntilMs <= nowMs) return 'its CA cannot sign';
  if (!hasValidAccount(spec.account, scene)) return 'its account is not valid';
  if (hasLostGrant({ get }, order)) return 'its grant has ended';
  if (get('order', spec.renewalOf ?? '')?.fields['canceled']) return 'its STAR order was canceled';
  if (isClosedNow({ get, policy }, order)) return 'the name policy denies it';
  if (spec.profile !== undefined && !policy.profiles?.has(spec.profile))
    return 'its profile was deleted';
  const report = get('compromised-key', ORDER.read(order, 'csr')?.spkiHash ?? '');
  return report === undefined ? undefined : 'its key was reported as compromised';
}

function hasValidAccount(id: string, { before: get }: Scene): boolean {
  const account = get('account', id);
  return account !== undefined && accountStatusOf({ get }, account) === 'valid';
}

function senderOf(order: StoredRecord): object | undefined {
  return registerMember(order, 'made', 'sender') as object | undefined;
}
