// Creates a CA: with `akamu ca create`, or at the first start of a trial node.
// Invariant: no root is created for a CA that the config file, the data or a peer shows to exist.

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { isEstablishedIn } from '../../../core/crdt/metadata.ts';
import type { Log } from '../../../io/log.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import { type AuthorityConfig, CaError, caPaths } from '../../ca/config.ts';
import { createCa } from '../../ca/files/create.ts';
import { requireUnused } from '../../ca/files/database-match.ts';
import { loadIfPresent } from '../../ca/files/open.ts';
import { type Context, type OptionValues, textOption } from '../../cli/command.ts';
import { requireThisHost } from '../../cli/remote.ts';
import { note, requireConfig, warn } from '../../cli/server-command.ts';
import type { Config } from '../../config/config.ts';
import { implausibleClockError } from '../../host/build-date.ts';
import { databaseName } from '../../node/store.ts';
import { fingerprint } from '../ca/authorities.ts';
import { selectCa } from '../ca/cli/session.ts';
import {
  existsElsewhere,
  isAbsent,
  knownCa,
  refuseEmptyMember,
  refuseMarkedCa,
} from '../ca/existing.ts';
import { newCaConfig } from '../ca/plain-config.ts';
import { previewFiles } from '../ca/preview.ts';
import { clusterSecretFile } from '../ca/settings/cas.ts';
import { peek, peekCaDatabase } from '../ca/stored.ts';
import { findCertificates } from '../certificates/queries/certificates.ts';
import { findRunningNodes, NO_NODE_ID } from '../cluster/running-nodes.ts';
import { approveWithAccess, requireServicePassword, tryAsService } from './service-access.ts';

type Metadata = ReadonlyMap<string, string>;

const NO_ROOT_CRL = {
  problem: 'another tool created this root, so it gets no CRL',
  fix: 'add its latest with akamu ca import FILE, or sign its first with akamu ca root-list',
};

export async function createCaCommand(values: OptionValues, context: Context): Promise<void> {
  requireThisHost(values, context.env);
  const command = await selectCa(values, context);
  const { ca, caContext } = command;
  const paths = caPaths(ca);
  if (existsSync(paths.cert)) {
    throw new CaError({
      problem: `CA "${ca.id}" already exists in ${resolve(paths.cert)}`,
      fix: 'for another CA, add a [[ca]] to the config file, and pass its ID as --ca',
    });
  }
  const loaded = requireConfig(command.config.schema, textOption(values, 'config'), 'database');
  if (loaded.file === undefined) {
    const fix = 'pass one with --config FILE, or write one with';
    throw new CaError({ problem: 'there is no config file here', fix, command: 'akamu init' });
  }
  refuseMarkedCa(ca);
  // The service's user may be unable to read the unit, so this comes first.
  if (![paths.key, paths.rootKey].every(isTokenUri)) requireServicePassword(loaded.file, ca);
  const root = existsSync(paths.rootCert) ? 'under its existing root' : 'with a new root';
  await approveWithAccess(command, []);
  // The service's user may be the only one who can reach the token or the database.
  const failure = tryAsService(loaded, ['ca', 'create', '--ca', ca.id]);
  if (failure !== undefined)
    throw new CaError(`as the service's user: ${failure.replace(/^.*?error: /, '')}`);
  // Loading completes a creation that was interrupted at its last step.
  if (!existsSync(paths.cert) && loadIfPresent(paths, caContext.nowMs) === undefined) {
    await requireNewCa(loaded.config, ca);
    createCa(ca, caContext);
  }
  note(context, `created CA "${ca.id}" in ${resolve(paths.cert)}, ${root}`);
  const { sha256, hasCrl } = readRoot(ca);
  if (!hasCrl) warn(context, NO_ROOT_CRL);
  note(context, "the root's SHA-256 fingerprint, with which users verify their download, is:");
  context.print(`${sha256}\n`);
  if (loaded.config.gossip?.peers.length)
    note(context, 'next: copy key_file, cert_file and the root certificate to the other nodes');
}

export async function createTrialCa(config: Config, id: string, log: Log): Promise<void> {
  const reason = implausibleClockError(Date.now());
  if (reason !== undefined) {
    const fix = 'set the clock, then start again';
    throw new CaError({ problem: `cannot create CA "${id}": ${reason}`, fix });
  }
  const ca = newCaConfig(config, id);
  await refuseKnown(config, ca);
  createCa(ca, { nowMs: Date.now(), random: randomBytes });
  log.warn('ca', 'created a new CA', { id, root_sha256: readRoot(ca).sha256, file: ca.certFile });
}

/** Throws CaError if the database knows the CA. Returns the database's metadata. */
async function refuseKnown(config: Config, ca: AuthorityConfig): Promise<Metadata> {
  const stored = await peekCaDatabase(config.database);
  let known = knownCa(config, ca.id, stored);
  if (known === undefined && stored.metadata.size > 0 && (await hasIssued(config, ca.id)))
    known = { database: databaseName(config.database), keyIds: new Set() };
  requireUnused(known, ca.id, caPaths(ca));
  return stored.metadata;
}

/** Throws CaError if the database knows the CA, or is empty although the node is not new. */
export async function requireNewCa(config: Config, ca: AuthorityConfig): Promise<void> {
  const metadata = await refuseKnown(config, ca);
  if (isEstablishedIn(metadata)) return;
  refuseEmptyMember(config, ca, metadata);
  const secret = clusterSecretFile(config);
  if (existsSync(secret) && config.ca.every(isAbsent) && !existsSync(caPaths(ca).rootCert))
    throw existsElsewhere(ca, `the cluster secret ${resolve(secret)}`);
  const { running, failures } = await findRunningNodes(config, config.gossip?.peers ?? []);
  // A peer in single-node mode responds without its ID.
  const [peer] = [
    ...running.values(),
    ...failures.keys().filter((url) => failures.get(url) === NO_NODE_ID),
  ];
  if (peer !== undefined) throw existsElsewhere(ca, `the running peer ${peer}`);
}

async function hasIssued({ database }: Config, ca: string): Promise<boolean> {
  const page = await peek(database, (reader) =>
    findCertificates(reader, { ca, limit: 1 }, Date.now()),
  );
  return page !== undefined && page.items.length > 0;
}

/** The new CA's root, and whether it has a CRL. This needs no key, which may be out of reach. */
function readRoot(ca: AuthorityConfig): { readonly sha256: string; readonly hasCrl: boolean } {
  const { parents, crls = [] } = previewFiles(ca, 'locked', Date.now())!;
  return {
    sha256: fingerprint(toPem('CERTIFICATE', parents.at(-1)!.der)),
    hasCrl: crls.length > 0,
  };
}
