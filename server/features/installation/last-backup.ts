// Remembers that the CA keys were backed up. The command leaves the time in a file, because the
// server may be stopped. The server turns that into a record, because one backup serves all nodes.
// Invariant: only a backup that has succeeded counts, and only for the keys that it could have read.

import { hash } from 'node:crypto';
import { rmSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { createNodeFile } from '../../../io/files/ownership.ts';
import type { Config } from '../../config/config.ts';
import type { CheckContext } from '../../health/check.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { clusterSecretFile } from '../ca/settings/cas.ts';

export function saveBackupTime(config: Config, startedMs: number): void {
  const path = timeFile(config);
  rmSync(path, { force: true });
  createNodeFile({ path, content: `${new Date(startedMs).toISOString()}\n`, mode: 0o644 });
}

/** Also lets the other nodes know, if the backup was made on this one. */
export async function areKeysBackedUp(node: OperatorSide, context: CheckContext): Promise<boolean> {
  const id = `backup/${keyFingerprint(context)}`;
  const [record] = await node.records.load([{ kind: 'notice', id }]);
  if (record !== undefined) return true;
  const text = await readFile(timeFile(context.config), 'utf8').catch(() => '');
  const atMs = Date.parse(text.trim());
  if (Number.isNaN(atMs) || atMs < (await keysChangedMs(context))) return false;
  await node.command({ kind: 'note-notices', ids: [id], what: 'told', atMs });
  return true;
}

function timeFile(config: Config): string {
  return join(dirname(clusterSecretFile(config)), 'last-backup');
}

/** The same on all nodes that have the same keys and cluster secret. */
function keyFingerprint({ config, authorities, secret }: CheckContext): string {
  const cas = config.ca.flatMap(({ id }) => authorities.get(id) ?? []);
  const issuers = cas.flatMap((ca) => [ca, ...ca.successors]);
  const keys = issuers.map(({ issuer }) => issuer.key.publicKey.spkiHash).sort();
  return hash('sha256', JSON.stringify([keys, secret.generation]), 'base64url');
}

async function keysChangedMs({ config, authorities }: CheckContext): Promise<number> {
  const files = config.ca.flatMap(({ keyFile, nextKeyFiles }) => [keyFile, ...nextKeyFiles]);
  const modified = [clusterSecretFile(config), ...files].map(async (file) => {
    // A key in a token has no file.
    return Math.floor((await stat(file).catch(() => undefined))?.mtimeMs ?? 0);
  });
  const added = [...authorities.values()].flatMap(({ history }) => history?.successors ?? []);
  return Math.max(...(await Promise.all(modified)), ...added.map(({ atMs }) => atMs));
}
