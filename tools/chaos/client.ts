// A client that repeats typical ACME operations while faults are injected, and records the
// responses in the ledger.
// Invariant: a request is recorded before it is sent, and its response afterwards. So a lost
// response allows both outcomes, and a received one allows only one.

import { X509Certificate } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { withContext } from '../rig/failures.ts';
import type { Prng } from '../rig/prng.ts';
import { type AcmeResponse, type RetriedOutage, Session } from '../rig/session.ts';
import { SigningKey } from '../rig/signing-key.ts';
import { TransientError } from '../rig/verdict.ts';
import { Ended, type Gate } from './gate.ts';
import type { Account, Certificate, ChallengeBody, Ledger, Resource } from './ledger.ts';

export interface ClientEnvironment {
  readonly directoryUrl: string;
  readonly gate: Gate;
  readonly ledger: Ledger;
  /** The key authorizations that the shared web server serves, by token. */
  readonly keyAuthorizations: Map<string, string>;
  readonly observer: FlowObserver | undefined;
}

export interface FlowObserver {
  /** Resolves when the flow may start, with the function to call at its end. */
  beginFlow(): Promise<(outcome: FlowOutcome) => void>;
}

export interface FlowOutcome {
  /** Why the client gave up. */
  readonly error: Error | undefined;
  readonly outages: readonly RetriedOutage[];
}

interface Issued {
  readonly certificate: Certificate;
  readonly key: SigningKey;
}

/** The server rejected a valid request, or never completed it. */
class Broken extends Error {}

type Names = readonly { readonly type: 'dns'; readonly value: string }[];

/** Orders of one account are listed on one page (RFC 8555 §7.1.2.1). */
const ORDERS_PER_ACCOUNT = 60;
/** With their pauses, 15 seconds. A count, because time spent in slow requests must not use it up. */
const MAX_POLLS = 155;
const FIRST_POLL_MS = 10;
const MAX_POLL_MS = 100;
const REVOCATION_REASONS = 6;

export class Client {
  readonly #environment: ClientEnvironment;
  readonly #prng: Prng;
  readonly #name: string;
  readonly #session: Session;
  #account: Account | undefined;
  #orders = 0;
  #nameCount = 0;
  #lastNames: Names | undefined;
  #flows = 0;

  constructor(environment: ClientEnvironment, prng: Prng, name: string) {
    this.#environment = environment;
    this.#prng = prng;
    this.#name = name;
    this.#session = new Session(environment.directoryUrl, { hooks: environment.gate });
  }

  /** Completed flows. */
  get flows(): number {
    return this.#flows;
  }

  /** Runs until the gate ends it. */
  async run(): Promise<void> {
    for (;;) {
      const endFlow = await this.#environment.observer?.beginFlow();
      // Requests are forwarded to the issuer of their nonce, so a chain of nonces sticks to one node.
      this.#session.forgetNonce();
      try {
        await this.#doSomething();
        this.#flows++;
        endFlow?.({ error: undefined, outages: this.#session.takeOutages() });
      } catch (error) {
        if (error instanceof Ended) return;
        endFlow?.({ error: error as Error, outages: this.#session.takeOutages() });
        this.#environment.ledger.fail(withContext(this.#name, error as Error));
        // Whatever this account was in the middle of, the next one starts afresh.
        this.#account = undefined;
        if (!(error instanceof Broken || error instanceof TransientError)) throw error;
      }
    }
  }

  close(): void {
    this.#session.close();
  }

  async #doSomething(): Promise<void> {
    const account = await this.#currentAccount();
    const choice = this.#prng.between(0, 99);
    if (choice < 45) await this.#issue(account);
    else if (choice < 70) await this.#revoke(account, await this.#issue(account));
    else if (choice < 78) await this.#order(account, this.#names());
    else if (choice < 84) await this.#giveUpAuthorization(account);
    else if (choice < 91) await this.#changeContacts(account);
    else if (choice < 96) await this.#changeKey(account);
    else await this.#deactivate(await this.#register());
  }

  async #currentAccount(): Promise<Account> {
    if (this.#account === undefined || this.#orders >= ORDERS_PER_ACCOUNT) {
      this.#account = await this.#register();
      this.#orders = 0;
      this.#lastNames = undefined;
    }
    return this.#account;
  }

  async #register(): Promise<Account> {
    const { newAccount } = await this.#session.directory();
    const key = new SigningKey();
    const contact = [`mailto:${this.#name}@example.test`];
    const payload = { termsOfServiceAgreed: true, contact };
    const answer = await this.#session.post({ key }, newAccount, payload);
    // A retry finds the account that the first attempt created.
    this.#require(answer, answer.isFirstTry ? [201] : [201, 200], 'new-account');
    const account: Account = {
      url: answer.location,
      key,
      nextKey: undefined,
      retiredKeys: [],
      contacts: JSON.stringify(contact),
      requestedContacts: [],
      status: 'valid',
    };
    const { ledger } = this.#environment;
    ledger.accounts.set(account.url, account);
    ledger.touched.add(account.url);
    return account;
  }

  /** Runs from new-order to the download, and returns the certificate and its key. */
  async #issue(account: Account): Promise<Issued> {
    const reused = this.#prng.chance(15) ? this.#lastNames : undefined;
    const names = reused ?? this.#names();
    const order = await this.#order(account, names);
    for (const url of fixed<string[]>(order, 'authorizations')) {
      await this.#prove(account, order, url);
    }
    const key = new SigningKey();
    const finalize = fixed<string>(order, 'finalize');
    const answer = await this.#post(account, finalize, { csr: key.csr(names) });
    this.#require(answer, [200], 'finalize');
    this.#environment.ledger.see('order', order.url, account, answer.body);
    // Most clients poll the order again, whatever finalize returned.
    await this.#read(account, 'order', order.url);
    await this.#until(account, order, ['valid']);
    this.#lastNames = names;
    const url = fixed<string>(order, 'certificate');
    const download = await this.#post(account, order.certificate ?? url);
    this.#require(download, [200], 'certificate');
    const { serialNumber } = new X509Certificate(download.body);
    const { ledger } = this.#environment;
    return { certificate: ledger.seeCertificate(url, account, download.body, serialNumber), key };
  }

  async #order(account: Account, names: Names): Promise<Resource> {
    const { newOrder } = await this.#session.directory();
    const answer = await this.#post(account, newOrder, { identifiers: names });
    this.#require(answer, [201], 'new-order');
    this.#orders++;
    return this.#environment.ledger.see('order', answer.location, account, answer.body);
  }

  async #prove(account: Account, order: Resource, url: string): Promise<void> {
    const authorization = await this.#read(account, 'authorization', url);
    if (authorization.status === 'valid') return;
    const token = fixed<string>(authorization, 'http-01 token');
    const { keyAuthorizations, ledger } = this.#environment;
    // RFC 8555 §8.1, with the key the account has now.
    keyAuthorizations.set(token, `${token}.${account.key.thumbprint}`);
    try {
      const answer = await this.#post(account, fixed<string>(authorization, 'http-01 url'), {});
      this.#require(answer, [200], 'challenge');
      ledger.seeChallenge(authorization, JSON.parse(answer.body) as ChallengeBody);
      await this.#until(account, authorization, ['valid']);
    } catch (error) {
      // Later probes find nothing.
      order.mayFail = true;
      authorization.mayFail = true;
      throw error;
    } finally {
      keyAuthorizations.delete(token);
    }
  }

  async #revoke(account: Account, { certificate, key }: Issued): Promise<void> {
    const { revokeCert } = await this.#session.directory();
    const payload = {
      certificate: new X509Certificate(certificate.pem).raw.toString('base64url'),
      reason: this.#prng.between(0, REVOCATION_REASONS - 1),
    };
    certificate.revocation = 'asked';
    const byItself = this.#prng.chance(50);
    const answer = byItself
      ? await this.#session.post({ key }, revokeCert, payload)
      : await this.#post(account, revokeCert, payload);
    const wasDone = answer.problem === 'alreadyRevoked' && !answer.isFirstTry;
    if (!wasDone) this.#require(answer, [200], 'revoke-cert');
    certificate.revocation = 'acknowledged';
    this.#environment.ledger.touched.add(certificate.url);
  }

  /** Deactivates an authorization of a new order, before or after it is valid. */
  async #giveUpAuthorization(account: Account): Promise<void> {
    const order = await this.#order(account, this.#names());
    const [url = ''] = fixed<string[]>(order, 'authorizations');
    if (this.#prng.chance(50)) await this.#prove(account, order, url);
    const authorization = await this.#read(account, 'authorization', url);
    authorization.mayFail = true;
    order.mayFail = true;
    const answer = await this.#post(account, url, { status: 'deactivated' });
    this.#require(answer, [200], 'deactivation of an authorization');
    this.#environment.ledger.see('authorization', url, account, answer.body);
    await this.#until(account, order, ['invalid']);
  }

  async #changeContacts(account: Account): Promise<void> {
    const contact = [`mailto:${this.#name}-${this.#prng.between(1, 1_000_000)}@example.test`];
    const contacts = JSON.stringify(contact);
    account.requestedContacts.push(contacts);
    const answer = await this.#post(account, account.url, { contact });
    this.#require(answer, [200], 'change of contacts');
    const shown = JSON.stringify((JSON.parse(answer.body) as { contact: unknown }).contact);
    const { ledger } = this.#environment;
    ledger.check(shown === contacts, () => `${account.url} took ${contacts} and shows ${shown}`);
    account.contacts = contacts;
    account.requestedContacts = [];
    ledger.touched.add(account.url);
  }

  async #changeKey(account: Account): Promise<void> {
    const { keyChange } = await this.#session.directory();
    const next = new SigningKey();
    const payload = { account: account.url, oldKey: account.key.jwk };
    const inner = next.jws({ jwk: next.jwk }, keyChange, undefined, payload);
    account.nextKey = next;
    const answer = await this.#post(account, keyChange, inner);
    if (answer.status !== 200 && !answer.isFirstTry) {
      // If the first attempt succeeded, the old key is now rejected, so check with the new one.
      const look = await this.#session.post({ key: next, kid: account.url }, account.url);
      this.#require(look, [200], 'look with the new key');
    } else this.#require(answer, [200], 'key-change');
    account.retiredKeys.push(account.key);
    account.key = next;
    account.nextKey = undefined;
    // Authorizations validated with the old key still belong to the account.
    this.#environment.ledger.touched.add(account.url);
  }

  async #deactivate(account: Account): Promise<void> {
    account.status = 'deactivation asked';
    const answer = await this.#post(account, account.url, { status: 'deactivated' });
    const wasDone = answer.problem === 'unauthorized' && !answer.isFirstTry;
    if (!wasDone) this.#require(answer, [200], 'deactivation of an account');
    account.status = 'deactivated';
    this.#environment.ledger.touched.add(account.url);
  }

  async #until(account: Account, resource: Resource, wanted: readonly string[]): Promise<void> {
    for (let polls = 1; !wanted.includes(resource.status); polls++) {
      if (polls > MAX_POLLS) {
        throw new Broken(`${resource.url} is ${resource.status} after ${MAX_POLLS} polls`);
      }
      await sleep(Math.min(polls * FIRST_POLL_MS, MAX_POLL_MS));
      await this.#read(account, resource.kind, resource.url);
      const isOver = resource.status === 'invalid' || resource.status === 'deactivated';
      if (isOver && !wanted.includes(resource.status)) {
        throw new Broken(`${resource.url} became ${resource.status}`);
      }
    }
  }

  async #read(account: Account, kind: Resource['kind'], url: string): Promise<Resource> {
    const answer = await this.#post(account, url);
    this.#require(answer, [200], kind);
    return this.#environment.ledger.see(kind, url, account, answer.body);
  }

  #post(account: Account, url: string, payload?: object): Promise<AcmeResponse> {
    return this.#session.post({ key: account.key, kid: account.url }, url, payload);
  }

  #require({ status, body }: AcmeResponse, expected: readonly number[], what: string): void {
    if (expected.includes(status)) return;
    throw new Broken(`${what}: HTTP ${status} ${body.slice(0, 300)}`);
  }

  #names(): Names {
    const count = this.#prng.chance(20) ? 3 : 1;
    return Array.from({ length: count }, () => {
      const value = `${this.#name}-${++this.#nameCount}.crash.test`;
      return { type: 'dns' as const, value };
    });
  }
}

function fixed<T>(resource: Resource, name: string): T {
  const text = resource.fixed.get(name);
  if (text === undefined) throw new Broken(`${resource.url} has no ${name}`);
  return JSON.parse(text) as T;
}
