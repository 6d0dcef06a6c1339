// Reads a stored audit event as a sentence: who did what, and which type of event that is.
// Invariant: it works from the stored name and fields alone, so it covers entries of every release.
// An event that it does not know is shown by its name.

import { withReasonName } from '../../../core/lib/revocation-reason.ts';
import type { EventType } from './parameters.ts';

export type Event = { readonly event: string; readonly [field: string]: unknown };

type Sentence = string | ((event: Event) => string);

/** By the `contents` of a file that was added to a CA. */
const CA_FILES: ReadonlyMap<unknown, string> = new Map([
  ['CRL', 'installed a root or parent CRL for CA {id}'],
  ['certificate', 'installed a CA certificate for CA {id}'],
  ['chain', 'recorded a new certificate chain for CA {id}'],
  ['CSR', 'created a signing request for CA {id}'],
]);

/** What follows the actor, by type and event name. `{field}` stands for a field's value. */
const SENTENCES: { readonly [type in EventType]: { readonly [name: string]: Sentence } } = {
  certificate: {
    'ca: certificate issued': 'obtained certificate {serial} for {names}',
    'ca: certificate issued manually': 'manually issued certificate {serial} for {names}',
    'ca: certificate revoked': ({ names }) =>
      names ? 'revoked certificate {serial} for {names}' : 'revoked certificate {serial}',
    'ca: certificates imported':
      'imported certificates ({certificates}) and revocations ({revocations})',
    'ca: CRL imported': 'imported the CRL that CA {ca} signed at {signed}',
    'ca: imported certificates vouched for':
      'vouched for the certificates of CA {ca} that were imported until {until}',
    'ca: index lines not applied':
      'imported {source}, and added or updated unapplied lines ({count})',
    'ca: index line vouched for': 'vouched for {subject} in index.txt, with serial {serial}',
    'ca: issuance failed': 'could not issue a certificate: {detail}',
    'ca: certificates recalled': 'recalled certificates',
    'ca: certificates recalled no more': 'ended a recall',
    'retention: pruning expired certificates': 'pruned certificates that expired before {before}',
    'retention: pruning cutoff withdrawn':
      'withdrew the pruning cutoff {before}, which was too recent',
    'acme: names authorized by a token': ({ via }) =>
      via
        ? 'logged in as {subject}, and was granted {names}'
        : 'was granted {names} by a token for {subject}',
    'node: reminder sent': 'reminded {to} that certificate {serial} expires',
    'node: reminder rejected': 'could not remind {to} that certificate {serial} expires: {detail}',
    'acme: auto-renewal canceled': 'canceled the auto-renewal of order {order}',
  },
  account: {
    'acme: account created': 'registered',
    'acme: account deactivated': 'deactivated account {account}',
    'acme: account contact changed': 'changed its contact',
    'acme: account key changed': 'changed its key',
    'acme: device attestation accepted': 'attested the device {name}',
    'acme: device attestation rejected': 'failed to attest the device {name}',
    'acme: email address validated': 'validated the email address {name}',
    'acme: email validation failed': 'failed to validate the email address {name}',
  },
  denied: {
    'acme: request denied': 'was denied: {detail}',
  },
  eab: {
    'acme: external account key created': 'created EAB key {kid}',
    'acme: external account key revoked': 'revoked EAB key {kid}',
    'acme: EAB key configured': 'loaded EAB key {kid} from the config file',
    'acme: EAB key disabled': 'disabled EAB key {kid}, which was removed from the config file',
    'acme: names authorized by a grant': 'was granted {names} by EAB key {kid}',
  },
  operator: {
    'operator: operator created': 'created operator {operator} with the role {role}',
    'operator: role of an operator changed': 'gave {operator} the role {role}',
    'operator: operator has a new token': 'replaced the token of {operator}',
    'operator: certificate of an operator changed': 'changed the client certificate of {operator}',
    'operator: operator disabled': 'disabled operator {operator}',
    'operator: operator deleted': 'deleted operator {operator}',
    'operator: act refused': 'was denied the request {act}',
    'operator: the first administrator has a certificate':
      'wrote the client certificate of {operator} to {file}',
    'operator: the first administrator has no certificate':
      "could not create the first administrator's certificate",
  },
  login: {
    'operator: logged in': 'logged in',
    'operator: logged out': ({ by, operator }) => {
      if (by !== undefined)
        return by === operator ? 'logged out' : 'ended the sessions of {operator}';
      // Before 0.11, a login that was denied its role ended the sessions with the same entry.
      return String(operator).startsWith('oidc:') ? 'logged out or lost their role' : 'logged out';
    },
    'operator: login failed': 'failed to log in: {reason}',
  },
  ca: {
    'ca: took over what was signed for a CA': ({ id, contents }) =>
      // An ID with a slash is no CA's: nodes store such files by themselves (ca/stored-format.ts).
      String(id).includes('/')
        ? 'replicated the CA file {id}'
        : (CA_FILES.get(contents) ??
          'installed a CA certificate, CRL or signing request for CA {id}'),
    'ca: intermediate renewed': 'renewed the intermediate of CA {id}',
    'ca: chain changed': 'changed the chain of CA {id}',
    'ca: new intermediate key added': 'added a new key to CA {id}',
    'ca: intermediate revoked': 'revoked the intermediate or subordinate {serial} of CA {id}',
    'ca: successor of a subordinate CA set':
      'set the successor of the subordinate CA {serial} to {successor}',
    'ca: subordinate CA signed': 'signed the subordinate CA {subject} with serial {serial}',
    'ca: change withdrawn': 'undid the addition of the {type} {record} to a CA',
    'ca: key exported': 'exported the CA key to the {to} {file}',
  },
  node: {
    'node: listening': 'started',
    'node: stopping': 'stopped on {signal}',
    'node: data loss accepted': 'accepted the loss of {lost}',
    'gossip: node rejoined with a new ID': 'gave node {former} a new ID, so that it can rejoin',
    'node: clock confirmed': "confirmed that the node's clock is right",
    'node: journal replayed': 'reapplied {reapplied} from the journal',
    'node: held withdrawals discarded': 'discarded a held journal with {withdrawals}',
    'node: withdrawals forgotten': 'made the journal forget {withdrawals}',
    "gossip: stopped waiting for the cluster's data":
      "made the node serve without the cluster's data",
    'config: reloaded': 'reloaded the configuration',
    'audit: lines were left out': 'dropped audit events that it could not store',
    'gossip: node registered': 'registered node {node} at {url}',
    'gossip: node removed for good': 'removed node {node} permanently',
    'gossip: node replaced': 'replaced node {node} with {successor}',
    'gossip: node reinstated': 'reinstated node {node}',
    'gossip: this node has replaced its KEM key': 'rotated the KEM key of node {node}',
    'gossip: cluster secret rotated': 'rotated the cluster secret',
    'gossip: peer introduced itself': 'accepted node {node} as a peer',
  },
};

const KNOWN = new Map(
  Object.entries(SENTENCES).flatMap(([type, sentences]) =>
    Object.entries(sentences).map(([name, text]) => [name, { type: type as EventType, text }]),
  ),
);

export function eventType({ event }: Event): EventType | undefined {
  return KNOWN.get(event)?.type;
}

/** The operator, the ACME account or the address that caused an event, or else Akamu itself. */
export function actorOf(event: Event): string {
  const { by, via, operator, account, from } = event;
  if (via === 'acme' && by === 'its key') return 'key holder';
  if (typeof by === 'string' && !(via === 'acme' && by === 'itself')) return by;
  // A failed login only claims to be an operator.
  if (event.event === 'operator: login failed') return String(from);
  if (eventType(event) === 'login') return String(operator);
  if (typeof account === 'string' && account !== 'server') return `account ${account}`;
  const type = eventType(event);
  return type === 'account' || type === 'denied' ? String(from ?? 'client') : 'Akamu';
}

/** What the actor did. The odd elements are names of fields, and the even ones text. */
export function sentenceParts(event: Event): readonly string[] {
  const text = KNOWN.get(event.event)?.text;
  const parts = (typeof text === 'function' ? text(event) : text)?.split(/[{}]/);
  const isComplete = parts?.every((part, index) => index % 2 === 0 || event[part] !== undefined);
  return parts && isComplete ? parts : [`caused the event “${event.event}”`];
}

export function sentenceText(event: Event): string {
  const action = sentenceParts(event).map((part, index) => {
    return index % 2 === 0 ? part : valueText(event[part]);
  });
  return `${actorOf(event)} ${action.join('')}`;
}

/** The fields that the sentence does not mention. */
export function otherFields(event: Event): Readonly<Record<string, unknown>> {
  const actor = actorOf(event);
  const mentioned = ['at', 'event', 'by', ...sentenceParts(event)];
  const others = Object.entries(withReasonName(event)).filter(([name, value]) => {
    return !mentioned.includes(name) && ![value, `${name} ${value}`].includes(actor);
  });
  return Object.fromEntries(others);
}

export function valueText(value: unknown): string {
  return typeof value === 'string' ? value : String(JSON.stringify(value));
}

/** A chain is in the order of storing, and the server's own events are stored up to a second late. */
export function newestFirst<T extends { readonly event: { readonly at: string } }>(
  lines: readonly T[],
): T[] {
  return lines.toSorted((a, b) => Date.parse(b.event.at) - Date.parse(a.event.at));
}
