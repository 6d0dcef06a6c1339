// The state that a feature keeps on one node and shares between its routes, jobs and checks. As with the
// core's slots, the node holds it without importing the feature.

declare module './jobs.ts' {
  interface JobContext {
    readonly slots: Slots;
  }
}

declare module '../api/route.ts' {
  interface ServerSide {
    readonly slots: Slots;
  }
}

declare module '../health/check.ts' {
  interface CheckContext {
    readonly slots: Slots;
  }
}

export class Slots {
  readonly #instances = new Map<unknown, unknown>();

  /** This node's instance of the class, which is created on first use. */
  get<T>(type: new () => T): T {
    return this.#instances.getOrInsertComputed(type, () => new type()) as T;
  }
}
