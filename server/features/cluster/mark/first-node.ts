// Marks the first node's config file when another node joins, and keeps the peers in it current.
// Invariant: only a change of the members edits the file, so an upgrade or a restart never does. The
// file and the active configuration get the same change, so the operator's own edits stay pending.

import { isEstablishedIn } from '../../../../core/crdt/metadata.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { NODE } from '../../../../core/gossip/members/descriptor.ts';
import { memberUrl } from '../../../../core/gossip/members/replacement.ts';
import { errorMessage } from '../../../../core/lib/errors.ts';
import type { Log } from '../../../../io/log.ts';
import type { Batch, Store } from '../../../../io/store/store.ts';
import type { Config } from '../../../config/config.ts';
import type { GossipConfig } from '../../../config/node/gossip.ts';
import { scanRecords } from '../../../node/scan-records.ts';
import { EXISTING_CLUSTER, markFile, PEERS, readClusterFile } from './config-file.ts';

/** Tells the list that Akamu wrote from an operator's. Existing files depend on its spelling. */
const MANAGED = '# Akamu updates this list as nodes come and go, unless you delete this line.';

interface Ports {
  readonly config: () => Config;
  /** Makes these settings the active ones. */
  readonly apply: (gossip: GossipConfig) => void;
  readonly log: Log;
}

export class FirstNodeMarker {
  readonly #ports: Ports;
  /** The URLs that the members advertise, by node ID. */
  readonly #members = new Map<string, string>();
  #self = '';
  #isEstablished = false;
  /** The peers' URLs at the start or the last edit. A failed edit is part of the next one. */
  #saved: readonly string[] = [];
  #seen: readonly string[] = [];

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Call once the node has an ID, and before its core runs. */
  async begin(store: Pick<Store, 'meta' | 'select'>): Promise<void> {
    if (!this.#hasDiscovery) return;
    const metadata = await store.meta();
    this.#self = metadata.get('node')!;
    this.#isEstablished = isEstablishedIn(metadata);
    for await (const record of scanRecords(store, NODE.name)) this.#observe(record);
    this.#saved = this.#seen = this.#peerUrls();
  }

  noteCommit({ records, meta }: Batch): void {
    if (!this.#hasDiscovery) return;
    const nodes = records.filter(({ kind }) => kind === NODE.name);
    if (this.#isEstablished && nodes.length === 0) return;
    for (const record of nodes) this.#observe(record);
    // If all nodes of a new cluster were marked, each would wait for the others' data.
    this.#isEstablished ||= isEstablishedIn(meta);
    const urls = this.#peerUrls();
    if (!this.#isEstablished || urls.join() === this.#seen.join()) return;
    this.#seen = urls;
    // The core takes no input until the commit has been reported to it.
    queueMicrotask(() => this.#save(urls));
  }

  /** Without it, `peers` decides which nodes are called, and that is for the operator to say. */
  get #hasDiscovery(): boolean {
    return this.#ports.config().gossip?.discovery === true;
  }

  #observe(record: StoredRecord): void {
    const url = memberUrl(record);
    if (url === undefined) this.#members.delete(record.id);
    else this.#members.set(record.id, url);
  }

  /** A former identity of this node has the same URL. */
  #peerUrls(): readonly string[] {
    const own = this.#members.get(this.#self);
    return [...new Set(this.#members.values())].filter((url) => url !== own).sort();
  }

  #save(urls: readonly string[]): void {
    const { config, apply, log } = this.#ports;
    const { sourceFile, gossip } = config();
    const left = this.#saved.filter((url) => !urls.includes(url));
    const joined = urls.filter((url) => !this.#saved.includes(url));
    try {
      const file = readClusterFile(config());
      if (file === undefined || gossip === undefined) return;
      const isManaged = file.text.includes(MANAGED);
      const isFirst = [file.gossip, gossip].every(({ peers }) => peers.length === 0);
      if (!isManaged && !(isFirst && joined.length > 0)) return;
      const update = ({ peers }: GossipConfig): readonly string[] =>
        isFirst ? urls : [...new Set([...peers.filter((url) => !left.includes(url)), ...joined])];
      const peers = update(file.gossip);
      const mark = isFirst ? [EXISTING_CLUSTER] : [];
      markFile(file, [[PEERS, peers], ...mark], isManaged ? undefined : MANAGED);
      this.#saved = urls;
      apply({ ...gossip, peers: update(gossip), ...(isFirst && { existingCluster: true }) });
      log.info('config', "saved the cluster's members", {
        file: sourceFile,
        peers: peers.join(' '),
      });
    } catch (error) {
      // This is normal for a service, which cannot write its config file.
      const fields = { reason: errorMessage(error), fix: 'akamu status says what to change' };
      log.info('config', "cannot save the cluster's members", fields);
    }
  }
}
