// Checks that a node could start with a backup's database and a given set of CA files.
// Invariant: nothing is written, and no token is opened.

import type { StoredRecord } from '../../../core/crdt/record.ts';
import { CA_FILE, isFileInUse, readCaFile } from '../../../core/features/ca/files.ts';
import { CA_ISSUER, type CaIssuer, readCaRecords } from '../../../core/features/ca/records.ts';
import { OperatorError, unlessThrown } from '../../../io/operator-error.ts';
import { readAnyPrivateKey, readCertificates } from '../../../io/pki/credentials.ts';
import { loadKeyFile } from '../../../io/pki/signer/key-file.ts';
import { passwordFileOf, readPassword } from '../../../io/pki/signer/password.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import { type Certificate, isSelfIssued } from '../../../io/pki/x509/certificate.ts';
import type { CaKey } from '../../../io/pki/x509/keys.ts';
import { attempt } from '../../../io/pki/x509/refusal.ts';
import { MAX_PAGE_RECORDS, rowToRecord } from '../../../io/store/row.ts';
import type { Backup } from '../../../io/store/sql/sqlite-backup.ts';
import { firstSecret, parseSecret, secretBlock } from '../../ca/files/cluster-secret-file.ts';
import { keyIdsOf } from '../../ca/files/database-match.ts';
import { matchIssuer, parseCertificates } from '../../ca/files/read.ts';
import type { Config } from '../../config/config.ts';
import { identify } from '../ca/former-ids.ts';
import { type CaConfig, clusterSecretFile } from '../ca/settings/cas.ts';
import { type CaMetadata, decodeMetadata } from '../ca/stored-format.ts';
import { SECRET_FINGERPRINT } from '../cluster/node-secret.ts';

/** A file's content, with one character for each byte; undefined if there is no such file. */
type ReadFile = (path: string) => string | undefined;

/** `locked`: it is encrypted, and this command cannot read a password. */
type Key = CaKey | 'missing' | 'locked' | 'in a token';

/**
 * Returns the files that the node needs and lacks, and the encrypted keys that could not be tried.
 * Rejects with an OperatorError if a file is damaged, or belongs to another CA than the backup.
 */
export async function checkKeys(backup: Backup, config: Config, read: ReadFile) {
  const meta = new Map(await backup.meta());
  const local = decodeMetadata(meta);
  const known = local.keyIds;
  // A CA that was added since has nothing to match, unless no CA at all is in the backup.
  const shared = config.ca.filter(({ id }) => known.has(id));
  const cas = shared.length > 0 || known.size === 0 ? shared : config.ca;
  const files = (await recordsIn(backup, CA_FILE.name)).filter(isFileInUse).map(readCaFile);
  const { issuers } = readCaRecords(await recordsIn(backup, CA_ISSUER.name));
  const missing: string[] = [];
  const locked: string[] = [];
  const keys: Key[] = [];
  for (const ca of cas) {
    const chain = readChain(ca.certFile, read);
    if (chain === undefined) missing.push(ca.certFile);
    else requireSameCa(ca, chain, known.get(ca.id) ?? [...known.values()].flat());
    const key = readKey(ca.keyFile, ca, read);
    if (key === 'missing') missing.push(ca.keyFile);
    if (key === 'locked') locked.push(ca.keyFile);
    if (chain && typeof key === 'object') requireIssuingKey(ca, key, chain, local);
    keys.push(key);
    const identity = chain?.[0] && identify(config, ca.id, chain[0], files, local);
    const ids = [ca.id, ...(identity?.formerIds ?? [])];
    const later = issuers.filter((each) => ids.includes(each.ca));
    missing.push(...missingNextKeys(later, ca, read));
  }
  const fingerprint = meta.get(SECRET_FINGERPRINT);
  if (fingerprint !== undefined && !hasSecret(config, fingerprint, keys, read)) {
    missing.push(clusterSecretFile(config));
  }
  return { missing, locked };
}

/** The key IDs of all CAs that a backup's database was used with. */
export async function caKeyIdsIn(backup: Backup): Promise<readonly string[]> {
  return [...decodeMetadata(new Map(await backup.meta())).keyIds.values()].flat();
}

export async function recordsIn(backup: Backup, kind: string): Promise<StoredRecord[]> {
  const rows = await backup.select({ kind, limit: MAX_PAGE_RECORDS });
  return rows.map((row) => rowToRecord(...row));
}

function requireSameCa(ca: CaConfig, chain: readonly Certificate[], ids: readonly string[]): void {
  const own = keyIdsOf(chain);
  if (ids.some((id) => own.has(id))) return;
  throw new OperatorError({
    problem: `the backup's database belongs to a different CA than ${ca.certFile}`,
    fix:
      'check the file names and --config. If these CA files are the wrong ones, move them ' +
      'away and restore the right ones',
  });
}

/** `cert_file` also has the root's certificate, but a CA that has an intermediate cannot use its key. */
function requireIssuingKey(
  ca: CaConfig,
  key: CaKey,
  chain: readonly Certificate[],
  local: CaMetadata,
): void {
  const [first] = parseCertificates(local.keyCopy(ca.id)?.pem ?? '');
  const mayBeRoot = first === undefined || isSelfIssued(first);
  const candidates = chain.filter((each) => mayBeRoot || !isSelfIssued(each));
  matchIssuer(key, candidates, ca.keyFile, ca.certFile);
}

function readChain(file: string, read: ReadFile): readonly Certificate[] | undefined {
  const content = read(file);
  if (content === undefined) return undefined;
  const pem = readCertificates(file, Buffer.from(content, 'latin1'));
  const chain = attempt('the certificate', () => parseCertificates(pem));
  if (chain.ok) return chain.value;
  throw new OperatorError({
    problem: `${file}: ${chain.reason}`,
    fix: 'replace it with an intact copy',
  });
}

function readKey(location: string, ca: CaConfig, read: ReadFile): Key {
  if (isTokenUri(location)) return 'in a token';
  const content = read(location);
  if (content === undefined) return 'missing';
  const bytes = Buffer.from(content, 'latin1');
  if (readAnyPrivateKey(location, bytes).isEncrypted && !hasPassword(ca)) return 'locked';
  return loadKeyFile(location, { keyPasswordFile: ca.keyPasswordFile }, bytes);
}

/** Only the newest key is required: `next_key_files` may also list retired and future ones. */
function missingNextKeys(later: readonly CaIssuer[], ca: CaConfig, read: ReadFile): string[] {
  const newest = later
    .filter(({ key }) => !later.some((each) => each.key === key && each.isWithdrawn))
    .filter(({ local, isDistributed }) => local === undefined || isDistributed)
    .sort((a, b) => a.number - b.number || a.atMs - b.atMs)
    .at(-1);
  if (newest?.local === undefined) return [];
  const mayHoldIt = (location: string): boolean => {
    const key = readKey(location, ca, read);
    return typeof key === 'object' ? key.publicKey.spkiHash === newest.key : key !== 'missing';
  };
  if (ca.nextKeyFiles.findLast(mayHoldIt) !== undefined) return [];
  return [`the current key of CA ${ca.id} (next_key_files)`];
}

function hasSecret(
  config: Config,
  fingerprint: string,
  keys: readonly Key[],
  read: ReadFile,
): boolean {
  const file = clusterSecretFile(config);
  const content = read(file);
  if (content === undefined) {
    // Until it is rotated, the secret can be derived from a CA's key.
    return keys.some((key) => typeof key !== 'object' || firstSecret(key).includes(fingerprint));
  }
  const block = secretBlock(content);
  if (block.protection === 'token') return true;
  if (block.protection === 'password' && !config.ca.some(hasPassword)) return true;
  if (parseSecret(file, block, config.ca).secret.includes(fingerprint)) return true;
  throw new OperatorError({
    problem: `the backup's database was used with a cluster secret that is not in ${file}`,
    fix: 'copy that file from another node, or move it away and restore with --ca-files',
  });
}

/** A systemd credential exists only for the running service. */
function hasPassword(ca: CaConfig): boolean {
  const file = passwordFileOf(ca);
  if (file === undefined) return false;
  return unlessThrown(OperatorError, () => readPassword(file)) !== undefined;
}
