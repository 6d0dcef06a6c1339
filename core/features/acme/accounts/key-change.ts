// Account key rollover (RFC 8555 §7.3.5). Invariant: the new key has signed the request and belongs
// to no account, and the old key can never create another account.

import { first, last } from '../../../crdt/lattice.ts';
import { keysWith } from '../authorizations/persistent-record.ts';
import { compromiseRefusal } from '../certificates/compromise.ts';
import { audit } from '../events.ts';
import { HeldProblem, isKeyHeld } from '../held.ts';
import { enforceKeyChangeLimit, enforceUpdateLimit } from '../orders/rules.ts';
import { ACCOUNT, KEY } from '../records/kinds.ts';
import { accountKey } from '../records/records.ts';
import type { AccountCall } from '../request.ts';
import { answer, type Outcome } from '../web/answer.ts';
import { parseInnerKeyChange, parsePayload, verifyJws } from '../web/jws.ts';
import { stringMember } from '../web/payload-members.ts';
import { malformed, problem, STALE } from '../web/problem.ts';
import { accountUrl, parseAccountId } from './account-url.ts';
import { accountOfKey } from './key-holder.ts';

/** POST key-change. */
export function changeKey(call: AccountCall): Outcome {
  const { tx, policy, signed } = call;
  const account = signed.account;
  const inner = parseInnerKeyChange(signed.jws);
  const reading = tx.primitives.readKey(inner.jwk);
  if (!reading.ok) throw problem('badPublicKey', reading.reason);
  const key = reading.value;
  verifyJws(inner, key.jwk, tx.primitives);
  const refusal = compromiseRefusal(tx, key.spkiHash);
  if (refusal !== undefined) throw problem('badPublicKey', refusal);
  if (isKeyHeld(tx, key.spkiHash)) throw new HeldProblem('the new key');
  const payload = parsePayload(inner);
  if (parseAccountId(stringMember(payload, 'account') ?? '') !== account.id) {
    throw malformed('"account" in the inner payload must match the account URL in "kid"');
  }
  const old = tx.primitives.readKey(payload['oldKey']);
  if (!old.ok || old.value.thumbprint !== accountKey(account).thumbprint) {
    throw malformed('"oldKey" is not the account\'s current key', STALE);
  }
  const holder = accountOfKey(tx, key.thumbprint);
  if (holder.account !== undefined) {
    tx.acknowledge(holder.account);
    const holderText = holder.account.id === account.id ? 'this account' : 'another account';
    throw malformed(`${holderText} already uses this key`, {
      status: 409,
      headers: { Location: accountUrl(policy, holder.account.id) },
    });
  }
  if (holder.former !== undefined && holder.former.id !== account.id) {
    throw malformed('this key was replaced by an earlier key change; use a new key', {
      status: 409,
    });
  }
  enforceKeyChangeLimit(call, account);
  enforceUpdateLimit(call);
  const at = tx.timestamp();
  // A key that the account had before is already bound to it, and that binding is immutable. Write
  // the binding first, so that any node that sees the new key can also look up the account by it.
  if (holder.former === undefined) {
    tx.put(KEY, key.thumbprint, { account: first(at, account.id) });
  }
  tx.put(ACCOUNT, account.id, {
    key: last(ACCOUNT.stored(account, 'key'), at, { ...key, jwk: { ...key.jwk } }),
    ...(policy.challengeTypes.includes('dns-persist-01') && {
      keys: keysWith(tx, account, old.value.thumbprint),
    }),
  });
  tx.acknowledge(account);
  audit(tx, { kind: 'account-key-changed', account: account.id });
  return answer(200, { location: accountUrl(policy, account.id) });
}
