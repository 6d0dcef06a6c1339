// Where a node's journal is and which CAs it is for, and what it says of those CAs. Commands that run
// while the node is stopped apply that, as the next start will.
// Never here: writing or replaying it (server/features/journal).

import { hostname } from 'node:os';
import { resolve } from 'node:path';
import type { Draft } from '../../../core/crdt/record.ts';
import { CA_FILE, isFileInUse, readCaFile } from '../../../core/features/ca/files.ts';
import {
  CA_CHAIN,
  CA_ISSUER,
  CA_REVOCATION,
  mergeRecords,
  readCaRecords,
} from '../../../core/features/ca/records.ts';
import { type Explained, explainError, withContext } from '../../../core/lib/explanation.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { parseDatabaseUrl } from '../../../io/address.ts';
import { isolate } from '../../../io/files/volume.ts';
import { OperatorError, unlessThrown } from '../../../io/operator-error.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import { keyIdsOf } from '../../ca/files/database-match.ts';
import { readCertFile } from '../../ca/files/read.ts';
import type { Config } from '../../config/config.ts';
import { NO_LINEAGE } from '../../node/journal/lineage.ts';
import {
  chooseSources,
  type Location,
  readSources,
  scanJournals,
} from '../../node/journal/sources.ts';
import { databaseLocation } from '../../node/store.ts';
import { caEntriesIn, isListed, readMarker } from './marker.ts';
import { secretDirectory } from './settings/cas.ts';
import type { CaDatabase } from './stored.ts';
import { decodeMetadata } from './stored-format.ts';

const CA_KINDS = [CA_FILE, CA_ISSUER, CA_CHAIN, CA_REVOCATION].map(({ name }) => name);

/** Undefined if the database is in memory, and so is meant to be lost. */
export function journalLocation(config: Config): Location | undefined {
  if (parseDatabaseUrl(config.database.url)?.kind === 'memory') return undefined;
  const standard = resolve(secretDirectory(config));
  const directory = resolve(config.server.journalDir ?? standard);
  // The standard one also holds the cluster secret, so the node cannot do without it anyway.
  if (directory !== standard) isolate(directory);
  return {
    directories: [directory, standard],
    owner: {
      host: hostname(),
      config: resolve(config.sourceFile),
      address: config.listenAddr,
      database: databaseLocation(config.database),
    },
    role: roleOf(config),
  };
}

function roleOf({ gossip }: Config): Location['role'] {
  if (gossip === undefined) return 'single';
  return gossip.existingCluster || gossip.peers.length > 0 ? 'member' : 'founder';
}

/** The key IDs of the CAs that a database was used with. For a new one, those in the CA files. */
export function caKeyIdsFor(config: Config, metadata: ReadonlyMap<string, string>): string[] {
  const stored = [...decodeMetadata(metadata).keyIds.values()].flat();
  if (stored.length > 0) return stored;
  return config.ca.flatMap(({ certFile }) => [...keyIdsOf(certificatesIn(certFile))]);
}

/** Opening the CAs reports a file that is missing or unusable. */
function certificatesIn(file: string): readonly Certificate[] {
  return unlessThrown(OperatorError, () => readCertFile('cert_file', file))?.certificates ?? [];
}

/** What a stopped node's database will hold once the journal has been replayed. */
export async function withJournal(
  config: Config,
  database: CaDatabase,
  warn: (warning: Explained) => void,
): Promise<CaDatabase> {
  const entries = await readCaEntries(config, database, warn).catch((error: unknown) => {
    warn(withContext('cannot check the journal for revoked CA keys', explainError(error)));
    return [];
  });
  const journaled = entries.filter(({ kind }) => kind === CA_FILE.name);
  const withdrawn = journaled.filter((file) => !isFileInUse(file)).map(readCaFile);
  const files = [...database.files, ...journaled.map(readCaFile)].filter((file, at, all) =>
    [...withdrawn, ...all.slice(0, at)].every(({ ca, pem }) => ca !== file.ca || pem !== file.pem),
  );
  // Of two versions of a record, the first counts.
  const withdrawals = readCaRecords(entries.filter(({ fields }) => 'withdrawn' in fields));
  const records = [withdrawals, database.records, readCaRecords(entries)].reduce(mergeRecords);
  return { ...database, files, records };
}

async function readCaEntries(
  config: Config,
  { metadata, lineage = NO_LINEAGE }: CaDatabase,
  warn: (warning: Explained) => void,
): Promise<readonly Draft[]> {
  const location = journalLocation(config);
  if (location === undefined) return [];
  const caKeyIds = caKeyIdsFor(config, metadata);
  const { replay, error } = chooseSources(await scanJournals(location, caKeyIds), lineage);
  if (error !== undefined) warn(`cannot read a journal that may be newer: ${error}`);
  const { entries } = await readSources(SCHEMA, replay, CA_KINDS);
  const marker = readMarker(config, caKeyIds, warn);
  const unapplied = replay.flatMap(({ held, dismissed }) => [...held, ...dismissed]);
  const marked = marker && !isListed(marker, unapplied) ? caEntriesIn(marker, config) : [];
  const all = [...entries.values(), ...marked];
  return all.filter((entry) => SCHEMA.invalid(entry) === undefined);
}
