// Requests in flight, by number. Entries come and go thousands of times a second.
// V8's Map replaces its table every few insertions, and the old one keeps its entries and points
// at the next. Once a table has reached the old generation, every table since, and whatever was in
// it, outlives the scavenger. So entries are boxes, emptied when a member leaves.
// Invariant: what has left is reachable from here no more.

export class InFlight<T> {
  readonly #boxes = new Map<number, { member: T | undefined }>();
  #lastTicket = 0;

  get size(): number {
    return this.#boxes.size;
  }

  /** Takes a member in; the ticket is for `take`. */
  add(member: T): number {
    this.#boxes.set(++this.#lastTicket, { member });
    return this.#lastTicket;
  }

  /** Lets the member go that came with this ticket; undefined when it has gone before. */
  take(ticket: number): T | undefined {
    const box = this.#boxes.get(ticket);
    if (box === undefined) return undefined;
    this.#boxes.delete(ticket);
    const { member } = box;
    box.member = undefined;
    return member;
  }

  /** Removes all members and returns them, oldest first. */
  takeAll(): readonly T[] {
    return this.tickets().map((ticket) => this.take(ticket) as T);
  }

  tickets(): readonly number[] {
    return [...this.#boxes.keys()];
  }

  /** The members, in the order they came. */
  members(): readonly T[] {
    return [...this.#boxes.values()].map(({ member }) => member as T);
  }
}
