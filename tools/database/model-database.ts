// A database file with the records of one real issuance, and copies of them.
// Invariant: the product creates the model records, through its public API.

import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { type KeyedHash, keyedHash } from '../../core/crdt/digest.ts';
import { sha256 } from '../../io/pki/crypto/primitives.ts';
import { firstSecret } from '../../server/ca/files/cluster-secret-file.ts';
import { openCa } from '../../server/ca/testing/open-ca.ts';
import { digestKey } from '../../server/features/cluster/options.ts';
import { createNode } from '../load/akamu.ts';
import { CsrPool } from '../load/csr-pool.ts';
import { issueAt } from '../load/load.ts';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import type { Testbed } from '../rig/testbed.ts';
import { nameOf } from './population.ts';

/** Starts the node, issues one certificate, stops it. */
export async function issueOnce(testbed: Testbed, node: AkamuProcess): Promise<void> {
  await node.start();
  await issueModel(testbed, node).finally(() => node.stop());
}

/** Issues a certificate whose records can serve as models. */
export async function issueModel(testbed: Testbed, node: AkamuProcess): Promise<void> {
  const prefix = nameOf(0).replace(/0\..*$/, '');
  await issueAt(testbed, node, new CsrPool(prefix).take());
}

/** The file of a node that has issued one certificate, in the testbed's directory. */
export async function modelDatabase(testbed: Testbed): Promise<string> {
  const node = await createNode(testbed, 'model');
  await issueOnce(testbed, node);
  const file = join(testbed.directory, 'model.db');
  copyFileSync(node.databaseFile, file);
  return file;
}

/** The node's digest key, which is derived from the CA's key. */
export function hashOf({ caDirectory }: AkamuProcess): KeyedHash {
  const config = {
    id: 'default',
    keyFile: join(caDirectory, 'key.pem'),
    certFile: join(caDirectory, 'cert.pem'),
    keyType: 'ec:P-256',
    validityDays: 90,
    caValidityYears: 10,
    commonName: 'bench',
  } as const;
  const random = (length: number): never => {
    throw new Error(`the CA must already exist, but opening it requested ${length} random bytes`);
  };
  return keyedHash(
    digestKey(firstSecret(openCa(config, { nowMs: Date.now(), random }).issuer.key)),
    sha256,
  );
}
