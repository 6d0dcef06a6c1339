// Finds the account that will hold a device's certificate, and checks that it may have the names.
// Such an account has no key. Its ID is derived, so all nodes create the same one.
// Invariant: a renewal extends a grant, and never creates one. Nothing is written here.

import { first, last } from '../../crdt/lattice.ts';
import type { Draft } from '../../crdt/record.ts';
import { featureGate } from '../../gossip/versions/gates.ts';
import { toId } from '../../lib/id.ts';
import { type Identifier, identifierKey } from '../../lib/names/identifier.ts';
import { senderMember } from '../../lib/sender.ts';
import { afterHeld } from '../../runtime/held-entries.ts';
import { type Binding, bindingFor } from '../acme/accounts/external-account.ts';
import { grantingKey, isGrantInForce, operatorRuleViolation } from '../acme/accounts/grant.ts';
import type { Transaction } from '../acme/app.ts';
import { compromiseRefusal } from '../acme/certificates/compromise.ts';
import { HeldProblem, isKeyHeld } from '../acme/held.ts';
import type { Grantee } from '../acme/issuance/issue.ts';
import { enrollmentOf, NO_KEY } from '../acme/records/enrolled.ts';
import { ACCOUNT } from '../acme/records/kinds.ts';
import { accountStatus, certificateSpec, eabRecordOf } from '../acme/records/records.ts';
import { serialKeys, showsRevocation } from '../acme/records/revoked-serial.ts';
import { type Problem, problem } from '../acme/web/problem.ts';
import { ENROLL_AGAIN, missingRecord, type Proof } from './authenticate.ts';
import type { EnrollCommand } from './contract.ts';

export interface Holder extends Grantee {
  /** Set if the account is a draft, which is stored with its first certificate. */
  readonly newBinding?: Binding;
  readonly renewed?: Draft;
}

const LOST = "this CA has lost the device's account or EAB key; enroll with a new one";

/** The names are sorted. Throws a Problem. */
export function holderFor(tx: Transaction, proof: Proof, command: EnrollCommand): Holder {
  const holder =
    'kid' in proof
      ? passwordHolder(tx, proof.kid, command)
      : renewingHolder(tx, proof.certificate, command.identifiers);
  const { account, grantedBy } = holder;
  requireValid(tx, account);
  const key = eabRecordOf(tx, account);
  if (key === undefined) throw missingRecord(tx, LOST);
  if (!isGrantInForce(grantedBy, account, key)) {
    throw denied("this device's EAB key was revoked; enroll with a new one");
  }
  // No grant works meanwhile, and a device would take a denial as final.
  if (!featureGate(tx.node, 'eab-policy').enabled) {
    const detail = 'not all cluster nodes are known to support grants yet; try again later';
    throw problem('serverInternal', detail, { status: 503 });
  }
  const other = command.identifiers.find((name) => grantingKey(tx, account, name) === undefined);
  if (other === undefined) return holder;
  const violation = operatorRuleViolation(tx.policy, other);
  throw violation === undefined
    ? denied(
        `the EAB key ${grantedBy} does not grant "${other.value}"; remove it from the CSR's CN and SANs`,
      )
    : denied(`the name policy does not allow operators to grant "${other.value}": ${violation}`);
}

function passwordHolder(tx: Transaction, kid: string, command: EnrollCommand): Holder {
  const { key, identifiers, client } = command;
  const idOf = (...device: readonly string[]): string => {
    const text = `keyless/${JSON.stringify(['est', kid, ...device])}`;
    return toId(tx.primitives.sha256(text).subarray(0, 20));
  };
  // A device that has lost the response can repeat its request. In a fleet, its names identify it.
  const soleUser = idOf(key.spkiHash);
  const binding = bindingFor(tx, kid, soleUser);
  if (binding.grants === undefined) {
    throw denied('this EAB key has no grants; create one with: akamu eab create --grant NAMES');
  }
  const id = binding.isShared ? idOf(...identifiers.map(identifierKey)) : soleUser;
  const stored = tx.get(ACCOUNT.name, id);
  if (stored !== undefined) return { account: stored, grantedBy: kid };
  // An entry for an account that is missing here has deactivated it.
  if (afterHeld(tx, [{ kind: ACCOUNT.name, id }])) throw new HeldProblem('this account');
  const at = tx.timestamp();
  const origin = { ...(client !== undefined && { client }), ...senderMember(tx.memory.sender) };
  const fields = {
    made: first(at, { createdMs: tx.now.wallMs, enrollment: 'est-password', ...origin }),
    status: 'valid',
    key: last(undefined, at, NO_KEY),
    contact: last(undefined, at, []),
    eab: first(at, { ...binding }),
  };
  return { account: { kind: ACCOUNT.name, id, fields }, grantedBy: kid, newBinding: binding };
}

function renewingHolder(tx: Transaction, renewed: Draft, names: readonly Identifier[]): Holder {
  const spec = certificateSpec(renewed);
  if (enrollmentOf(renewed) === undefined) {
    throw denied(`the client certificate was not issued over EST; ${ENROLL_AGAIN}`);
  }
  const account = tx.get(ACCOUNT.name, spec.account);
  // After a restore, a deactivated account may have only what the journal keeps.
  if (account !== undefined) requireValid(tx, account);
  const grantedBy = account && ACCOUNT.read(account, 'eab')?.kid;
  if (account === undefined || grantedBy === undefined) throw missingRecord(tx, LOST);
  requireUsable(tx, renewed);
  const isSame = names.map(identifierKey).join() === spec.identifiers.map(identifierKey).join();
  if (isSame) return { account, grantedBy, renewed };
  const listed = spec.identifiers.map(({ value }) => value).join(', ');
  throw denied(`a renewal must have the same names as the client certificate: ${listed}`);
}

function requireValid(tx: Transaction, account: Draft): void {
  const status = accountStatus(tx, account);
  if (status === 'valid') return;
  const cause = status === 'revoked' ? ', because another account used its EAB key first' : '';
  throw denied(
    `this device's account ${account.id} is ${status}${cause}; enroll with a new EAB key`,
  );
}

function requireUsable(tx: Transaction, certificate: Draft): void {
  const { notAfterMs, spkiHash } = certificateSpec(certificate);
  const keys = serialKeys(certificate.id);
  tx.need(keys);
  const isRevokedIn = (records: Pick<Transaction, 'get'> | undefined): boolean =>
    keys.some(({ kind, id }) => showsRevocation(records?.get(kind, id)));
  const unusable = (why: string) => denied(`the client certificate ${why}; ${ENROLL_AGAIN}`);
  if (isRevokedIn(tx)) throw unusable('was revoked');
  if (notAfterMs <= tx.now.wallMs) throw unusable('has expired');
  if (compromiseRefusal(tx, spkiHash)) throw unusable('has a key that is compromised');
  if (isRevokedIn(afterHeld(tx, keys)) || isKeyHeld(tx, spkiHash)) {
    throw new HeldProblem('the client certificate');
  }
}

function denied(detail: string): Problem {
  return problem('unauthorized', detail);
}
