// The file that keeps the cluster secret (io/identity/cluster-secret.ts): one PEM block, stored with
// the CA's other PEM files so that it is copied along with them. It also names the CA that it was
// saved for, so that a file left over from a deleted CA can be recognized.
// Invariant: the file is replaced atomically, and only its owner can read a new one.

import { existsSync } from 'node:fs';
import { fromUtf8, toUtf8 } from '../../core/lib/bytes.ts';
import { readTextFile } from '../../io/files/operator-file.ts';
import { fromPem, toPem } from '../../io/files/pem.ts';
import { ClusterSecret } from '../../io/identity/cluster-secret.ts';
import type { Signer } from '../x509/signer.ts';
import { CaError } from './config.ts';
import { dropPending, replaceFile, settle, writePending } from './durable-files.ts';

export interface SavedSecret {
  readonly secret: ClusterSecret;
  /** The key IDs of the CAs that it was used with (lineage.ts). */
  readonly caKeyIds: readonly string[];
}

const LABEL = 'AKAMU CLUSTER SECRET';

/** The secret that a cluster starts with, if this is its default CA's key. */
export function firstSecret(key: Signer): ClusterSecret {
  return ClusterSecret.of(key.seed());
}

/** Undefined if the file does not exist. Throws an OperatorError if it is unusable. */
export function readSecretFile(file: string): SavedSecret | undefined {
  if (!existsSync(file)) return undefined;
  const block = fromPem(readTextFile(file)).find(({ label }) => label === LABEL);
  const saved = block && decode(block.der);
  if (saved !== undefined) return saved;
  throw new CaError(
    `${file} is damaged or is not a cluster secret; copy it from another node, or restore it ` +
      'from a backup',
  );
}

export function writeSecretFile(file: string, { secret, caKeyIds }: SavedSecret): void {
  const content = toPem(LABEL, toUtf8(JSON.stringify({ seeds: secret.encode(), caKeyIds })));
  if (existsSync(file)) {
    replaceFile(file, content);
    return;
  }
  dropPending(file);
  writePending({ path: file, content, mode: 0o600 });
  settle(file);
}

function decode(bytes: Uint8Array): SavedSecret | undefined {
  try {
    const { seeds, caKeyIds } = JSON.parse(fromUtf8(bytes) ?? '');
    const secret = ClusterSecret.decode(seeds);
    return secret && Array.isArray(caKeyIds) ? { secret, caKeyIds } : undefined;
  } catch {
    return undefined;
  }
}
