// The events that the audit log and the metrics are built from, and how each is logged.
// Invariant: audit names and field names are stored and searched for, so they never change. Log
// messages are prose and may be reworded.

import type { Role } from '../features/operators/role.ts';
import type { LogLevel } from '../lib/log.ts';

/** Who caused an event. `via` is set unless that was an operator, whatever operators are named. */
export type Actor = { readonly by: string; readonly via?: 'acme' | 'recall' };

type By = { by: string };
type MaybeBy = { by: string | undefined };
type Operator = { operator: string; id: string };
type Rights = { role: Role; cas: string | undefined };
type Attestation = { authorization: string; type: string; name: string };
type MailReply = { authorization: string; account: string; name: string };
type Recall = { recall: string; count: number } & By;
/** Similar events that rate limiting left out since the last one. */
type Suppressed = { suppressed: number | undefined };

/** The fields of each event. Those that are undefined are left out. */
interface Fields {
  'account-created': { account: string; kid: string | undefined };
  'account-deactivated': { account: string } & Actor;
  'account-contact-changed': { account: string };
  'account-key-changed': { account: string };
  'eab-created': { kid: string; grants: string | undefined; profile: string | undefined } & By;
  'eab-revoked': { kid: string } & By;
  'eab-listed': { kid: string };
  'eab-disabled': { kid: string };
  'names-granted': { account: string; kid: string; names: string; order: string | undefined };
  'attestation-accepted': Attestation & { format: string };
  'attestation-rejected': Attestation & { detail: string };
  'mail-reply-accepted': MailReply & MaybeBy;
  'mail-reply-rejected': MailReply & MaybeBy & { detail: string };
  'auto-renewal-canceled': { order: string; account: string };
  'certificate-issued': { serial: string; order: string; account: string; names: string };
  'certificate-issued-manually': {
    serial: string;
    names: string;
    profile: string | undefined;
  } & By;
  'issuance-denied': { order: string; detail: string; by?: string };
  'issuance-failed': { order: string; detail: string; by?: string };
  'certificate-revoked': { serial: string; reason: number; why: string } & Actor;
  'recall-started': Recall;
  'recall-ended': Recall;
  'ca-file-added': { id: string; file: string } & MaybeBy;
  'node-registered': { node: string; url: string } & MaybeBy;
  'node-removed': { node: string } & MaybeBy;
  'node-replaced': { node: string; successor: string };
  'node-reinstated': { node: string };
  'node-key-rotated': { node: string } & MaybeBy;
  'secret-rotated': { generation: number; fingerprint: string } & MaybeBy;
  'peer-introduced': { peer: string; node: string };
  'operator-created': Operator & Rights & By;
  'operator-role-changed': Operator & Rights & By;
  'operator-token-replaced': Operator & By;
  'operator-certificate-changed': Operator & By;
  'operator-disabled': Operator & By;
  'operator-deleted': Operator & By;
  'logged-out': Operator;
  // The server reports the rest. They change nothing in the database.
  'logged-in': Operator & { from: string } & Suppressed;
  'login-failed': { operator: string | undefined; from: string; reason: string } & Suppressed;
  'access-denied': Rights &
    By & { act: string; id: string | undefined; from: string; times: number | undefined };
  'bootstrap-certificate-written': { operator: string; file: string };
  'bootstrap-certificate-failed': { reason: string };
  'config-reloaded': { changed: string | undefined } & MaybeBy;
  'node-started': { [listener: string]: string | undefined };
  'node-stopping': { signal: string };
  'events-dropped': { lines: number };
}

export type EventKind = keyof Fields;
export type Event = { [K in EventKind]: Readonly<{ kind: K } & Fields[K]> }[EventKind];

/** Each node has two audit chains, so that busy clients cannot push out what operators did. */
export type AuditChain = 'operators' | 'clients';

type Row = readonly [level: LogLevel, target: string, message: string, name: string];

/** By chain: how each event is logged, then its name in the audit log. */
// biome-ignore format: one row per event; a long row has its audit name on the next line
const EVENTS = {
  operators: {
    'account-deactivated': ['info', 'acme', 'account deactivated', 'acme: account deactivated'],
    'eab-created': ['info', 'acme', 'EAB key created', 'acme: external account key created'],
    'eab-revoked': ['info', 'acme', 'EAB key revoked', 'acme: external account key revoked'],
    'eab-listed': ['info', 'acme', 'EAB key added or changed in the config file',
      'acme: EAB key configured'],
    'eab-disabled': ['info', 'acme', 'EAB key disabled: it was removed from the config file',
      'acme: EAB key disabled'],
    'certificate-issued-manually': ['info', 'ca', 'certificate issued manually',
      'ca: certificate issued manually'],
    'certificate-revoked': ['info', 'ca', 'certificate revoked', 'ca: certificate revoked'],
    'recall-started': ['info', 'ca', 'certificates recalled', 'ca: certificates recalled'],
    'recall-ended': ['info', 'ca', 'recall ended', 'ca: certificates recalled no more'],
    'ca-file-added': ['info', 'ca', 'CA file imported', 'ca: took over what was signed for a CA'],
    'node-registered': ['info', 'gossip', 'node registered', 'gossip: node registered'],
    'node-removed': ['warn', 'gossip', 'node permanently removed', 'gossip: node removed for good'],
    'node-replaced': ['info', 'gossip', 'node replaced by a new node at its URL',
      'gossip: node replaced'],
    'node-reinstated': ['warn', 'gossip', 'replaced node is running; it is a member again',
      'gossip: node reinstated'],
    'node-key-rotated': ['info', 'gossip', 'node KEM key rotated',
      'gossip: this node has replaced its KEM key'],
    'secret-rotated': ['warn', 'gossip', 'cluster secret rotated', 'gossip: cluster secret rotated'],
    'peer-introduced': ['info', 'gossip', 'peer introduced itself',
      'gossip: peer introduced itself'],
    'operator-created': ['info', 'operator', 'operator created', 'operator: operator created'],
    'operator-role-changed': ['info', 'operator', 'operator role changed',
      'operator: role of an operator changed'],
    'operator-token-replaced': ['info', 'operator', 'operator token replaced',
      'operator: operator has a new token'],
    'operator-certificate-changed': ['info', 'operator', 'operator certificate changed',
      'operator: certificate of an operator changed'],
    'operator-disabled': ['info', 'operator', 'operator disabled', 'operator: operator disabled'],
    'operator-deleted': ['info', 'operator', 'operator deleted', 'operator: operator deleted'],
    'logged-in': ['info', 'operator', 'logged in', 'operator: logged in'],
    'access-denied': ['warn', 'operator', 'access denied', 'operator: act refused'],
    'bootstrap-certificate-written': ['info', 'operator', 'first admin certificate created',
      'operator: the first administrator has a certificate'],
    'bootstrap-certificate-failed': ['error', 'operator', 'cannot create first admin certificate',
      'operator: the first administrator has no certificate'],
    'config-reloaded': ['info', 'config', 'reloaded', 'config: reloaded'],
    'node-started': ['info', 'node', 'listening', 'node: listening'],
    'node-stopping': ['info', 'node', 'stopping', 'node: stopping'],
    'events-dropped': ['warn', 'audit', 'dropped audit events that could not be stored',
      'audit: lines were left out'],
  },
  clients: {
    'account-created': ['info', 'acme', 'account created', 'acme: account created'],
    'account-contact-changed': ['info', 'acme', 'account contact changed',
      'acme: account contact changed'],
    'account-key-changed': ['info', 'acme', 'account key changed', 'acme: account key changed'],
    'names-granted': ['info', 'acme', 'names authorized by a grant',
      'acme: names authorized by a grant'],
    'attestation-accepted': ['debug', 'acme', 'device attestation accepted',
      'acme: device attestation accepted'],
    'attestation-rejected': ['info', 'acme', 'device attestation rejected',
      'acme: device attestation rejected'],
    'mail-reply-accepted': ['info', 'acme', 'email address validated',
      'acme: email address validated'],
    'mail-reply-rejected': ['info', 'acme', 'email validation failed',
      'acme: email validation failed'],
    'auto-renewal-canceled': ['info', 'acme', 'auto-renewal canceled',
      'acme: auto-renewal canceled'],
    'certificate-issued': ['info', 'ca', 'certificate issued', 'ca: certificate issued'],
    'issuance-denied': ['warn', 'ca', 'issuance failed', 'ca: issuance failed'],
    'issuance-failed': ['error', 'ca', 'issuance failed', 'ca: issuance failed'],
    // Anyone can fail to log in, and any operator can log out as often as they like.
    'login-failed': ['warn', 'operator', 'login failed', 'operator: login failed'],
    'logged-out': ['info', 'operator', 'logged out', 'operator: logged out'],
  },
} as const;

const ROWS: { readonly [K in EventKind]: Row } = { ...EVENTS.operators, ...EVENTS.clients };

/** An event as the log and the audit log show it. */
export interface EventDescription {
  readonly level: LogLevel;
  readonly target: string;
  readonly message: string;
  /** Its name in the audit log. */
  readonly name: string;
  readonly chain: AuditChain;
  readonly fields: { readonly [name: string]: string | number };
}

export function describe({ kind, ...given }: Event): EventDescription {
  const [level, target, message, name] = ROWS[kind];
  const defined = Object.entries(given).filter(([, value]) => value !== undefined);
  const fields = Object.fromEntries(defined) as EventDescription['fields'];
  // A recall may revoke more certificates than a chain can hold.
  const isByClient = Object.hasOwn(EVENTS.clients, kind) || fields['via'] !== undefined;
  return { level, target, message, name, chain: isByClient ? 'clients' : 'operators', fields };
}
