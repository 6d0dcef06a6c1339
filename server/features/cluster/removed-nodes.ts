// Finds removed nodes that still serve, as two do that have removed each other: neither gets a notice.
// Invariant: it probes only a node's last URL, and only until `tombstone_ttl_secs` after its removal.

import { clusterEvent } from '../../../core/features/cluster/events.ts';
import { descriptorFromRecord, NODE } from '../../../core/gossip/members/descriptor.ts';
import { memberUrl } from '../../../core/gossip/members/replacement.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { within } from '../../../io/timeout.ts';
import { recordsWhere } from '../../api/find.ts';
import type { Config } from '../../config/config.ts';
import { findAudit } from '../audit/queries.ts';
import { findRunningNodes } from './running-nodes.ts';

/** How long a search may delay a status report. A later report gets its result. */
const WAIT_MS = 300;
const PAUSE_MS = 10_000;
/** Only the audit log has the time of a removal. */
const EVENT = clusterEvent({ kind: 'node-removed', node: '', by: undefined });
const REMOVALS = { words: [EVENT.name], chain: 'operators', limit: 64 } as const;

export class RemovedNodes {
  #serving: readonly string[] = [];
  /** By URL, since when every search has found a node serving there. */
  #sinceMs = new Map<string, number>();
  #dueMs = 0;
  /** By node ID: when it was removed, or 0 if the audit log does not say. */
  readonly #removedMs = new Map<string, number>();

  /** Returns their URLs. If a search fails, the previous result stands. */
  async findServing(reader: Reader | undefined, config: Config): Promise<readonly string[]> {
    if (reader && performance.now() >= this.#dueMs)
      await within(WAIT_MS, this.#update(reader, config));
    return this.#serving;
  }

  async #update(reader: Reader, config: Config): Promise<void> {
    this.#dueMs = Infinity;
    const urls = await this.#search(reader, config).catch(() => [...this.#sinceMs.keys()]);
    const nowMs = performance.now();
    this.#sinceMs = new Map(urls.map((url) => [url, this.#sinceMs.get(url) ?? nowMs]));
    // After an outage, a node may take an interval to learn of its removal.
    const untilMs = nowMs - config.gossip!.intervalSecs * 1000;
    this.#serving = urls.filter((url) => this.#sinceMs.get(url)! < untilMs);
    this.#dueMs = nowMs + PAUSE_MS;
  }

  async #search(reader: Reader, config: Config): Promise<readonly string[]> {
    const records = await recordsWhere(reader, NODE.name);
    const taken = records.map(memberUrl);
    const nodes = records.flatMap((record) => descriptorFromRecord(record) ?? []);
    const former = nodes.filter(({ url }) => !taken.includes(url));
    if (former.length === 0) return [];
    const sinceMs = Date.now() - config.gossip!.tombstoneTtlSecs * 1000;
    // A search by time ends at a line from a clock that was behind, so the first one has no limit.
    const isNew = former.some(({ node }) => !this.#removedMs.has(node));
    const { items } = await findAudit(reader, { ...REMOVALS, sinceMs: isNew ? 0 : sinceMs });
    for (const { node } of former) {
      const at = items.find(({ event }) => event['node'] === node)?.event.at;
      this.#removedMs.set(node, at ? Date.parse(at) : (this.#removedMs.get(node) ?? 0));
    }
    const recent = former.filter(({ node }) => this.#removedMs.get(node)! >= sinceMs);
    const urls = recent.map(({ url }) => url);
    const { serving } = await findRunningNodes(config, urls);
    return recent.filter(({ node }) => serving.has(node)).map(({ url }) => url);
  }
}
