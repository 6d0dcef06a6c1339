// The URLs that this node stays in contact with, which node answers at each, and when to send a
// handshake to those that are unidentified.
// Invariant: a handshake is scheduled for exactly the unidentified and the probed URLs, until `stop`.

import { Rounds } from './rounds.ts';

/** What is known about a configured URL. */
interface Contact {
  /** The node that sent a handshake for this URL, which may be this node itself. */
  readonly node: string | undefined;
  /** The node that was there before the URL stopped answering, or before this start. */
  readonly formerly?: string | undefined;
  /** Consecutive failed handshakes. */
  readonly failures: number;
}

const UNIDENTIFIED: Contact = { node: undefined, failures: 0 };

export class Contacts {
  readonly handshakes: Rounds;
  #contacts: Map<string, Contact>;
  #probes: readonly string[] = [];
  #isStopped = false;

  constructor(urls: readonly string[], intervalMs: number, seed: number) {
    this.#contacts = new Map(urls.map((url) => [url, UNIDENTIFIED]));
    this.handshakes = new Rounds({ peers: urls, intervalMs, fanOut: 0 }, seed);
  }

  get size(): number {
    return this.#contacts.size;
  }

  get unidentified(): readonly string[] {
    return this.#urlsWhere(({ node }) => node === undefined);
  }

  get unanswered(): readonly string[] {
    return this.#urlsWhere(({ failures, formerly }) => failures > 0 || formerly !== undefined);
  }

  #urlsWhere(isWanted: (contact: Contact) => boolean): readonly string[] {
    const urls: string[] = [];
    for (const [url, contact] of this.#contacts) if (isWanted(contact)) urls.push(url);
    return urls;
  }

  has(url: string): boolean {
    return this.#contacts.has(url);
  }

  /** The URL at which a node answers now. */
  identifiedUrlOf(node: string): string | undefined {
    for (const [url, contact] of this.#contacts) if (contact.node === node) return url;
    return undefined;
  }

  /** The URL at which a node answers, or last answered. */
  urlOf(node: string): string | undefined {
    for (const [url, contact] of this.#contacts) {
      if ((contact.node ?? contact.formerly) === node) return url;
    }
    return undefined;
  }

  /** Replaces the URLs, and keeps what is known about those that stay. */
  configure(urls: readonly string[]): void {
    this.#contacts = new Map(urls.map((url) => [url, this.#contacts.get(url) ?? UNIDENTIFIED]));
    this.#plan();
  }

  /** Notes which node was at a URL before this start. A handshake still has to confirm it. */
  recall(url: string, node: string): void {
    if (this.unidentified.includes(url)) this.#set(url, { ...UNIDENTIFIED, formerly: node });
  }

  /** Notes a handshake. `isIncoming`: the node called us, and only claims to be at this URL. */
  met(url: string, node: string, isIncoming: boolean): void {
    const contact = this.#contacts.get(url);
    if (contact === undefined) return;
    const known = contact.node ?? contact.formerly;
    const isClaim = isIncoming && known !== undefined && known !== node;
    // If a caller claims another node's URL, verify that with a handshake of our own.
    this.#set(url, isClaim ? UNIDENTIFIED : { node, failures: 0 });
  }

  /** Notes a failed handshake. Returns the number of failures, if no node was ever found there. */
  missed(url: string, monoMs: number): number | undefined {
    this.handshakes.failed(url, monoMs);
    const contact = this.#contacts.get(url);
    if (contact === undefined || (contact.node ?? contact.formerly) !== undefined) return undefined;
    const failures = contact.failures + 1;
    this.#set(url, { ...contact, failures });
    return failures;
  }

  /** Checks again which node is at a node's URL. */
  recheck(node: string): void {
    for (const [url, contact] of this.#contacts) {
      if (contact.node === node) this.#set(url, { ...UNIDENTIFIED, formerly: node });
    }
  }

  /** Replaces the URLs that get handshakes although they are not configured. */
  probe(urls: readonly string[]): void {
    this.#probes = urls.filter((url) => !this.has(url));
    this.#plan();
  }

  /** Ends all handshakes, permanently. */
  stop(): void {
    this.#isStopped = true;
    this.#plan();
  }

  #set(url: string, contact: Contact): void {
    this.#contacts.set(url, contact);
    this.#plan();
  }

  #plan(): void {
    this.handshakes.keep(this.#isStopped ? [] : [...this.unidentified, ...this.#probes]);
  }
}
