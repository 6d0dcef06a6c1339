// The reasons for rejecting a peer message. Each has a distinct name (its metric label), HTTP
// status and log line. No part of a rejected message is used.

/** docs/internals/reference/peer-channel.md has the order of the checks. */
export const REFUSALS = {
  header: { status: 400, line: 'gossip: X-Akamu-Node-Id header is missing or malformed' },
  removed: { status: 410, line: 'gossip: X-Akamu-Node-Id belongs to a removed node' },
  sender: { status: 403, line: 'gossip: X-Akamu-Node-Id is not a known node' },
  signature: { status: 401, line: 'gossip: message signature does not match its sender' },
  decryption: { status: 422, line: 'gossip: message cannot be decrypted' },
  recipient: { status: 421, line: 'gossip: message is addressed to another node' },
  /** The message lacks our current boot id. This prevents replays across a restart. */
  boot: { status: 409, line: 'gossip: message was sent before this node restarted' },
  /** Also for a handshake or a join request. */
  secret: {
    status: 424,
    line: 'gossip: the sender has an outdated cluster secret',
  },
  replay: { status: 425, line: 'gossip: duplicate message' },
  freshness: { status: 412, line: 'gossip: message timestamp is out of range; check the clocks' },
  size: { status: 413, line: 'gossip: message is too large' },
  decoding: { status: 415, line: 'gossip: message is authentic but malformed' },
  /** The response does not match the request. */
  unbound: { status: 502, line: 'gossip: response belongs to another request' },
  /** The handshake or descriptor failed authentication. */
  identity: { status: 404, line: 'gossip: peer handshake failed authentication' },
  /** The peer is not (yet) a member, so there is no key to encrypt to. */
  'no-kem-key': { status: 503, line: 'gossip: no KEM key for peer, skipping' },
  /** No sealed message has delivered a session key yet, or its issuer has restarted. */
  'no-fast-key': { status: 428, line: 'gossip: session key is missing or outdated' },
  busy: { status: 429, line: 'gossip: too many concurrent messages' },
};

export type RefusalName = keyof typeof REFUSALS;

export const REFUSAL_NAMES: readonly RefusalName[] = Object.keys(REFUSALS) as RefusalName[];

/** Logged by the caller when it rejects a response for any reason. */
export const ANSWER_REFUSED = 'gossip: verify_and_open response failed';
/** Logged by the caller when a peer responds with the status of `sender`. */
export const SENDER_REJECTED = 'X-Akamu-Node-Id header rejected by peer';

/** A rejected message. `detail` is for the log and is never sent to the peer. */
export class ChannelRefusal extends Error {
  override readonly name = 'ChannelRefusal';
  readonly refusal: RefusalName;
  readonly detail: string;
  /** For `freshness`: the authenticated issue time of the message, Unix ms. */
  readonly issueMs: number | undefined;

  constructor(refusal: RefusalName, detail = '', issueMs?: number) {
    const { line } = REFUSALS[refusal];
    super(detail === '' ? line : `${line}: ${detail}`);
    this.refusal = refusal;
    this.detail = detail;
    this.issueMs = issueMs;
  }

  /** The HTTP status for the peer. */
  get status(): number {
    return REFUSALS[this.refusal].status;
  }
}

export function refuse(refusal: RefusalName, detail = ''): never {
  throw new ChannelRefusal(refusal, detail);
}
