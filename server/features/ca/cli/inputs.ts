// Reads the loader's inputs for a command: from the running server, or else from this host's database.
// Never here: assembling a CA from them (ca/loader.ts).

import type { CaFile } from '../../../../core/features/ca/files.ts';
import { withContext } from '../../../../core/lib/explanation.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import type { ClusterSecret } from '../../../../io/peer/identity/cluster-secret.ts';
import { StoreError } from '../../../../io/store/store.ts';
import { CRL_LABEL } from '../../../ca/chain/root-crl.ts';
import type { CaFiles } from '../../../ca/files/ca-files.ts';
import type { KeyHistory } from '../../../ca/history/key-history.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { warn } from '../../../cli/server-command.ts';
import { replicatedIds } from '../former-ids.ts';
import { withJournal } from '../journal.ts';
import { type CaInputs, loadCa } from '../loader.ts';
import { previewFiles } from '../preview.ts';
import { EMPTY_DATABASE, peekCaDatabase } from '../stored.ts';
import { decodeOwner, pseudoId } from '../stored-format.ts';
import { fetchState, type Target } from './server-state.ts';

/** The part of a `CaCommand` that is needed here. */
interface Command extends Target {
  readonly caContext: { readonly nowMs: number };
}

/** Loads the command's CA from `files`. Throws CaError. */
export function loadHistory(
  { config, ca, caContext: { nowMs } }: Command,
  files: CaFiles,
  inputs: CaInputs,
): KeyHistory {
  const onDisk = new Map([[ca.id, files]]);
  for (const other of config.ca.filter(({ id }) => id !== ca.id)) {
    try {
      const found = previewFiles(other, 'locked', nowMs);
      if (found !== undefined) onDisk.set(other.id, found);
    } catch (error) {
      // Another CA's broken files must not stop a revocation or a repair of this one.
      if (!(error instanceof OperatorError)) throw error;
    }
  }
  return loadCa(config, ca.id, onDisk, inputs, nowMs).history;
}

/**
 * What the server knows of the CA, in the form in which it is stored. `later`: the files that were
 * added to it, also under its former IDs. Undefined if no server is running.
 */
export async function fetchDatabase(command: Command) {
  const { config, ca } = command;
  const later = await fetchFiles(config, ca.id).catch((error: unknown) => {
    if (error instanceof AdminFailure && error.isDown) return undefined;
    throw error;
  });
  if (later === undefined) return undefined;
  const { records, crls, certificates, sharedFiles, subordinates } = await fetchState(command);
  for (const id of replicatedIds(sharedFiles).filter((each) => each !== ca.id)) {
    later.push(...(await fetchFiles(config, id)));
  }
  // Each of these only becomes known, which is all that an installed file does.
  const known = [...crls, ...certificates].map((pem) => ({
    ca: pseudoId(ca.id, 'installed'),
    pem,
    atMs: 0,
  }));
  const files = [...later, ...sharedFiles, ...known];
  return { database: { files, records, subordinates, metadata: new Map() }, later };
}

/** Root CRLs replicate through the database, so `cert_file` may not show that a key was revoked. */
export async function stoppedInputs(
  { config, context }: Command,
  secret: ClusterSecret,
): Promise<CaInputs> {
  const stored = await peekCaDatabase(config.database).catch((error: unknown) => {
    if (!(error instanceof StoreError)) throw error;
    warn(context, withContext('cannot check whether the key was revoked', error));
    return EMPTY_DATABASE;
  });
  const database = await withJournal(config, stored, (message) => warn(context, message));
  // Only a running server can add or renew a later key.
  return { ...database, secret, nextKeys: { of: () => [] }, planned: [] };
}

/** Leaves out the certificates and keys that were added to the CAs, but not their CRLs. */
export function withoutLaterChains(inputs: CaInputs): CaInputs {
  const files = inputs.files.filter(
    ({ ca, pem }) => decodeOwner(ca).role !== 'added' || pem.includes(CRL_LABEL),
  );
  return { ...inputs, files };
}

async function fetchFiles(server: AdminServer, ca: string): Promise<CaFile[]> {
  const files: CaFile[] = [];
  for (let after: string | undefined; ;) {
    const page = await callRoute(server, 'GET /admin/ca/{ca}/files', { ca, after }, 'files');
    files.push(...page.files);
    if (!page.next) return files;
    after = page.next;
  }
}
