// Reads a CA's state from the running server, before a change and again after it.
// Invariant: a command reports success only once the server has applied its change.

import { unlistedSerials } from '../../../../core/features/ca/hierarchy.ts';
import type { CaRevocation } from '../../../../core/features/ca/records.ts';
import type { Certificate } from '../../../../io/pki/x509/certificate.ts';
import type { RevokedEntry } from '../../../../io/pki/x509/crl.ts';
import { parseCrl } from '../../../../io/pki/x509/crl-reader.ts';
import type { Signer } from '../../../../io/pki/x509/signer.ts';
import type { Infer } from '../../../api/schema.ts';
import type { CaState } from '../../../ca/changes/proposal.ts';
import { CaError } from '../../../ca/config.ts';
import type { CaFiles } from '../../../ca/files/ca-files.ts';
import { certificateId, readableCertificates } from '../../../ca/history/chain-record.ts';
import { keyHash } from '../../../ca/history/derive.ts';
import { uniqueCertificates } from '../../../ca/history/key-history.ts';
import { type AdminServer, callRoute, ignoring } from '../../../cli/admin-client.ts';
import type { Context } from '../../../cli/command.ts';
import type { CA_STATE } from '../api/schemas.ts';

type ServerState = Infer<typeof CA_STATE>;

export interface Target {
  readonly config: AdminServer;
  readonly ca: { readonly id: string };
  readonly context: Context;
}

export function fetchState({ config, ca }: Target): Promise<ServerState> {
  return callRoute(config, 'GET /admin/ca/{ca}/state', { ca: ca.id }, 'records');
}

/**
 * The certificates of all CAs, because several may share a root, and of their subordinate CAs. A
 * stopped server adds none.
 */
export async function knownCertificates(
  target: Target & Pick<CaState, 'history' | 'later'>,
): Promise<readonly Certificate[]> {
  const { config, history, later } = target;
  if (later === undefined) return history.certificates;
  const files: { pem: string }[] = [...later];
  for (const ca of config.ca) {
    // The config file may have a CA that the server has not loaded yet.
    const state = await fetchState({ ...target, ca }).catch(ignoring(404));
    if (state === undefined) continue;
    files.push(...state.certificates.map((pem) => ({ pem })), ...state.subordinates);
  }
  return uniqueCertificates([...history.certificates, ...files.flatMap(readableCertificates)]);
}

/** Throws unless the server has this key from its `next_key_files`. */
export async function requireLoadedKey(target: Target, { publicKey }: Signer): Promise<void> {
  if ((await fetchState(target)).nextKeys.includes(publicKey.spkiHash)) return;
  throw new CaError({
    problem: 'the server has not loaded the new key from next_key_files',
    fix: 'run akamu reload, check its log, and run this command again',
  });
}

/** Throws unless the CA's newest key has this chain. Returns the nodes that still lack that key. */
export async function confirmChain(
  target: Target,
  { issuer, parents }: CaFiles,
): Promise<Pick<ServerState['newest'], 'waitsFor' | 'waitsForNames'>> {
  const { newest } = await fetchState(target);
  const root = keyHash(parents.at(-1) ?? issuer.certificate);
  if (newest.certificate !== certificateId(issuer.certificate) || newest.root !== root) {
    throw new CaError({
      problem:
        'the change was stored, but the server does not use it: another change takes ' +
        'precedence, or the server has other CA files',
      fix: 'check akamu ca show, then run this command again',
    });
  }
  const { isRevoked, waitsFor, waitsForNames } = newest;
  if (!isRevoked) return { waitsFor, waitsForNames };
  throw new CaError({
    problem: 'the change was stored, but its chain is revoked',
    fix: 'check akamu ca show',
  });
}

/** Throws unless the server has these entries of a parent's CRL. */
export async function confirmEntries(
  target: Target,
  entries: readonly CaRevocation[],
): Promise<void> {
  requireApplied(entries, (await fetchState(target)).records.revocations);
}

/** Throws unless the server has all entries of this CRL, and knows of no others. */
export async function confirmCrl(
  target: Target,
  root: Certificate,
  der: Uint8Array,
): Promise<void> {
  const state = await fetchState(target);
  const crl = parseCrl(der);
  const revoked = state.records.revocations.filter(({ parent }) => parent === keyHash(root));
  requireApplied(crl.revoked, revoked);
  const unlisted = unlistedSerials(revoked, crl);
  if (unlisted.length === 0) return;
  throw new CaError({
    problem: `the CRL was stored, but it lacks ${unlisted.join(', ')}, which was revoked in the meantime`,
    fix: 'run akamu ca root-list again',
  });
}

function requireApplied(entries: readonly RevokedEntry[], revoked: readonly CaRevocation[]): void {
  if (unlistedSerials(entries, { revoked }).length === 0) return;
  const problem = 'the CRL was stored, but the server has not applied it';
  throw new CaError({ problem, fix: 'check its log' });
}
