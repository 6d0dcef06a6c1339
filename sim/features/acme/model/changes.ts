// The reference model for what a successful ACME request stores and audits. Orders and new
// authorizations are in placement.ts, and what follows a finalization is in work.ts.

import { registerMember } from '../../../../core/crdt/fields.ts';
import type { OfferedType } from '../../../../core/features/acme/contract/validation.ts';
import { ACCOUNT, EAB } from '../../../../core/features/acme/records/kinds.ts';
import {
  accountKey,
  authorizationSpec,
  certificateSpec,
} from '../../../../core/features/acme/records/records.ts';
import { fromBase64Url } from '../../../../core/lib/bytes.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import { ANYTHING } from '../../../check/difference.ts';
import { readField } from '../../../check/read-field.ts';
import type { Changes } from '../../outcome.ts';
import { readSerial } from '../serial-number.ts';
import { newAuthorization, newOrder } from './placement.ts';
import { revocation } from './revocation.ts';
import { authorizationStatus, challengeStatus } from './status.ts';
import type { Exchange } from './types.ts';

const { keyCompromise, cessationOfOperation } = REVOCATION_REASONS;

/** By route. All other requests change nothing by the time they are answered. */
export const CHANGES: { readonly [route: string]: (exchange: Exchange) => Changes | undefined } = {
  'new-account': (exchange) => (exchange.response.status === 201 ? newAccount(exchange) : {}),
  account: updateAccount,
  'key-change': keyChange,
  'new-order': newOrder,
  'new-authz': newAuthorization,
  challenge,

  order: ({ id, account, payload, nowMs }) =>
    payload && {
      writes: { [`order/${id}`]: { canceled: { atMs: nowMs } } },
      events: [{ event: 'auto-renewal-canceled', order: id, account }],
    },

  authz: ({ id, payload, before }) => {
    const isOver = before('authorization', id)?.fields['status'] === 'deactivated';
    if (payload === undefined || isOver) return undefined;
    return { writes: { [`authorization/${id}`]: { status: 'deactivated' } } };
  },

  'revoke-cert': (exchange) => {
    const { payload, account, before } = exchange;
    const serial = readSerial(fromBase64Url(String(payload!['certificate']))!)!;
    const certificate = before('certificate', serial)!;
    const given = Number(payload!['reason'] ?? 0);
    // Control of the names is no evidence of key compromise, so that becomes cessationOfOperation.
    const hasKey = account === undefined || account === certificateSpec(certificate).account;
    const actor = { by: account === undefined ? 'its key' : `account ${account}`, via: 'acme' };
    const reason = given === keyCompromise && !hasKey ? cessationOfOperation : given;
    return revocation(certificate, reason, actor, exchange);
  },
};

/** RFC 8555 §7.3, §7.3.4. */
function newAccount(exchange: Exchange): Changes {
  const { id, payload = {}, inner, web, before, policy, nowMs } = exchange;
  const { thumbprint, spkiHash } = exchange;
  const kid = inner?.binding?.kid;
  const key = before('eab', kid ?? '');
  const isCreatedShared = key !== undefined && registerMember(key, 'made', 'isShared') === true;
  const isShared = isCreatedShared || policy.sharedEabKeys?.has(kid ?? '');
  const grants = key && registerMember(key, 'made', 'grants');
  const profile = key && registerMember(key, 'made', 'profile');
  const jws = payload['externalAccountBinding'];
  const used = {
    made: readField(EAB, key, 'made') ?? { createdMs: nowMs },
    status: 'active',
    ...(!isShared && { used: { account: id } }),
  };
  return {
    writes: {
      [`account/${id}`]: {
        made: { createdMs: nowMs, client: web.client, sender: web.sender },
        status: 'valid',
        key: { thumbprint, spkiHash, jwk: ANYTHING },
        contact: payload['contact'] ?? [],
        terms: true,
        eab: kid && { kid, jws, grants, profile, isShared: isShared || undefined },
      },
      ...(kid && { [`eab/${kid}`]: used }),
    },
    events: [{ event: 'account-created', account: id, kid }],
    needsSync: true,
  };
}

/** §7.3.2, §7.3.6. */
function updateAccount({ id, payload = {} }: Exchange): Changes {
  const key = `account/${id}`;
  if (payload['status'] === 'deactivated') {
    const event = { event: 'account-deactivated', account: id, by: 'itself', via: 'acme' };
    return { writes: { [key]: { status: 'deactivated' } }, events: [event] };
  }
  const { contact, termsOfServiceAgreed: terms } = payload;
  return {
    writes: { [key]: { ...(contact && { contact }), ...(terms === true && { terms }) } },
    events: contact ? [{ event: 'account-contact-changed', account: id }] : [],
  };
}

/** §7.3.5. dns-persist-01 §4.2: records for the earlier key stay valid. */
function keyChange({ id, inner, before, policy }: Exchange): Changes {
  const { thumbprint, spkiHash } = inner!.key!;
  const old = before('account', id)!;
  const keys = new Set([...(ACCOUNT.read(old, 'keys') ?? []), accountKey(old).thumbprint]);
  const remembers = policy.challengeTypes.includes('dns-persist-01');
  // The account is found by its first key without a record.
  const isReturn = 'keys' in old.fields || ACCOUNT.stored(old, 'key')!.version > 1;
  return {
    writes: {
      [`account/${id}`]: {
        key: { thumbprint, spkiHash, jwk: ANYTHING },
        ...(remembers && { keys: [...keys].sort() }),
      },
      [`key/${thumbprint}`]: { account: isReturn ? ANYTHING : id },
    },
    events: [{ event: 'account-key-changed', account: id }],
    needsSync: true,
  };
}

/** §7.5.1: only the first response starts a validation. An attestation decides at once. */
function challenge({ id, ids, payload, before, after, nowMs }: Exchange): Changes | undefined {
  const record = before('authorization', id);
  const type = ids[1] as OfferedType;
  if (record === undefined || payload === undefined || type === 'email-reply-00') return undefined;
  const isOpen = authorizationStatus(record, nowMs) === 'pending';
  if (!isOpen || challengeStatus(record, type) !== 'pending') return undefined;
  const key = `authorization/${id}`;
  if (type !== 'device-attest-01') {
    const above = payload['ancestorDomain'];
    return { writes: { [key]: { [type]: 'processing', ...(above && { above }) } } };
  }
  // control.ts checks that an accepted attestation is for this device and challenge.
  const details = { authorization: id, type, name: authorizationSpec(record).identifier.value };
  if (after('authorization', id)!.fields['status'] === 'invalid') {
    const error = { type: /badAttestationStatement$/, detail: ANYTHING, status: 400 };
    return {
      writes: { [key]: { status: 'invalid', failed: [type], error } },
      events: [{ event: 'attestation-rejected', ...details, detail: ANYTHING }],
    };
  }
  const validated = { type, atMs: nowMs, format: 'step', spkiHash: ANYTHING };
  return {
    writes: { [key]: { [type]: 'valid', status: 'valid', validated } },
    events: [{ event: 'attestation-accepted', ...details, format: 'step' }],
  };
}
