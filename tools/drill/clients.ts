// ACME clients that keep ordering certificates while the drill changes the CA.
// Invariant: a flow fails on any answer that a real client would not retry, such as a 503.

import { setTimeout as sleep } from 'node:timers/promises';
import { makeCsr } from '../rig/csr.ts';
import { Session, type Signer, type Traffic } from '../rig/session.ts';
import { SigningKey } from '../rig/signing-key.ts';

/** A root that must accept new certificates, with their default or their alternate chain. */
export interface Trust {
  readonly name: string;
  readonly rootPem: string;
  readonly chain: 'chain' | 'alternate';
}

export interface Issued {
  readonly chain: string;
  readonly alternate: string;
  /** What was required from the start of its flow to the end. */
  readonly trusts: readonly Trust[];
}

interface Resource {
  readonly status: string;
  readonly authorizations: readonly string[];
  readonly challenges: readonly { type: string; url: string; token: string }[];
  readonly finalize: string;
  readonly certificate: string;
}

const CLIENTS = 3;
/** Keeps the drill cheap; what matters is that flows are in flight during every change. */
const PAUSE_MS = 1_500;
const POLL_MS = 100;
const MAX_POLLS = 600;

export class Clients {
  readonly issued: Issued[] = [];
  readonly failures: string[] = [];
  trusts: readonly Trust[] = [];
  readonly #keyAuthorizations: Map<string, string>;
  readonly #running: Promise<unknown>;
  #isStopped = false;
  #isPaused = false;
  readonly #flows = new Set<Promise<void>>();

  constructor(directoryUrl: string, keyAuthorizations: Map<string, string>) {
    this.#keyAuthorizations = keyAuthorizations;
    const traffic: Traffic = {
      enter: async () => {},
      leave: () => {},
      accepted: () => {},
      troubled: (by, detail) => by === 'badNonce' || this.failures.push(`${by}: ${detail}`),
    };
    const sessions = Array.from({ length: CLIENTS }, () => new Session(directoryUrl, traffic));
    this.#running = Promise.all(sessions.map((session, index) => this.#run(session, index)));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  /** Runs an action between flows: those in flight end first, and none starts meanwhile. */
  async pauseFor(action: () => Promise<void>): Promise<void> {
    this.#isPaused = true;
    await Promise.all(this.#flows);
    await action();
    this.#isPaused = false;
  }

  async #run(session: Session, index: number): Promise<void> {
    let account: Signer | undefined;
    const attempt = async (name: string): Promise<void> => {
      try {
        account ??= await register(session);
        await this.#order(session, account, name);
      } catch (error) {
        this.failures.push((error as Error).message);
      }
    };
    for (let number = 0; !this.#isStopped; number++) {
      if (!this.#isPaused) {
        const flow = attempt(`c${index}-${number}.drill.test`);
        this.#flows.add(flow);
        await flow;
        this.#flows.delete(flow);
      }
      await sleep(PAUSE_MS);
    }
    session.close();
  }

  async #order(session: Session, account: Signer, name: string): Promise<void> {
    const before = this.trusts;
    const post = async (url: string, payload?: object) => {
      const answer = await session.post(account, url, payload);
      if (answer.status >= 300) throw new Error(`${url}: ${answer.status} ${answer.body}`);
      return answer;
    };
    const read = async (url: string): Promise<Resource> => JSON.parse((await post(url)).body);
    const until = async (url: string, status: string): Promise<Resource> => {
      for (let polls = 0; ; polls++) {
        const found = await read(url);
        if (found.status === status) return found;
        if (found.status === 'invalid' || polls > MAX_POLLS) throw new Error(JSON.stringify(found));
        await sleep(POLL_MS);
      }
    };
    const identifiers = [{ type: 'dns', value: name }];
    const { location, body } = await post((await session.directory()).newOrder, { identifiers });
    const order: Resource = JSON.parse(body);
    const { challenges } = await read(order.authorizations[0]!);
    const { url, token } = challenges.find(({ type }) => type === 'http-01')!;
    this.#keyAuthorizations.set(token, `${token}.${account.key.thumbprint}`);
    await post(url, {});
    await until(location, 'ready');
    await post(order.finalize, { csr: Buffer.from(makeCsr(name)).toString('base64url') });
    const { certificate } = await until(location, 'valid');
    const chain = (await post(certificate)).body;
    const hasAlternate = before.some((trust) => trust.chain === 'alternate');
    const other = certificate.replace(/\?|$/, '/alternate$&');
    const alternate = hasAlternate ? (await post(other)).body : '';
    const trusts = before.filter((trust) => this.trusts.includes(trust));
    this.issued.push({ chain, alternate, trusts });
  }
}

async function register(session: Session): Promise<Signer> {
  const key = new SigningKey();
  const { newAccount } = await session.directory();
  const { location } = await session.post({ key }, newAccount, { termsOfServiceAgreed: true });
  return { key, kid: location };
}
