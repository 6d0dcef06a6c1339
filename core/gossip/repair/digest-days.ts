// A peer cannot compare a digest that starts before its own first day, which a wrong clock may have
// put far ahead. So our next digest for that peer starts on the same day as its last one.
// Invariant: a day that we have just sent is not sent again because it came back. Otherwise two nodes
// would pass it to each other long after its cause was gone.

export class DigestDays {
  readonly #byPeer = new Map<string, { sent: number; next: number }>();

  received(peer: string, day: number): void {
    const days = this.#of(peer);
    days.next = day > days.sent ? day : 0;
  }

  /** The earliest day on which our next digest for the peer may start. */
  take(peer: string): number {
    const days = this.#of(peer);
    [days.sent, days.next] = [days.next, 0];
    return days.sent;
  }

  /** Forgets nodes that are no longer members. */
  prune(members: { has(peer: string): boolean }): void {
    for (const peer of this.#byPeer.keys()) if (!members.has(peer)) this.#byPeer.delete(peer);
  }

  #of(peer: string): { sent: number; next: number } {
    return this.#byPeer.getOrInsert(peer, { sent: 0, next: 0 });
  }
}
