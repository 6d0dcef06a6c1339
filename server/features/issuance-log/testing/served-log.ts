// An in-memory signed log, served as a node would serve it, with ways to tamper with it.

import type { LoggedEntry } from '../../../../core/features/issuance-log/rows.ts';
import { MemoryTiles } from '../../../../core/features/issuance-log/testing/memory-tiles.ts';
import { subtreeHash } from '../../../../core/features/issuance-log/tiles.ts';
import { sha256 } from '../../../../io/pki/crypto/primitives.ts';
import { generateCaKey } from '../../../../io/pki/x509/keys.ts';
import { answerTo, LOG_PATH, type LogView } from '../endpoints.ts';
import { type IssuanceLog, openIssuanceLog } from '../issuance-log.ts';

const LOG_URL = 'http://ca.example.com/ca/log';

/** The same seed gives the same key. */
export function testLog(seed = 1, id = '32473.1'): IssuanceLog {
  const key = generateCaKey('ml-dsa-44', (length) => new Uint8Array(length).fill(seed));
  return openIssuanceLog({ id, url: LOG_URL, intervalMs: 1000 }, { key, founder: 'n0' });
}

export class ServedLog {
  readonly log: IssuanceLog;
  readonly tiles = new MemoryTiles();
  readonly logged: LoggedEntry[] = [];
  note = '';
  #signed = 0;

  constructor(log: IssuanceLog = testLog()) {
    this.log = log;
  }

  append(...entries: readonly Uint8Array[]): this {
    return this.appendLogged(entries.map((entry) => ({ serial: '', entry })));
  }

  /** Entries that stand for certificates. */
  appendLogged(logged: readonly LoggedEntry[]): this {
    this.tiles.append(logged.map(({ entry }) => entry));
    this.logged.push(...logged);
    return this;
  }

  sign(): this {
    const { size } = this.tiles;
    const hash = subtreeHash({ ...this.tiles, sha256 }, { start: 0, end: size });
    this.note = this.log.sign({ log: this.log.policy.id, size, hash, subtrees: [] }).note;
    this.#signed = size;
    return this;
  }

  get view(): LogView {
    const { anchorPem } = this.log;
    return {
      anchorPem,
      reader: {
        checkpoint: async () => {
          return this.note === '' ? undefined : { size: this.#signed, note: this.note };
        },
        tile: async (level, index) => this.tiles.rows.get(`${level}/${index}`),
        entries: async (index) => this.logged.slice(256 * index, 256 * (index + 1)),
      },
    };
  }

  /** The response for a path such as `tile/0/000`; undefined if it does not exist. */
  readonly resource = async (path: string): Promise<Uint8Array | undefined> => {
    const { status, body } = await answerTo(this.view, `${LOG_PATH}/1/${path}`);
    return status === 200 ? Buffer.from(body) : undefined;
  };
}
