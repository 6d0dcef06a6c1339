// Simulated email (RFC 8823). A node sends a challenge email, and the user replies once the client
// has supplied the other part of the token. The mail server tries node after node with the reply.
// Invariant: a reply needs both token parts. An email may arrive twice and then gets two replies.
// Delivery failures are simulated in internet.ts.

import type { ValidationRequest } from '../../../core/features/acme/contract/validation.ts';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import type { Command } from '../../../core/modules.ts';
import { SECOND } from '../../lib/clock.ts';
import { stream } from '../../lib/prng.ts';
import { retryPauseUs, sendWithTimeout } from '../../world/command.ts';
import type { World } from '../../world/world.ts';

type MailReply = Extract<Command, { kind: 'mail-reply' }>;

const READING = stream('post.reading');
const WHERE = stream('post.where');
/** The mean time until a user reads an email. */
const READING_US = 3 * SECOND;
/** The mail server's retry delay. */
const AGAIN_US = 5 * SECOND;

/** The client's share of a challenge: the other token part and its key thumbprint. */
export interface ReplyData {
  readonly token: string;
  readonly thumbprint: string;
  /** As in the client's flow. */
  readonly mistake?: unknown;
}

export class SimulatedMail {
  readonly #world: World;
  /** By authorization. */
  readonly #mails = new Map<string, Pick<ValidationRequest, 'mailToken' | 'identifier'>>();
  readonly #halves = new Map<string, ReplyData>();
  #inFlight = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /** Replies that no node has accepted yet. */
  get inFlight(): number {
    return this.#inFlight;
  }

  /** Delivers a node's challenge email. */
  deliver(mail: ValidationRequest): void {
    const authorization = authorizationIn(mail.mailToken!);
    if (this.#mails.has(authorization)) this.#world.mark('a challenge email was sent twice');
    this.#mails.set(authorization, mail);
    this.reply(authorization);
  }

  /** A client gives its user the data needed to reply. */
  provideReplyData(authorization: string, half: ReplyData): void {
    if (this.#halves.has(authorization)) return;
    this.#halves.set(authorization, half);
    this.reply(authorization);
  }

  /** The user replies, if both parts of the token have arrived. */
  reply(authorization: string): void {
    const mail = this.#mails.get(authorization);
    const half = this.#halves.get(authorization);
    if (mail === undefined || half === undefined) return;
    const { draws, nowUs, crypto, cluster } = this.#world;
    const token = mail.mailToken!;
    const which = stream(token);
    const digest = crypto.primitives.sha256(`${token}${half.token}.${half.thumbprint}`);
    const response = toBase64Url(digest);
    const reply = { kind: 'mail-reply', token, from: mail.identifier.value, response } as const;
    const at = draws.below(cluster.length, WHERE, which, nowUs);
    this.#later(draws.exponential(READING_US, READING, which, nowUs), () => {
      this.#mislead(at, wrongReplies(reply, half.mistake), () => this.#handOver(at, reply));
    });
  }

  /** Sends each wrong reply once. */
  #mislead(at: number, [reply, ...rest]: readonly MailReply[], then: () => void): void {
    if (reply === undefined) then();
    else this.#send(at, reply, () => this.#mislead(at, rest, then));
  }

  #handOver(at: number, reply: MailReply): void {
    const world = this.#world;
    this.#send(at, reply, (isTaken, node) => {
      if (isTaken) world.mark('an email reply was accepted', node);
      else if (this.#isWanted(reply.token))
        this.#later(retryPauseUs(AGAIN_US, world.options), () => this.#handOver(at + 1, reply));
    });
  }

  #send(at: number, reply: MailReply, ended: (isTaken: boolean, node: number) => void): void {
    const world = this.#world;
    const { index } = world.cluster[at % world.cluster.length]!;
    this.#inFlight++;
    sendWithTimeout(
      world,
      (end) => world.command(world.options.clients, index, reply, end),
      (answer) => {
        this.#inFlight--;
        ended(answer?.kind === 'response' && answer.response.status === 200, index);
      },
    );
  }

  /** A real mail server gives up after days. This one does when no node will ever have the order. */
  #isWanted(token: string): boolean {
    const { phase, cluster } = this.#world;
    const id = authorizationIn(token);
    return phase === 'safety' || cluster.some(({ disk }) => disk.get('authorization', id));
  }

  #later(afterUs: number, act: () => void): void {
    this.#inFlight++;
    this.#world.schedule(this.#world.nowUs + afterUs, () => {
      this.#inFlight--;
      act();
    });
  }
}

/** A mail token is the authorization id followed by 22 secret characters. */
export function authorizationIn(mailToken: string): string {
  return mailToken.slice(0, -22);
}

/** Stray replies must leave the challenge open. A wrong digest must end it. */
function wrongReplies(right: MailReply, mistake: unknown): readonly MailReply[] {
  if (mistake === 'a wrong email reply') return [{ ...right, response: 'wrong' }];
  if (mistake !== 'stray email replies') return [];
  const { response: _, ...empty } = right;
  return [
    { ...right, token: authorizationIn(right.token) + 'A'.repeat(22) },
    { ...right, from: 'someone@mail.example' },
    { ...right, fault: 'its signature does not verify' },
    empty,
  ];
}
