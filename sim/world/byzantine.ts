// Byzantine members. They run the honest core, but their outgoing messages are mutated, and their
// valid keys make peers accept them. When faults stop they are cut off and removed, as operators
// would do with a node that the logs implicate.
// Invariant: whether and how a message is mutated is keyed by its link and send time. The mutations
// are in byzantine-messages.ts and byzantine-log.ts.

import { type Draws, stream } from '../lib/prng.ts';
import { isByzantine } from '../plan/members.ts';
import type { Options } from '../plan/options.ts';
import type { Endpoint } from '../plan/plan.ts';
import { isLogAnswer, LOG_LIES } from './byzantine-log.ts';
import { LIES, type Lie, type Members, type Tools } from './byzantine-messages.ts';
import type { Content } from './message.ts';

const LIES_NOW = stream('liar.lies');
const WHICH = stream('liar.which');
const HOW = stream('liar.how');
/** How many sent deltas a Byzantine node remembers. */
const REMEMBERED = 20;

export class ByzantineNodes {
  readonly #options: Options;
  readonly #draws: Draws;
  readonly #mark: (name: string, node: number) => void;
  readonly #sent: Members[][] = [];
  #areSilent = false;

  constructor(options: Options, draws: Draws, mark: (name: string, node: number) => void) {
    this.#options = options;
    this.#draws = draws;
    this.#mark = mark;
  }

  /** Cuts off all Byzantine nodes. */
  silence(): void {
    this.#areSilent = true;
  }

  isShutOut(from: Endpoint, to: Endpoint): boolean {
    return this.#areSilent && (isByzantine(from, this.#options) || isByzantine(to, this.#options));
  }

  /** The content to send instead. `key` identifies the message on its link. */
  bend(from: Endpoint, to: Endpoint, content: Content, key: number): Content {
    if (!isByzantine(from, this.#options)) return content;
    if (content.kind === 'poll' || (content.kind === 'page' && isLogAnswer(content.page))) {
      return this.#bendVote(from, to, content, key);
    }
    if (content.kind !== 'ask' && content.kind !== 'page') return content;
    const entity = from * this.#options.nodes + to;
    if (!this.#draws.chance(this.#options.liesPpm, LIES_NOW, entity, key)) {
      return this.#remember(from, content);
    }
    const draw = this.#draws.sequence(HOW, entity ^ key);
    const lie = LIES[this.#draws.below(LIES.length, WHICH, entity, key)]!;
    const tools = { draw, sent: this.#sent[from] ?? [], reader: to };
    const bent = bentBy(lie, content, tools);
    if (bent === undefined) return this.#remember(from, content);
    this.#mark(`lie: ${lie.name}`, from);
    return this.#remember(from, bent);
  }

  /** Mutates a Paxos message of the issuance log. */
  #bendVote(
    from: Endpoint,
    to: Endpoint,
    content: Extract<Content, { kind: 'poll' | 'page' }>,
    key: number,
  ): Content {
    const entity = from * this.#options.nodes + to;
    if (!this.#draws.chance(this.#options.liesPpm, LIES_NOW, entity, key)) return content;
    const tools = { draw: this.#draws.sequence(HOW, entity ^ key), sent: [], reader: to };
    const lie = LOG_LIES[this.#draws.below(LOG_LIES.length, WHICH, entity, key)]!;
    const isAnswer = content.kind === 'page';
    const said = (isAnswer ? content.page : content.question) as Members;
    const bent = (isAnswer ? lie.page : lie.ask)?.(said, tools);
    if (bent === undefined) return content;
    this.#mark(`lie: ${lie.name}`, from);
    return isAnswer ? { ...content, page: bent } : { ...content, question: bent };
  }

  #remember(from: Endpoint, content: Extract<Content, { kind: 'ask' | 'page' }>): Content {
    const page = content.kind === 'page' ? content.page : content.push;
    if (page !== null) {
      const sent = (this.#sent[from] ??= []);
      sent.push(page as Members);
      if (sent.length > REMEMBERED) sent.shift();
    }
    return content;
  }
}

function bentBy(
  { page, ask }: Lie,
  content: Extract<Content, { kind: 'ask' | 'page' }>,
  tools: Tools,
): Extract<Content, { kind: 'ask' | 'page' }> | undefined {
  if (content.kind === 'page') {
    const bent = page?.(content.page as Members, tools);
    return bent && { ...content, page: bent };
  }
  if (content.push !== null && page !== undefined) {
    const bent = page(content.push as Members, tools);
    if (bent !== undefined) return { ...content, push: bent };
  }
  const bent = ask?.(content.ask as Members, tools);
  return bent && { ...content, ask: bent };
}
