// Assertions about our own code. They are on in production, because a CA that continues in an
// impossible state is worse than one that stops and restarts from its durable state.
// Never here: errors caused by a client, a peer or the configuration.

/** Signals a bug in Akamu. Only the driver catches it, and then stops the node. */
export class AssertionFailure extends Error {
  override readonly name = 'AssertionFailure';
}

/** Throws unless `condition` holds. */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionFailure(message);
}

/** Marks a branch that the compiler proves unreachable, and guards it at run time. */
export function unreachable(value: never): never {
  throw new AssertionFailure(`unreachable: ${JSON.stringify(value)}`);
}
