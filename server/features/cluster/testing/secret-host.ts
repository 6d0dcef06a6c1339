// A node without listeners, whose CA files and cluster secret change between starts.

import { randomBytes } from 'node:crypto';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../../core/modules.ts';
import { textLog } from '../../../../io/testing/logs.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import type { LaterFile } from '../../../ca/files/ca-files.ts';
import { openCa } from '../../../ca/testing/open-ca.ts';
import { createCas } from '../../../cli/testing/node-directory.ts';
import { openStore } from '../../../node/store.ts';
import { ServerNode } from '../../../serve/node.ts';
import { readConfig } from '../../../testing/config.ts';
import { plainConfig } from '../../ca/plain-config.ts';

const directory = tempDir();

/** A node's folder. `ca` holds the files of its CA. */
export class SecretHost {
  readonly path: (file: string) => string;
  readonly lines: string[] = [];
  cas = [['default', 'ca']];
  server = '';
  /** More settings of the last CA. */
  ca = '';

  constructor(name: string) {
    this.path = (file) => join(directory, name, file);
  }

  /** Starts the node, and stops it after `use`. The first of `cas` is the default. */
  async run<T>(use: (node: ServerNode) => T | Promise<T>): Promise<T> {
    const cas = this.cas.map(([id, folder], at) => {
      return `[[ca]]\nid = "${id}"\nis_default = ${at === 0}
key_file = "${this.path(`${folder}/key.pem`)}"\ncert_file = "${this.path(`${folder}/cert.pem`)}"`;
    });
    const text = `[database]\nurl = "sqlite://${this.path('akamu.db')}"
[server]\n${this.server}\n[gossip]\n${cas.join('\n')}\n${this.ca}`;
    const read = readConfig(text, 'test');
    assert.ok(read.ok);
    createCas(read.config);
    const log = textLog((line) => this.lines.push(line));
    const store = await openStore(SCHEMA, read.config.database, { mustExist: false });
    const loaded = { ...read, file: undefined, text: '' };
    const options = { loaded, readConfig: () => loaded, store, log };
    let node: ServerNode | undefined;
    try {
      node = await ServerNode.open(options);
      await node.start();
      await node.shareCopies();
      return await use(node);
    } finally {
      await node?.close();
      await store.close().catch(() => {});
    }
  }

  fingerprint(): Promise<string> {
    return this.run((node) => node.secret.current.fingerprint);
  }

  async refuses(pattern: RegExp): Promise<void> {
    assert.match(await this.fingerprint().catch((error: Error) => error.message), pattern);
  }

  copy(other: SecretHost, ...files: readonly string[]): void {
    for (const file of files) cpSync(other.path(`ca/${file}.pem`), this.path(`ca/${file}.pem`));
  }

  remove(...files: readonly string[]): void {
    for (const file of files) rmSync(this.path(file));
  }
}

export function caContext(later: readonly LaterFile[] = []) {
  return { nowMs: Date.now(), random: randomBytes, later };
}

export function settingsOf({ config }: ServerNode) {
  return plainConfig(config, config.ca[0]!);
}

/** Overwrites the CA's files with a new intermediate under the same root. */
export async function replaceFiles(host: SecretHost): Promise<void> {
  const settings = await host.run(settingsOf);
  host.remove('ca/key.pem', 'ca/cert.pem');
  openCa(settings, caContext());
}
