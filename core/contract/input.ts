// Everything that can happen to a node, as plain data: what comes through the one door of the
// core. Invariant: the same inputs in the same order at the same `now` give the same effects, so
// a recording of inputs is a recording of the node.

import type { Record, RecordKey } from '../crdt/record.ts';
import type { VersionVector } from '../crdt/version-vector.ts';
import type { NodeDescriptor } from '../gossip/descriptor.ts';
import type { Json } from '../lib/json.ts';
import type { AuditCommand } from './audit-command.ts';
import type { HandedBack, Relayed } from './effect.ts';
import type { Identifier } from './identifier.ts';
import type { IssueAnswer, IssuedCertificate } from './issuance.ts';
import type { LogOrder, SignedLog } from './log.ts';
import type { OperatorCommand } from './operator-command.ts';
import type { Policy } from './policy.ts';
import type { ValidationRequest, ValidationResult } from './validation.ts';

/** A request to the public listener, with what the HTTP edge already knows about it. */
export interface WebRequest {
  readonly method: string;
  /** Path and query as the client sent them, beginning with a slash. */
  readonly target: string;
  /** Media type without parameters, lower case; empty when there was none. */
  readonly contentType: string;
  /** The body as text, or why there is none. */
  readonly body: string | BodyFault;
  /**
   * The client's address, or its network of 64 bits for IPv6, as one can have all of them. Absent where
   * no rule is about clients.
   */
  readonly client?: string;
}

export const BODY_FAULTS = ['too large', 'not UTF-8'] as const;
export interface BodyFault {
  readonly fault: (typeof BODY_FAULTS)[number];
}

/** Another node hands a request on: this one made its nonce, or what it is about. */
export interface Via {
  /** Node id of that node, as its message proves. */
  readonly from: string;
  /** The nonce was that node's, which has spent it. */
  readonly isSpent: boolean;
}

/**
 * Why another node has not answered a request: it has handed it back; it does not know what a request
 * handed on is; or nobody can tell. What never got there was `not taken`.
 */
export type Unanswered = HandedBack | 'not understood' | 'lost';

/** What a record lookup or a selection brought, in the order of the request. */
export interface Loaded {
  readonly records: readonly (Record | undefined)[];
  readonly selections: readonly (readonly Record[])[];
  readonly ranges: readonly (readonly Record[])[];
}

/** What an operator can want of the cluster, through the admin listener. */
export type ClusterCommand =
  | { readonly kind: 'status' }
  /** Pin a node by hand. */
  | { readonly kind: 'register'; readonly descriptor: NodeDescriptor }
  /** Refuse a node for ever. */
  | { readonly kind: 'remove'; readonly node: string }
  /** Whether this node may replace its keys now; changes nothing. */
  | {
      readonly kind: 'may-rotate';
      /** Somebody knows a later key than this node has: its database is an older one. */
      readonly isOutdated?: boolean;
    }
  /** This node has replaced its keys, and they are durable: the cluster is to know. */
  | { readonly kind: 'rotated'; readonly descriptor: NodeDescriptor };

/** What an operator can want of the CA, on any node: see core/acme/commands.ts. */
export type CaCommand =
  /**
   * `serial`: hexadecimal; `reason`: RFC 5280 §5.3.1; `recall`: only while it stands so; `cas`: only
   * one of these CAs.
   */
  | {
      readonly kind: 'revoke';
      readonly serial: string;
      readonly reason?: number;
      readonly recall?: Json;
      readonly cas?: readonly string[];
    }
  /** Deactivate an account (RFC 8555 §7.3.6). */
  | { readonly kind: 'deactivate'; readonly account: string }
  /** Withdraw an external account key (§7.3.4). */
  | { readonly kind: 'revoke-eab'; readonly kid: string };

/** The shell asks whether this node does what one does for all: see core/cluster/singleton.ts. */
export type DutyCommand = { readonly kind: 'take-duty' };

/** This process is about to stop: see core/cluster/leave.ts. `to`: the only member that is waited for. */
export type LeaveCommand = { readonly kind: 'leave'; readonly to?: string };

/** How the issuance log stands: see core/issuance-log/status.ts. */
export type LogCommand = { readonly kind: 'log-status' };

/** What operators were told of, or what is over: see core/notifications/sent.ts. */
export interface NoticeCommand {
  readonly kind: 'note-notices';
  readonly ids: readonly string[];
  readonly what: 'told' | 'over';
  readonly atMs: number;
}

/** What is to become of certificates that are to be renewed now: see core/revocation/recall.ts. */
export type RecallCommand =
  | {
      readonly kind: 'recall';
      /** Its name. */
      readonly recall: string;
      readonly serials: readonly string[];
      readonly reason: number;
      readonly explanationUrl?: string;
      readonly revokeMs?: number;
      readonly revokesReplaced?: boolean;
    }
  | {
      readonly kind: 'end-recall';
      readonly recall: string;
      readonly serials: readonly string[];
      /** From now on nothing of it is revoked, also of what is written only later. */
      readonly isWhole?: true;
    }
  /** Others have taken the place of these. */
  | { readonly kind: 'note-replaced'; readonly serials: readonly string[] };

/** Somebody has answered a mail of this CA (RFC 8823): see core/acme/mail-reply.ts. */
export interface MailReplyCommand {
  readonly kind: 'mail-reply';
  /** Part 1 of the token, as its subject has it. */
  readonly token: string;
  /** Who has written it. */
  readonly from: string;
  /** What stands between the lines of its ACME RESPONSE. */
  readonly response?: string;
  /** Why it proves nothing, whatever it says. */
  readonly fault?: string;
}

/** Makes an external account key (RFC 8555 §7.3.4), for one account or for any number. */
export interface KeyCommand {
  readonly kind: 'create-eab';
  readonly kid: string;
  /** Base64url. */
  readonly secret: string;
  readonly isShared: boolean;
}

/** What an operator has signed for a CA, and wants every node to have: see core/ca/files.ts. */
export type CaFileCommand =
  | { readonly kind: 'ca-files'; readonly ca: string }
  | {
      readonly kind: 'add-ca-file';
      readonly ca: string;
      readonly pem: string;
      /** Sealed, base64url. */
      readonly key?: string;
    };

/** This server has issued a certificate to itself: see core/ca/own-certificate.ts. */
export interface OwnCertificateCommand {
  readonly kind: 'own-certificate';
  readonly ca: string;
  readonly order: string;
  readonly identifiers: readonly Identifier[];
  readonly certificate: IssuedCertificate;
}

/** Whether callers on this host need credentials: see core/operators/tokenless.ts. */
export type TokenlessCommand = { readonly kind: 'tokenless' };

export type Command =
  | ClusterCommand
  | CaCommand
  | KeyCommand
  | MailReplyCommand
  | RecallCommand
  | DutyCommand
  | LeaveCommand
  | LogCommand
  | NoticeCommand
  | CaFileCommand
  | OwnCertificateCommand
  | OperatorCommand
  | TokenlessCommand
  | AuditCommand;

export const CHORES = [
  'revalidate',
  'reissue',
  'index',
  'keys',
  'external-accounts',
  'removed-external-accounts',
  'watch-authorization',
  'watch-order',
  'sweep-order',
  'sweep-authorization',
  'members',
  'announce',
  'count',
  'settle',
  'purge',
  'establish',
  'log',
  'log-walk',
  'ready',
] as const;
/** Chores that only a node with an issuance log has. */
export const LOG_CHORES = ['log', 'log-walk'] as const;
/** Chores that only a node in a cluster has. */
export const CLUSTER_CHORES = ['members', 'announce', 'count', 'settle', 'establish'] as const;
type ClusterChore = JobInput & { readonly job: (typeof CLUSTER_CHORES)[number] };

export function isClusterChore(job: JobInput): job is ClusterChore {
  return CLUSTER_CHORES.some((name) => name === job.job);
}

export interface JobInput {
  readonly kind: 'job';
  readonly job: (typeof CHORES)[number];
  /** The moment it goes by, Unix ms; the same for all pages. */
  readonly nowMs: number;
  /** Where the last page ended. */
  readonly afterId: string;
}

/** The node's wish to ask a peer. */
export interface GossipCall {
  readonly kind: 'call';
  readonly peer: string;
  readonly url: string;
  /** What the peer was last heard to have seen. */
  readonly seen: VersionVector | null;
  /** The peer was removed, and is told so. */
  readonly isFarewell?: true;
  /** It is the peer's turn, whatever there is to say. */
  readonly isRound?: boolean;
}

/** What a request hears of another node that it was handed on to, or that was asked about its nonce. */
export type News = Extract<Input, { kind: 'relayed' | 'unrelayed' | 'redeemed' | 'unredeemed' }>;

export type Input =
  /** The first input after construction. */
  | { readonly kind: 'boot' }
  /** `entropy`: 32 unpredictable bytes, from which every id this request makes is drawn. */
  | {
      readonly kind: 'request';
      readonly request: number;
      readonly web: WebRequest;
      readonly entropy: Uint8Array;
      /** Absent when it came from its client. */
      readonly via?: Via;
    }
  /** The client has gone; nobody waits for the answer any more. */
  | { readonly kind: 'abandon'; readonly request: number }
  | { readonly kind: 'loaded'; readonly load: number; readonly loaded: Loaded }
  | {
      readonly kind: 'validated';
      readonly authorization: string;
      readonly attempt: ValidationRequest;
      readonly result: ValidationResult;
    }
  | {
      readonly kind: 'issued';
      readonly order: string;
      /** What it was made of, as in the request. */
      readonly csr: string;
      readonly result: IssueAnswer;
    }
  | {
      readonly kind: 'crl-built';
      readonly ca: string;
      readonly number: number;
      readonly der: Uint8Array;
      /** Serials whose keys were reported as compromised to a version that did not note the keys. */
      readonly unnoted?: readonly string[];
    }
  | {
      readonly kind: 'configure';
      readonly policy: Policy;
      /** The URLs of [gossip] peers; undefined leaves them as they are. */
      readonly peers?: readonly string[] | undefined;
    }
  /** A peer asks for what it lacks; to be answered with a `tell` of the same exchange. */
  | {
      readonly kind: 'sync-request';
      readonly exchange: number;
      /** Node id of the sender, as its signature proves. */
      readonly from: string;
      readonly ask: Json;
      /** A page it hands us, to be merged before it is answered. */
      readonly push: Json | null;
    }
  /** The answer to our `ask`, or that there is none. */
  | { readonly kind: 'sync-response'; readonly from: string; readonly page: Json }
  | { readonly kind: 'unreachable'; readonly peer: string; readonly reason: string }
  /**
   * A node that holds the CA's key has introduced itself: at this URL, which we called, or, null,
   * by calling us.
   */
  | {
      readonly kind: 'handshake';
      readonly url: string | null;
      readonly descriptor: NodeDescriptor;
    }
  | { readonly kind: 'handshake-failed'; readonly url: string; readonly reason: string }
  /** What another node has answered to a request that was handed on to it, or that it did not. */
  | {
      readonly kind: 'relayed';
      readonly request: number;
      readonly from: string;
      readonly answer: Relayed;
    }
  | {
      readonly kind: 'unrelayed';
      readonly request: number;
      readonly peer: string;
      readonly why: Unanswered;
    }
  /** A peer wants nonces of ours spent; to be answered with a `tell` of the same exchange. */
  | {
      readonly kind: 'redeem-asked';
      readonly exchange: number;
      readonly from: string;
      readonly nonces: readonly string[];
      readonly ask: Json;
    }
  /** What the issuer of a request's nonce answered, or that it did not. */
  | {
      readonly kind: 'redeemed';
      readonly request: number;
      readonly from: string;
      readonly answer: Json;
    }
  | { readonly kind: 'unredeemed'; readonly request: number; readonly reason: string }
  /** A member asks about the issuance log; to be answered with a `tell` of the same exchange. */
  | {
      readonly kind: 'poll-asked';
      readonly exchange: number;
      readonly from: string;
      readonly question: Json;
    }
  /** What a member answered to our question about the log, or that it did not. */
  | {
      readonly kind: 'polled';
      readonly from: string;
      readonly question: Json;
      readonly answer: Json;
    }
  | {
      readonly kind: 'unpolled';
      readonly peer: string;
      readonly question: Json;
      readonly why: Unanswered;
    }
  | { readonly kind: 'log-signed'; readonly order: LogOrder; readonly signed: SignedLog }
  /** An operator wants something; to be answered with `respond`. */
  | {
      readonly kind: 'command';
      readonly request: number;
      readonly command: Command;
      /** Who it is, for the log; absent for whoever is on the host. */
      readonly by?: string;
    }
  /** A page of work the node gives itself: see core/acme/jobs.ts. */
  | JobInput
  | GossipCall
  /** The lease on a record has lapsed, and it is for this node to take the work over. */
  | { readonly kind: 'lease-expired'; readonly record: RecordKey }
  /** The moment asked for by the last `wake` effect has come. */
  | { readonly kind: 'tick' };
