// Builds the `akamu ca` commands that findings and warnings advise.
// Invariant: each has the options that it needs for this CA, also if the root key is offline.

import { existsSync } from 'node:fs';
import { equalBytes } from '../../../core/lib/bytes.ts';
import type { NextStep } from '../../../core/lib/explanation.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import { isSelfIssued } from '../../../io/pki/x509/certificate.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import { parentsOf } from '../../ca/chain/chain.ts';
import { latestGeneration } from '../../ca/history/key-history.ts';
import { hasRetiredRoot, mustSwitchRoot } from '../../ca/history/revoked-key.ts';
import type { CaConfig } from './settings/cas.ts';

/** How a CA whose intermediate was revoked gets to issue again. */
export function revocationStep(settings: CaConfig, ca: OpenedCa): Required<NextStep> {
  const { history } = ca;
  if (history && mustSwitchRoot(history)) {
    const command = `akamu ca switch-root${caOption(settings)}`;
    return { fix: 'finish the move to the new root', command };
  }
  const options = signingOptions(settings, ca);
  if (history && hasRetiredRoot(history, latestGeneration(history).parents)) {
    const command = `akamu ca new-root --new-root-key NEW_KEY_FILE${options}`;
    return { fix: 'replace the revoked root, then have clients trust the new one', command };
  }
  return { fix: 'replace its key', command: `akamu ca renew --new-key${options}` };
}

export function caOption({ id, isDefault }: Pick<CaConfig, 'id' | 'isDefault'>): string {
  return isDefault ? '' : ` --ca ${id}`;
}

/** For a command that signs with the root key. */
export function signingOptions(settings: CaConfig, ca: OpenedCa): string {
  return caOption(settings) + (hasRootKey(settings, ca) ? '' : ' --root-key FILE');
}

/** Whether commands find the key by themselves. `root_key_file` is taken to be the first root's. */
export function hasRootKey({ rootKeyFile }: CaConfig, { history }: OpenedCa): boolean {
  if (history === undefined) return false;
  const latest = latestGeneration(history);
  if (isSelfIssued(latest.issuer.certificate)) return true;
  const [parent] = parentsOf(latest);
  const [first] = history.loaded.parents;
  if (parent === undefined || first === undefined) return false;
  return (
    equalBytes(parent.spki, first.spki) && (isTokenUri(rootKeyFile) || existsSync(rootKeyFile))
  );
}
