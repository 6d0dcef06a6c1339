// The peer channel of one simulated process, in place of io/peer/channel. It fakes the cryptography:
// a key is a name, and a message opens if the names match. Every rule is the product's (core/channel).

import type { Hello, LocalNode } from '../../core/channel/admission.ts';
import { ChannelRefusal, type RefusalName, refuse } from '../../core/channel/refusal.ts';
import type { Secret } from '../../core/channel/secrets.ts';
import {
  type Expected,
  type FastHeader,
  type SealedHeader,
  Sessions,
} from '../../core/channel/sessions.ts';
import { type ClusterSecret, isEnforced } from './cluster-secret.ts';
import type { Environment } from './environment.ts';
import type { Envelope } from './message.ts';
import { type NodeKeys, opens } from './node-keys.ts';

export interface ChannelOwner extends Omit<LocalNode, 'secrets'> {
  readonly index: number;
  readonly secret: ClusterSecret;
  keys(): NodeKeys;
}

const MARKS: { readonly [name in RefusalName]?: string } = {
  removed: 'a message was refused: removed',
  sender: 'a message was refused: not a member',
  decryption: 'a message was refused: retired KEM key',
  boot: 'a message was refused: sent before a restart',
  secret: 'a message was refused: outdated cluster secret',
  replay: 'a message was refused: replayed',
  freshness: 'a message was refused: clocks differ',
  'no-fast-key': 'a message was refused: no session key',
};

/** Its methods throw a ChannelRefusal, so call them within `attempt`. */
export class Channel {
  readonly sessions: Sessions;
  readonly #env: Environment;
  readonly #owner: ChannelOwner;

  constructor(env: Environment, owner: ChannelOwner) {
    let keys = 0;
    const newKey = (): string => `${owner.process}/${++keys}`;
    const secrets = (): readonly Secret[] =>
      owner.secret.inUse.map((fingerprint) => ({
        fingerprint,
        isEnforced: isEnforced(fingerprint),
      }));
    const skewToleranceMs = env.options.clockToleranceSecs * 1000;
    this.sessions = new Sessions({ ...owner, newKey, secrets }, { skewToleranceMs });
    this.#env = env;
    this.#owner = owner;
  }

  /** Returns the result, or the reason for a refusal, which it also marks. */
  attempt<T extends object | void>(work: () => T): T | RefusalName {
    try {
      return work();
    } catch (error) {
      if (!(error instanceof ChannelRefusal)) throw error;
      const mark = MARKS[error.refusal];
      if (mark !== undefined) this.#env.mark(mark, this.#owner.index);
      return error.refusal;
    }
  }

  seal(header: SealedHeader): Envelope {
    const proofs = this.#owner.secret.inUse.filter(isEnforced);
    return { header, proofs, sealedTo: this.sessions.admission.members.get(header.to)!.kem };
  }

  open(expected: Expected, { header, proofs, sealedTo }: Envelope, url?: string): void {
    const what = expected.kind === 'ask' ? 'request' : 'response';
    this.sessions.admission.requireSender(expected.from, what);
    if (!opens(this.#owner.keys(), sealedTo)) refuse('decryption');
    this.sessions.acceptSealed(expected, { header, proves: (one) => proofs.includes(one) }, url);
  }

  openFast(from: string, header: FastHeader): void {
    const { key, boot } = header.session;
    this.sessions.admission.requireSender(from, 'request');
    const session = this.sessions.findSession(from, (one) => one.key === key && one.boot === boot);
    this.sessions.acceptFast(session, header);
  }

  answerHandshake(theirs: Hello, secret: string): Hello {
    if (!this.#owner.secret.inUse.includes(secret)) refuse('identity');
    return this.sessions.admission.answer(theirs, secret);
  }
}

/** Stands for the hash of a sealed request. */
export function hashOf({ header }: Envelope): string {
  return `${header.boot} ${header.number}`;
}
