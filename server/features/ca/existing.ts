// `existing = true` in [[ca]]. If a node starts without its data volume, only its config file can tell
// it that the CA has been created.
// Invariant: a CA is marked only once it has a certificate, and never if the operator has set the key.

import { existsSync } from 'node:fs';
import type { Config } from '../../config/config.ts';
import type { Change } from '../../config/edit.ts';
import { CaError } from './authority/config.ts';
import { readCertFile } from './authority/files/read.ts';
import type { CaConfig } from './settings/cas.ts';

/** Throws CaError if a start would create a CA that has been created before. */
export function refuseNewRoot({ id, existing, keyFile, certFile }: CaConfig): void {
  if (!existing || existsSync(keyFile) || readCertFile('cert_file', certFile)) return;
  throw new CaError({
    problem: `${certFile} is missing, and CA "${id}" is not created again, because it has existing = true`,
    fix:
      "mount the node's data volume, or start it in its own directory. If the volume is " +
      'lost, restore a backup, or copy the CA files and the cluster secret from another ' +
      'node. Remove that setting only to create a new root',
  });
}

/** The settings that are still to be added. */
export function missingMarks({ ca }: Config): readonly Change[] {
  return ca.flatMap(({ existing, certFile }, index): Change[] => {
    const isUnmarked = existing === undefined && existsSync(certFile);
    return isUnmarked ? [[['ca', index, 'existing'], true]] : [];
  });
}
