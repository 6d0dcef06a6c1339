// A member with valid keys that sends whatever a test wants through the real channel: it joins with
// the CA's key like any node, and has no core that would keep it honest.
// Invariant: its messages are authentic, and only their contents are false.

import { randomBytes } from 'node:crypto';
import { REFUSALS } from '../../core/channel/refusal.ts';
import type { Json } from '../../core/lib/json.ts';
import {
  BOOT_HEADER,
  type Channel,
  NODE_ID_HEADER,
  type Sent,
} from '../../io/peer/channel/channel.ts';
import { openChannel } from '../../io/peer/channel/open-channel.ts';
import { PeerClient, type PeerResponse } from '../../io/peer/https-client.ts';
import { makeNodeKeys } from '../../io/peer/identity/node-keys.ts';
import { GOSSIP_PATHS, type GossipPathName } from '../../io/peer/paths.ts';
import { firstSecret } from '../ca/files/cluster-secret-file.ts';
import { openCa } from '../ca/testing/open-ca.ts';
import { configOf } from './installation.ts';

const LIMITS = {
  skewToleranceMs: 60_000,
  maxAgeMs: 60_000,
  sealedBytes: 16 * 1024 * 1024,
  inflatedBytes: 64 * 1024 * 1024,
};

export class Liar {
  readonly node: string;
  readonly #channel: Channel;
  readonly #client = new PeerClient();

  /** `directory` is the members' directory, which has the CA key. It does not listen at `url`. */
  constructor(directory: string, { url = 'http://127.0.0.1:9', nowMs = Date.now } = {}) {
    const authority = openCa(configOf(directory).ca.at(-1)! as Parameters<typeof openCa>[0], {
      nowMs: Date.now(),
      random: (length) => new Uint8Array(randomBytes(length)),
    });
    this.#channel = openChannel({
      keys: makeNodeKeys(url, Date.now()),
      secrets: firstSecret(authority.issuer.key).rotations,
      nowMs,
      limits: LIMITS,
    });
    this.node = this.#channel.node;
  }

  /** Joins the cluster, and returns the ID of the node that it called. */
  async join(url: string): Promise<string> {
    const introduction = this.#channel.introduce(url);
    const answer = await this.#post('identity', url, introduction.body);
    const victim = this.#channel.concludeHandshake(introduction, answer.body);
    this.#channel.members({ members: [victim], removed: [], leaving: [] });
    this.#channel.noteBoot(victim.node, headerOf(answer, BOOT_HEADER));
    return victim.node;
  }

  /** Sends a sync request with a page. Returns the response's page, or else its status. */
  async sync(
    url: string,
    victim: string,
    request: Json,
    push: Json | null,
  ): Promise<Json | number> {
    for (let isSecond = false; ; isSecond = true) {
      const sent: Sent = await this.#channel.sealSync(victim, request, push);
      const answer = await this.#post('sync', url, sent.body);
      if (answer.status === REFUSALS.boot.status && !isSecond) {
        this.#channel.noteBoot(victim, headerOf(answer, BOOT_HEADER));
      } else if (answer.status !== 200) return answer.status;
      else return this.#channel.openAnswer(sent, headerOf(answer, NODE_ID_HEADER), answer.body);
    }
  }

  async close(): Promise<void> {
    this.#client.close();
    await this.#channel.close();
  }

  #post(name: GossipPathName, url: string, body: Uint8Array): Promise<PeerResponse> {
    const { path, type, maxBytes, timeoutMs } = GOSSIP_PATHS[name];
    const headers = {
      'Content-Type': type,
      [NODE_ID_HEADER]: this.node,
      [BOOT_HEADER]: this.#channel.boot,
    };
    return this.#client.post({ url, path, headers, body, timeoutMs, maxBytes });
  }
}

function headerOf({ headers }: PeerResponse, name: string): string | undefined {
  const header = headers[name.toLowerCase()];
  return typeof header === 'string' ? header : undefined;
}
