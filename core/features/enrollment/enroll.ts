// Enrolls a device, or renews its certificate: direct issuance in the name of the device's account.
// Invariant: nothing is stored until the certificate is signed. Then every check runs again, and the
// account, the use of its EAB key, the certificate and the audit lines commit together.

import { sortIdentifiers } from '../../lib/names/identifier.ts';
import { done, type Refusal, refusal } from '../../runtime/result.ts';
import { throttleOf } from '../../runtime/throttle.ts';
import { useKey } from '../acme/accounts/external-account.ts';
import type { Transaction } from '../acme/app.ts';
import { storeWithoutOrder } from '../acme/certificates/certificate.ts';
import { isDueRenewal } from '../acme/certificates/renewal.ts';
import { audit } from '../acme/events.ts';
import {
  askSigner,
  planDirect,
  requireApproved,
  type Signed,
  signerResult,
} from '../acme/issuance/direct.ts';
import { directDenial } from '../acme/issuance/issue.ts';
import { enforceAccountLimit, enforceLimitsUnlessDue } from '../acme/orders/rules.ts';
import { orderRateKeys } from '../acme/records/rates.ts';
import { certificateSpec } from '../acme/records/records.ts';
import { Problem, type ProblemType, problem } from '../acme/web/problem.ts';
import { authenticate } from './authenticate.ts';
import type { EnrollCommand, RefusalDetails } from './contract.ts';
import { type Holder, holderFor } from './holder.ts';
import { issuerFor } from './label.ts';

/** By the type of a problem, or else by its HTTP status. Any other is a denial. */
const CODES = new Map<ProblemType | number, Refusal['code']>([
  ['badCSR', 'invalid_request'],
  ['dns', 'unavailable'],
  ['serverInternal', 'unavailable'],
  [401, 'invalid_credentials'],
  [429, 'locked_out'],
]);

/** Runs twice: to ask the signer, and to store its answer. */
export function enroll(tx: Transaction, sent: EnrollCommand) {
  let isAuthenticated = false;
  try {
    const proof = authenticate(tx, sent);
    isAuthenticated = true;
    const signed = signerResult(tx);
    const command = normalized(tx, sent);
    const holder = holderFor(tx, proof, command);
    enforceLimits(tx, command, holder);
    if (signed === undefined) return begin(tx, command, holder);
    requireApproved(directDenial(tx, signed.asked, holder));
    store(tx, command, holder, signed);
    const { serial, der } = signed.certificate;
    return done({ serial, der });
  } catch (error) {
    // Anything but a Problem, such as a cache miss, is for the runtime.
    if (!(error instanceof Problem)) throw error;
    return refusalFor(error, isAuthenticated);
  }
}

/** Sorts the names. As for an order, the address is stored only if a rate limit needs it. */
function normalized({ policy: { rules } }: Transaction, sent: EnrollCommand): EnrollCommand {
  const isLimited = (rules?.clientOrdersPerHour ?? rules?.clientAccountsPerHour) !== undefined;
  const identifiers = sortIdentifiers(sent.identifiers);
  return { ...sent, identifiers, client: isLimited ? sent.client : undefined };
}

/** An enrollment counts as an order, and a renewal that is due has the same exemption. */
function enforceLimits(tx: Transaction, command: EnrollCommand, holder: Holder): void {
  const { identifiers, client } = command;
  const { account, newBinding, renewed } = holder;
  const call = { tx, policy: tx.policy, web: client === undefined ? {} : { client } };
  if (newBinding !== undefined) enforceAccountLimit(call);
  const isDue =
    renewed !== undefined && isDueRenewal(tx.policy, renewed, identifiers, tx.now.wallMs);
  enforceLimitsUnlessDue(call, account, identifiers, isDue);
}

function begin(tx: Transaction, command: EnrollCommand, holder: Holder) {
  const { account, renewed } = holder;
  const issuer = issuerFor(tx, command.label, account, renewed && certificateSpec(renewed));
  const direct = planDirect(tx, command, issuer, 'est');
  // Every refusal comes before the queue.
  requireApproved(directDenial(tx, direct, holder));
  const throttle = throttleOf(tx.node);
  // If its confirmation timed out, the device would get no certificate, but would use up its EAB key.
  if (throttle.tryAdmit(tx.memory)) return askSigner(tx, direct, holder);
  if (tx.node.gossip?.acknowledgements.rejectsWrites) {
    throw problem(
      'serverInternal',
      'no other node is reachable to confirm this request; try again',
    );
  }
  // A fleet takes one turn among the ACME accounts.
  const counters = orderRateKeys(account.id, command.identifiers, command.client);
  const wait = throttle.enqueue(tx.memory.command!, tx.memory, {
    owner: holder.grantedBy,
    counters,
  });
  if (wait === undefined)
    throw problem('serverInternal', 'too many requests are waiting; try again');
  tx.mark('a new order was queued');
  return wait;
}

function store(tx: Transaction, { client }: EnrollCommand, holder: Holder, signed: Signed): void {
  const { grantedBy: kid, newBinding, renewed } = holder;
  const { asked, certificate } = signed;
  const { ca, order, identifiers } = asked.request;
  const account = holder.account.id;
  if (newBinding !== undefined) {
    tx.write(holder.account, holder.account.fields);
    useKey(tx, newBinding, account);
    audit(tx, { kind: 'account-created', account, kid });
  }
  const about = {
    ca,
    order,
    account,
    renews: [],
    enrollment: renewed ? 'est-certificate' : 'est-password',
    ...(asked.profile !== undefined && { profile: asked.profile }),
    ...(client !== undefined && { client }),
  } as const;
  const names = storeWithoutOrder(tx, about, identifiers, certificate);
  const { serial } = certificate;
  audit(tx, { kind: 'names-granted', account, kid, names, order });
  audit(tx, { kind: 'certificate-issued', serial, order, account, names, ...tx.memory.sender });
}

/** It is not audited here, because a device may retry without end. The host reports a sample. */
function refusalFor({ type, status, message, extras }: Problem, isAuthenticated: boolean): Refusal {
  const retryAfter = extras.headers?.['Retry-After'];
  const details: RefusalDetails = {
    problem: type,
    isAuthenticated,
    ...(retryAfter && { retryAfter }),
  };
  return refusal(CODES.get(type) ?? CODES.get(status) ?? 'permission_denied', message, '', details);
}
