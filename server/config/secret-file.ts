// Where a node keeps its cluster secret.
// Invariant: making another CA the default does not lose the file.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { keyFolder } from '../../io/pki/signer/token-uri.ts';
import { defaultFirst } from './derived.ts';
import type { Config } from './setting/config.ts';

export const SECRET_FILE_NAME = 'cluster-secret.pem';

/** The first that exists: the configured path, then the file next to each CA's key. Else the first. */
export function clusterSecretFile({ server, ca }: Pick<Config, 'server' | 'ca'>): string {
  const files = defaultFirst(ca).map((each) => join(keyFolder(each), SECRET_FILE_NAME));
  if (server.clusterSecretFile !== undefined) files.unshift(server.clusterSecretFile);
  return files.find((file) => existsSync(file)) ?? files[0]!;
}
