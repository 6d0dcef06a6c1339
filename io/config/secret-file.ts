// Where a node keeps its cluster secret.
// Invariant: making another CA the default does not lose the file.

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { defaultFirst } from './derived.ts';
import type { Config } from './setting/config.ts';

export const SECRET_FILE_NAME = 'cluster-secret.pem';

/** The configured path; or else the file next to any CA's key, and next to the default CA's if new. */
export function clusterSecretFile({ server, ca }: Pick<Config, 'server' | 'ca'>): string {
  if (server.clusterSecretFile !== undefined) return server.clusterSecretFile;
  const files = defaultFirst(ca).map(({ keyFile }) => join(dirname(keyFile), SECRET_FILE_NAME));
  return files.find((file) => existsSync(file)) ?? files[0]!;
}
