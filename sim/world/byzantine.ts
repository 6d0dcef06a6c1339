// Byzantine members. They run the honest core, but their outgoing messages are mutated, and their
// valid keys make peers accept them. When faults stop they are cut off and removed, as operators
// would do with a node that the logs implicate.
// Invariant: whether and how a message is mutated is keyed by its link and send time. The mutations
// are in byzantine-messages.ts; the application supplies those of polls.

import { isJsonObject } from '../../core/lib/json.ts';
import { type Draws, stream } from '../lib/prng.ts';
import { isByzantine } from '../plan/members.ts';
import type { Options } from '../plan/options.ts';
import type { Endpoint } from '../plan/plan.ts';
import { LIES, type Lie, type Members, type PollLies, type Tools } from './byzantine-messages.ts';
import type { Content, ContentOf } from './message.ts';

const LIES_NOW = stream('liar.lies');
const WHICH = stream('liar.which');
const HOW = stream('liar.how');
/** How many sent deltas a Byzantine node remembers. */
const REMEMBERED = 20;

type SyncContent = ContentOf<'ask' | 'page'>;

export interface Altered {
  readonly content: Content;
  /** The name of the mutation. */
  readonly lie: string;
}

export class ByzantineNodes {
  readonly #options: Options;
  readonly #draws: Draws;
  readonly #mark: (name: string, node: number) => void;
  readonly #pollLies: PollLies;
  readonly #sent: Members[][] = [];
  #areSilent = false;

  constructor(
    options: Options,
    draws: Draws,
    mark: (name: string, node: number) => void,
    pollLies: PollLies = { lies: [], isAnswer: () => false },
  ) {
    this.#pollLies = pollLies;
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

  /**
   * What to send instead of `content`, if anything. `key` identifies the message on its link. The
   * first `planned` lie that fits the message is used, or else a random one at the rate `liesPpm`.
   */
  alter(
    { from, to }: { readonly from: Endpoint; readonly to: Endpoint },
    content: Content,
    key: number,
    planned: readonly string[],
  ): Altered | undefined {
    if (!isByzantine(from, this.#options)) return undefined;
    if (content.kind !== 'ask' && content.kind !== 'page' && content.kind !== 'poll') {
      return undefined;
    }
    const isPoll =
      content.kind === 'poll' ||
      (content.kind === 'page' &&
        isJsonObject(content.page) &&
        this.#pollLies.isAnswer(content.page));
    const entity = from * this.#options.nodes + to;
    for (const lie of this.#candidates(isPoll ? this.#pollLies.lies : LIES, planned, entity, key)) {
      const draw = this.#draws.sequence(HOW, entity ^ key);
      const tools = { draw, sent: this.#sent[from] ?? [], reader: to };
      const altered = alteredBy(lie, content, tools);
      if (altered === undefined) continue;
      this.#mark(`lie: ${lie.name}`, from);
      if (!isPoll) this.#remember(from, altered as SyncContent);
      return { content: altered, lie: lie.name };
    }
    if (!isPoll) this.#remember(from, content as SyncContent);
    return undefined;
  }

  #candidates(
    table: readonly Lie[],
    planned: readonly string[],
    entity: number,
    key: number,
  ): readonly Lie[] {
    const lies = table.filter(({ name }) => planned.includes(name));
    if (!this.#draws.chance(this.#options.liesPpm, LIES_NOW, entity, key)) return lies;
    return [...lies, table[this.#draws.below(table.length, WHICH, entity, key)]!];
  }

  #remember(from: Endpoint, content: SyncContent): void {
    const page = content.kind === 'page' ? content.page : content.push;
    if (page === null) return;
    const sent = (this.#sent[from] ??= []);
    sent.push(page as Members);
    if (sent.length > REMEMBERED) sent.shift();
  }
}

/** Undefined if the lie does not fit the message. */
function alteredBy(
  { page, ask }: Lie,
  content: SyncContent | ContentOf<'poll'>,
  tools: Tools,
): Content | undefined {
  if (content.kind === 'poll') {
    const question = ask?.(content.question as Members, tools);
    return question && { ...content, question };
  }
  if (content.kind === 'page') {
    const altered = page?.(content.page as Members, tools);
    return altered && { ...content, page: altered };
  }
  const push = content.push === null ? undefined : page?.(content.push as Members, tools);
  if (push !== undefined) return { ...content, push };
  const altered = ask?.(content.ask as Members, tools);
  return altered && { ...content, ask: altered };
}
