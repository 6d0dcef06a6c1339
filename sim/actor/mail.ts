// Mail (RFC 8823): a node asks somebody by mail, who answers once he has what his client got; and the
// mail server hands the answer to one node after another, until one has taken it.
// Invariant: whoever answers has both parts of the token; mails may come twice, and are answered twice.
// Never here: how a mail gets lost (internet.ts).

import type { ValidationRequest } from '../../core/contract/validation.ts';
import { toBase64Url } from '../../core/lib/bytes.ts';
import type { Command } from '../../core/modules.ts';
import { SECOND } from '../lib/clock.ts';
import { stream } from '../lib/prng.ts';
import type { World } from '../world/world.ts';
import { talk } from './command.ts';

const READING = stream('post.reading');
const WHERE = stream('post.where');
/** Until somebody looks into his mailbox. */
const READING_US = 3 * SECOND;
/** Before a mail server tries again. */
const AGAIN_US = 5 * SECOND;

/** What a client knows of its challenge: the other part of the token, and its own key. */
export interface Half {
  readonly token: string;
  readonly thumbprint: string;
}

export class Post {
  readonly #world: World;
  /** By authorization. */
  readonly #mails = new Map<string, Pick<ValidationRequest, 'mailToken' | 'identifier'>>();
  readonly #halves = new Map<string, Half>();
  #underWay = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /** Answers that no node has taken yet. */
  get underWay(): number {
    return this.#underWay;
  }

  /** A mail of a node has come. */
  deliver(mail: ValidationRequest): void {
    const authorization = authorizationIn(mail.mailToken!);
    if (this.#mails.has(authorization)) this.#world.mark('a mail came twice');
    this.#mails.set(authorization, mail);
    this.#answer(authorization);
  }

  /** A client tells its owner what it takes to answer. */
  tell(authorization: string, half: Half): void {
    if (this.#halves.has(authorization)) return;
    this.#halves.set(authorization, half);
    this.#answer(authorization);
  }

  #answer(authorization: string): void {
    const [mail, half] = [this.#mails.get(authorization), this.#halves.get(authorization)];
    if (mail === undefined || half === undefined) return;
    const { draws, nowUs, crypto, cluster } = this.#world;
    const token = mail.mailToken!;
    const which = stream(token);
    const digest = crypto.primitives.sha256(`${token}${half.token}.${half.thumbprint}`);
    const response = toBase64Url(digest);
    const reply = { kind: 'mail-reply', token, from: mail.identifier.value, response } as const;
    const at = draws.below(cluster.length, WHERE, which, nowUs);
    this.#later(draws.exponential(READING_US, READING, which, nowUs), () => {
      this.#handOver(at, reply);
    });
  }

  #handOver(at: number, reply: Extract<Command, { kind: 'mail-reply' }>): void {
    const world = this.#world;
    const { index } = world.cluster[at % world.cluster.length]!;
    this.#underWay++;
    talk(
      world,
      (end) => world.command(world.options.clients, index, reply, end),
      (answer) => {
        this.#underWay--;
        const isTaken = answer?.kind === 'response' && answer.response.status === 200;
        if (isTaken) world.mark('an answer came by mail', index);
        else this.#later(AGAIN_US, () => this.#handOver(at + 1, reply));
      },
    );
  }

  #later(afterUs: number, act: () => void): void {
    this.#underWay++;
    this.#world.schedule(this.#world.nowUs + afterUs, () => {
      this.#underWay--;
      act();
    });
  }
}

/** The subject of a mail begins with the id of the authorization; the last 22 characters are secret. */
export function authorizationIn(mailToken: string): string {
  return mailToken.slice(0, -22);
}
