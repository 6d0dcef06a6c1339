// The state of one ACME client as plain data: keys, account, habits, resources and running flows.
// Flows move through stages, and the stage tables (client.ts) define each stage's request and how
// its response is handled.
// Invariant: this is all of a client's state, so two runs that agree on it agree on what the client
// does next.

import type { ChallengeType } from '../../../../core/features/acme/contract/validation.ts';
import type { JsonObject } from '../../../../core/lib/json.ts';
import type { Identifier } from '../../../../core/lib/names/identifier.ts';
import type { Sender } from '../../../../core/lib/sender.ts';
import { type Draws, stream } from '../../../lib/prng.ts';
import type { Write } from '../../../world/ledger-view.ts';
import type { Moment } from '../../../world/wait.ts';
import type { World } from '../../../world/world.ts';
import { clientKey, type SimKey } from '../crypto.ts';
import { POLICY } from '../policy.ts';
import { addressOf } from '../rules.ts';

const HABITS = stream('client.habits');
const NODE = stream('client.node');

/** Behavior in which real clients differ. */
export interface ClientQuirks {
  /** The polling interval. */
  readonly pollMs: number;
  /** Waits as long as Retry-After says. */
  readonly heedsRetryAfter: boolean;
  /** Pools the nonces from responses; otherwise keeps only the latest. */
  readonly poolsNonces: boolean;
  readonly challenge: ChallengeType;
  /** Sends extra members, which a server must ignore. */
  readonly isTalkative: boolean;
  /** Repeats a challenge or finalize request instead of polling. */
  readonly insists: boolean;
  /** Registers with an EAB key, which other clients may also be using. */
  readonly isBound: boolean;
}

export interface HeldCertificate {
  readonly url: string;
  /** DER, base64url. */
  readonly der: string;
  readonly key: SimKey;
  readonly identifiers: readonly Identifier[];
  /** It was revoked for key compromise. */
  isStolen: boolean;
}

/** A CSR and its contents. */
export interface CertificateRequest {
  readonly csr: string;
  readonly names: readonly Identifier[];
  readonly key: SimKey;
}

/** What a flow has learned so far. */
export interface Memory {
  identifiers?: readonly Identifier[];
  order?: string;
  finalize?: string;
  authorizations?: readonly string[];
  /** Index into `authorizations`. */
  at?: number;
  challenge?: string;
  /** A second challenge of the same authorization, for clients that respond to two. */
  second?: string | undefined;
  published?: {
    readonly type: ChallengeType;
    readonly name: string;
    readonly token: string;
    readonly keyAuthorization: string;
  };
  /** The device's attestation, sent as the challenge response. */
  attested?: { readonly attObj: string } | undefined;
  /** The ancestor domain that holds the name's dns-persist-01 record. */
  above?: string | undefined;
  certificate?: string;
  /** The renewal identifier of the certificate that the order is to replace. */
  replaces?: string | undefined;
  /** The profile that the next order asks for, or `none`. */
  profile?: string;
  /** The certificate to be revoked. */
  target?: HeldCertificate;
  request?: CertificateRequest | undefined;
  /** The first CSR was rejected, so the next one must be correct. */
  isCorrected?: boolean;
  leaf?: SimKey | undefined;
  newKey?: SimKey;
  contact?: readonly string[];
  /** The server rejected the external account binding. */
  isUnbound?: boolean;
  /** The server requires an external account binding. */
  mustBind?: boolean;
  polls?: number;
  /** The latest lost write of an authorization, after which it has responded again. */
  lostWrite?: Write | undefined;
  /** How often it has fetched its STAR certificate. */
  fetches?: number;
}

export interface Flow {
  readonly number: number;
  readonly operation: string;
  readonly with: JsonObject;
  /** The flow runs after faults have stopped, so it must eventually succeed. */
  readonly mustSucceed: boolean;
  /** The node to which it is pinned. */
  readonly node?: number;
  stage: string;
  memory: Memory;
  /** The first attempt at its current request. */
  since?: Moment;
  /** Failed requests in this stage. */
  failures: number;
  /** Consecutive badNonce responses. */
  badNonces: number;
  /** Keys tried in a row because a signature did not verify. */
  keysTried: number;
}

export interface ClientState {
  readonly index: number;
  readonly habits: ClientQuirks;
  /** The node it stays with if it is sticky. */
  node: number;
  isSticky: boolean;
  /** Its IP address, in runs with rate limits. */
  readonly address: string | undefined;
  /** What the server records of its requests, in runs with `edgeCases`. */
  readonly sender: Sender | undefined;
  key: SimKey;
  /** Keys that the account may have instead, from key changes whose response was lost. */
  otherKeys: SimKey[];
  /** Keys that it has retired. */
  readonly formerKeys: SimKey[];
  keyCount: number;
  /** URL of its account. */
  account: string | undefined;
  readonly nonces: string[];
  /** A nonce that was already accepted once. */
  usedNonce: string | undefined;
  readonly certificates: HeldCertificate[];
  /** URLs of authorizations and orders it has seen. */
  readonly authorizations: string[];
  readonly orders: string[];
  /** What its ended flows knew of their orders, oldest first. */
  readonly pastOrders: Memory[];
  readonly running: Set<Flow>;
  readonly waiting: Flow[];
  /** The number of requests so far, which indexes its random draws. */
  requests: number;
}

/** How many former keys, and how many candidate keys, a client remembers. */
export const MAX_KEYS = 4;
const POLLS_MS = [250, 1000, 2000, 5000] as const;

export function newClient(world: World, index: number): ClientState {
  return {
    index,
    habits: {
      ...habitsOf(world.draws, index),
      ...(world.options.rules === 1 && index % 4 === 2 && { challenge: 'dns-account-01' }),
      ...(world.options.rules === 1 && index % 4 === 3 && { challenge: 'dns-persist-01' }),
    },
    node: world.draws.below(world.cluster.length, NODE, index, 0),
    isSticky: world.options.sticky === 1,
    address: world.options.rules === 1 ? addressOf(index) : undefined,
    sender: world.options.edgeCases > 0 ? { from: addressOf(index), agent: 'sim' } : undefined,
    key: world.crypto.newKey(clientKey(index, 0)),
    otherKeys: [],
    formerKeys: [],
    keyCount: 1,
    account: undefined,
    nonces: [],
    usedNonce: undefined,
    certificates: [],
    authorizations: [],
    orders: [],
    pastOrders: [],
    running: new Set(),
    waiting: [],
    requests: 0,
  };
}

export function newFlow(
  number: number,
  operation: string,
  input: JsonObject,
  stage: string,
  mustSucceed: boolean,
): Flow {
  const flow = { number, operation, with: input, mustSucceed, stage };
  return { ...flow, memory: {}, failures: 0, badNonces: 0, keysTried: 0 };
}

/** Starts over with a fresh key and no account. */
export function startOver(world: World, client: ClientState): void {
  keep(client.formerKeys, client.key, MAX_KEYS);
  client.account = undefined;
  client.otherKeys = [];
  client.pastOrders.length = 0;
  client.key = freshKey(world, client);
}

/** A key that has never been used. */
export function freshKey(world: World, client: ClientState, keyType?: 'rsa:2048'): SimKey {
  return world.crypto.newKey(clientKey(client.index, client.keyCount++), keyType);
}

/** Moves or appends `entry` to the end of `list`, dropping the oldest beyond `limit`. */
export function keep<T>(list: T[], entry: T, limit: number): void {
  const at = list.indexOf(entry);
  if (at >= 0) list.splice(at, 1);
  list.push(entry);
  if (list.length > limit) list.shift();
}

function habitsOf(draws: Draws, index: number): ClientQuirks {
  const draw = (bound: number, at: number): number => draws.below(bound, HABITS, index, at);
  return {
    pollMs: POLLS_MS[draw(POLLS_MS.length, 0)]!,
    heedsRetryAfter: draw(2, 1) === 0,
    poolsNonces: draw(4, 2) > 0,
    challenge: POLICY.challengeTypes[draw(POLICY.challengeTypes.length, 3)]!,
    isTalkative: draw(4, 4) === 0,
    insists: draw(4, 6) === 0,
    isBound: draw(3, 5) === 0,
  };
}
