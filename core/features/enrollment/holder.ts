// Finds the account that will hold an enrolled certificate, and checks that it may have the names.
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
import { supportsNames } from '../acme/issuance/direct.ts';
import type { Grantee } from '../acme/issuance/issue.ts';
import { type Enrollment, enrollmentOf, NO_KEY, type Workload } from '../acme/records/enrolled.ts';
import { ACCOUNT } from '../acme/records/kinds.ts';
import { accountStatus, certificateSpec, eabRecordOf } from '../acme/records/records.ts';
import { serialKeys, showsRevocation } from '../acme/records/revoked-serial.ts';
import { type Problem, problem } from '../acme/web/problem.ts';
import { ENROLL_AGAIN, missingRecord, type Proof } from './authenticate.ts';
import type { EnrollCommand } from './contract.ts';

export interface Holder extends Grantee {
  /** The account is a draft, which is stored with its first certificate. */
  readonly isNew?: true;
  /** The use of an EAB key by a new account. */
  readonly newBinding?: Binding;
  readonly renewed?: Draft;
}

type DeviceHolder = Holder & { readonly grantedBy: string };

const LOST = "this CA has lost the device's account or EAB key; enroll with a new one";

/** The names are sorted. Throws a Problem. */
export function holderFor(tx: Transaction, proof: Proof, command: EnrollCommand): Holder {
  if ('workload' in proof) return workloadHolder(tx, proof.workload, command);
  if ('certificate' in proof && enrollmentOf(proof.certificate) === 'est-token') {
    throw denied('a certificate from a token cannot renew itself; send a token to simpleenroll');
  }
  if (command.identifiers.every(({ type }) => type === 'email')) {
    throw problem('badCSR', 'the CSR has no hostname or IP address; put one in its CN or in a SAN');
  }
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
  if (!featureGate(tx.node, 'eab-policy').enabled) throw unsupported('grants');
  const other = command.identifiers.find((name) => grantingKey(tx, account, name) === undefined);
  if (other === undefined) return holder;
  const violation = operatorRuleViolation(tx.policy, other);
  throw violation === undefined
    ? denied(
        `the EAB key ${grantedBy} does not grant "${other.value}"; remove it from the CSR's CN and SANs`,
      )
    : denied(`the name policy does not allow operators to grant "${other.value}": ${violation}`);
}

function workloadHolder(tx: Transaction, workload: Workload, command: EnrollCommand): Holder {
  const { profile, issuer, subject } = workload;
  const id = accountId(tx, ['token', profile, issuer, subject]);
  const account = tx.get(ACCOUNT.name, id);
  if (account !== undefined && accountStatus(tx, account) !== 'valid') {
    throw denied(`the account ${id} of the token's subject is deactivated`);
  }
  if (!supportsNames(tx, command.identifiers)) throw unsupported('URIs');
  if (account !== undefined) return { account };
  return {
    account: newAccount(tx, id, command, { enrollment: 'est-token', workload }),
    isNew: true,
  };
}

function passwordHolder(tx: Transaction, kid: string, command: EnrollCommand): DeviceHolder {
  const { key, identifiers } = command;
  const idOf = (...device: readonly string[]): string => accountId(tx, ['est', kid, ...device]);
  // A device that has lost the response can repeat its request. In a fleet, its names identify it.
  const soleUser = idOf(key.spkiHash);
  const binding = bindingFor(tx, kid, soleUser);
  if (binding.grants === undefined) {
    throw denied('this EAB key has no grants; create one with: akamu eab create --grant NAMES');
  }
  const id = binding.isShared ? idOf(...identifiers.map(identifierKey)) : soleUser;
  const stored = tx.get(ACCOUNT.name, id);
  if (stored !== undefined) return { account: stored, grantedBy: kid };
  const account = newAccount(tx, id, command, { enrollment: 'est-password' }, binding);
  return { account, isNew: true, grantedBy: kid, newBinding: binding };
}

function accountId({ primitives }: Transaction, parts: readonly string[]): string {
  return toId(primitives.sha256(`keyless/${JSON.stringify(parts)}`).subarray(0, 20));
}

function newAccount(
  tx: Transaction,
  id: string,
  { client }: EnrollCommand,
  about: { readonly enrollment: Enrollment; readonly workload?: Workload },
  binding?: Binding,
): Draft {
  // An entry for an account that is missing here has deactivated it.
  if (afterHeld(tx, [{ kind: ACCOUNT.name, id }])) throw new HeldProblem('this account');
  const at = tx.timestamp();
  const origin = { ...(client !== undefined && { client }), ...senderMember(tx.memory.sender) };
  const fields = {
    made: first(at, { createdMs: tx.now.wallMs, ...about, ...origin }),
    status: 'valid',
    key: last(undefined, at, NO_KEY),
    contact: last(undefined, at, []),
    ...(binding && { eab: first(at, { ...binding }) }),
  };
  return { kind: ACCOUNT.name, id, fields };
}

function renewingHolder(
  tx: Transaction,
  renewed: Draft,
  names: readonly Identifier[],
): DeviceHolder {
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
  if (areSameNames(names, spec.identifiers)) return { account, grantedBy, renewed };
  const listed = spec.identifiers.map(({ value }) => value).join(', ');
  throw denied(`a renewal must have the same names as the client certificate: ${listed}`);
}

/** Both lists are sorted. */
export function areSameNames(some: readonly Identifier[], others: readonly Identifier[]): boolean {
  return some.map(identifierKey).join() === others.map(identifierKey).join();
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

function unsupported(feature: string): Problem {
  const detail = `not all cluster nodes are known to support ${feature} yet; try again later`;
  return problem('serverInternal', detail, { status: 503 });
}

function denied(detail: string): Problem {
  return problem('unauthorized', detail);
}
