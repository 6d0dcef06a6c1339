// The messages of the simulated network. Node 3 is endpoint 3, and client 3 is CLIENTS + 3.
// Invariant: messages are plain data, and `id` numbers every message of a run.

import type { Json } from '../../core/lib/json.ts';
import type { WebRequest, WebResponse } from '../../core/lib/web.ts';
import type { Hello } from '../../core/runtime/admission.ts';
import type { Endpoint } from '../plan/plan.ts';
import type { Command } from './types.ts';

/** Identifies a call between nodes by the caller's exchange number and process. */
interface Call {
  readonly exchange: number;
  readonly boot: number;
}

interface Sealed extends Call {
  /** The sender's wall clock. */
  readonly issuedMs: number;
}

/** What a sync says outside the sealed message: of the receiver's clock, and of the sender. */
export interface ClockReport {
  readonly hasJumped?: true;
  readonly isUnhealthy?: true;
}

export type PeerContent =
  /** A sync request. `sealedTo` is the receiver's KEM key as the sender knows it. */
  | (Sealed &
      ClockReport & {
        readonly kind: 'ask';
        readonly ask: Json;
        readonly push: Json | null;
        readonly sealedTo: string;
      })
  /** The response to an `ask`, or to a `redeem` or `poll`, which use no KEM key. */
  | (Sealed &
      ClockReport & {
        readonly kind: 'page';
        readonly page: Json;
        readonly sealedTo: string | null;
        /** The sender's boot ID. */
        readonly process?: string;
      })
  /** Asks the issuer of a nonce to spend it. */
  | (Sealed & { readonly kind: 'redeem'; readonly nonce: string; readonly ask: Json })
  /** A module's question to one peer. Only `peer` has the key to open it. */
  | (Sealed & { readonly kind: 'poll'; readonly peer: string; readonly question: Json })
  /** A forwarded client request. Only the process `toBoot` has the key to open it. */
  | (Sealed & {
      readonly kind: 'relay';
      readonly toBoot: number;
      readonly web: WebRequest;
      readonly isSpent: boolean;
    })
  | (Sealed & { readonly kind: 'relayed'; readonly answer: WebResponse | 'not understood' })
  /** A handshake and its response. */
  | (Call & { readonly kind: 'introduce'; readonly hello: Hello; readonly secret: string })
  | (Call & { readonly kind: 'introduction'; readonly hello: Hello })
  /** The receiver is a legacy peer that does not support the message. */
  | (Call & { readonly kind: 'misunderstood' })
  /**
   * The connection was refused, or the message was rejected. `rejectedAtMs` is the receiver's wall
   * clock, if it rejected the timestamp of a sync request.
   */
  | (Call & ClockReport & { readonly kind: 'unreachable'; readonly rejectedAtMs?: number });

export type Content =
  | PeerContent
  | { readonly kind: 'request'; readonly call: number; readonly web: WebRequest }
  /** An operator's command to the admin listener. */
  | { readonly kind: 'command'; readonly call: number; readonly command: Command }
  /** An operator requests a new KEM key, which involves the shell as well as the core. */
  | { readonly kind: 'rotate'; readonly call: number }
  /** The client has closed the connection. */
  | { readonly kind: 'hangup'; readonly call: number }
  | { readonly kind: 'response'; readonly call: number; readonly response: WebResponse }
  /** The process died, or was not running. */
  | { readonly kind: 'reset'; readonly call: number; readonly refused: boolean };

export type ContentOf<K extends Content['kind']> = Extract<Content, { kind: K }>;

export interface Message {
  readonly id: number;
  readonly from: Endpoint;
  /** The sender's node ID when it sent this, since a machine can change its ID. Not for clients. */
  readonly senderId?: string;
  readonly to: Endpoint;
  readonly content: Content;
  /** Set if a Byzantine sender has forged `content`: what its honest core sent. */
  readonly original?: Content;
}

/**
 * A message after a round trip through JSON, the format of the real channel. It shares no object
 * with the sender, and has lost whatever JSON cannot carry. The exceptions are a client's request,
 * which checkers recognize by identity, and the body of a forwarded response, which may be binary.
 */
export function overTheWire(content: PeerContent): PeerContent {
  if (content.kind === 'relay') return content;
  if (content.kind !== 'relayed' || content.answer === 'not understood') return copyOf(content);
  const { body, ...rest } = content.answer;
  return { ...content, answer: { ...copyOf(rest), body: body.slice() } };
}

/** The same as a round trip through JSON, but plain data is never turned into text. */
function copyOf<T>(value: T): T {
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return value;
  // Adding zero turns -0 into 0.
  if (typeof value === 'number' && Number.isFinite(value)) return (value + 0) as T;
  if (Array.isArray(value)) return value.map(copyOf) as T;
  if (value?.constructor !== Object || Object.hasOwn(value, '__proto__'))
    return JSON.parse(JSON.stringify(value ?? null));
  const copy = {} as typeof value;
  for (const name in value) if (value[name] !== undefined) copy[name] = copyOf(value[name]);
  return copy;
}

/** What a machine answers while its process is down, if anything. */
export function refusalOf(content: Content): Content | undefined {
  switch (content.kind) {
    case 'request':
    case 'command':
    case 'rotate':
      return { kind: 'reset', call: content.call, refused: true };
    case 'ask':
    case 'introduce':
    case 'redeem':
    case 'poll':
    case 'relay':
      return { kind: 'unreachable', exchange: content.exchange, boot: content.boot };
    default:
      return undefined;
  }
}
