// Remembers which notifications were sent: in replicated records, and in memory until those can be
// written. A stream is the notifications of one channel about the cluster, or about one node.
// Invariant: a database that is down or hangs never holds up a notification. It can only cause a repeat.

import { NOTICE } from '../../../core/features/acme/records/kinds.ts';
import {
  type Delivery,
  type DueCommand,
  decideNotices,
} from '../../../core/features/notifications/due.ts';
import { within } from '../../../io/timeout.ts';
import type { OperatorSide, OperatorView } from '../../node/engine.ts';

const TIMEOUT_MS = 5_000;
const PAGE = 50;

export class NotificationHistory {
  /** When notifications were sent that could not be recorded yet, by record ID. */
  readonly #unsaved = new Map<string, number>();
  /** The deliveries whose records have a later time, by record ID, until their cause ends. */
  readonly #postdated = new Map<string, Delivery>();

  /** The IDs of the notifications that were sent, and whose cause has not been seen to end. */
  async unresolved(view: OperatorView, stream: string): Promise<readonly string[]> {
    const prefix = `${stream}/`;
    const stored = (await attempt(view, (node) => storedUnresolved(node, prefix))) ?? [];
    const ids = [...stored, ...this.#unsaved.keys()].filter((id) => id.startsWith(prefix));
    return ids.map((id) => id.slice(prefix.length));
  }

  async decide(view: OperatorView, stream: string, readings: DueCommand['readings']) {
    const command = { way: stream, readings, unsaved: Object.fromEntries(this.#unsaved) };
    const result = await attempt(view, (node) => node.command({ kind: 'due-notices', ...command }));
    return result?.ok ? result.value : decideNotices(command);
  }

  markSent(stream: string, id: string, delivery: Delivery): void {
    const key = `${stream}/${id}`;
    this.#unsaved.set(key, delivery.recordedMs);
    if (delivery.recordedMs > delivery.atMs) this.#postdated.set(key, delivery);
    else this.#postdated.delete(key);
  }

  postdated(stream: string, id: string): Delivery | undefined {
    return this.#postdated.get(`${stream}/${id}`);
  }

  /** Records what was sent, and when each cause in `over` ended. A later run retries the rest. */
  async save(view: OperatorView, stream: string, over: ReadonlyMap<string, number>): Promise<void> {
    const note = async (id: string, what: 'told' | 'over', atMs: number): Promise<boolean> => {
      const command = { kind: 'note-notices', ids: [id], what, atMs } as const;
      return (await attempt(view, (node) => node.command(command)))?.ok === true;
    };
    for (const [id, atMs] of [...this.#unsaved]) {
      if (!(await note(id, 'told', atMs))) return;
      if (this.#unsaved.get(id) === atMs) this.#unsaved.delete(id);
    }
    for (const [id, atMs] of over) {
      if (!(await note(`${stream}/${id}`, 'over', atMs))) return;
      this.#postdated.delete(`${stream}/${id}`);
    }
  }
}

/** Undefined if the database fails or hangs. */
async function attempt<T>(
  view: OperatorView,
  work: (node: OperatorSide) => Promise<T>,
): Promise<T | undefined> {
  return view === 'stopped' ? undefined : within(TIMEOUT_MS, work(view)).catch(() => undefined);
}

/** The last page may reach beyond the prefix. */
async function storedUnresolved({ records }: OperatorSide, prefix: string): Promise<string[]> {
  const ids: string[] = [];
  let afterId: string | undefined = prefix;
  while (afterId?.startsWith(prefix)) {
    const page = await records.select({ kind: NOTICE.name, afterId, limit: PAGE });
    for (const notice of page) {
      const isOpen = (NOTICE.read(notice, 'told') ?? 0) > (NOTICE.read(notice, 'over') ?? 0);
      if (isOpen) ids.push(notice.id);
    }
    afterId = page[PAGE - 1]?.id;
  }
  return ids;
}
