// The one loader of a CA. The start, a running node, `akamu config check` and the `akamu ca` commands
// all build a CA here, from its files and from `CaInputs`. See docs/internals/reference/ca.md.
// Invariant: the same inputs give the same CA, wherever they were read.
// Never here: reading the CA's files, the database or the API.

import type { CaRecords } from '../../../core/features/ca/records.ts';
import { assert } from '../../../core/lib/assert.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import { buildCa, type OpenedCa } from '../../ca/ca.ts';
import { CaError } from '../../ca/config.ts';
import type { CaFiles } from '../../ca/files/ca-files.ts';
import { keyMatchesCertificate, withFileName } from '../../ca/files/read.ts';
import type { CaHistory } from '../../ca/history/ca-history.ts';
import { readableCertificates } from '../../ca/history/chain-record.ts';
import { crlsIn, keyHash } from '../../ca/history/derive.ts';
import { generationsOf, type KeyHistory, requireUsable } from '../../ca/history/key-history.ts';
import { withHistory } from '../../ca/history/replaced-key.ts';
import type { Config } from '../../config/config.ts';
import { identify } from './former-ids.ts';
import { installedCertificates } from './installed-certificates.ts';
import { sharedCopy } from './key-copies.ts';
import { weakerProtection } from './key-protection.ts';
import { plainConfig } from './plain-config.ts';
import type { CaConfig } from './settings/cas.ts';
import { type CaDatabase, filesUnder } from './stored.ts';
import { decodeMetadata } from './stored-format.ts';

/** All that the CAs are built from, besides their own files. */
export interface CaInputs extends CaDatabase {
  /** Undefined only in a preview that cannot reach it. */
  readonly secret: ClusterSecret | undefined;
  /** The keys in a CA's `next_key_files`. */
  readonly nextKeys: { of(id: string): readonly Signer[] };
  /** Revocations to apply as if a CRL had them, to see what they would do. */
  readonly planned: CaRecords['revocations'];
}

/** What `key_file` and `cert_file` hold, by CA. The file of one may have a CRL that revokes another. */
export type FilesByCa = ReadonlyMap<string, CaFiles>;

export type LoadedCa = OpenedCa & { readonly history: KeyHistory };

/** Builds the CA `id`, even if it has expired. Throws CaError. */
export function loadCa(
  config: Config,
  id: string,
  onDisk: FilesByCa,
  inputs: CaInputs,
  nowMs: number,
): LoadedCa {
  const ca = config.ca.find((each) => each.id === id);
  const files = onDisk.get(id);
  assert(ca !== undefined && files !== undefined, 'a CA must be configured and have its files');
  const past = historyOf(config, id, onDisk, inputs, nowMs);
  const plain = { ...plainConfig(config, ca), formerIds: past.formerIds };
  return withFileName(ca.certFile, () => {
    const history = withHistory(files, plain, past, nowMs);
    assertInvariants(history, past);
    return { ...buildCa(plain, history, past), history };
  });
}

/** Like `loadCa`, but also throws CaError if a node must not start with this CA. */
export function loadForStart(
  config: Config,
  ca: CaConfig,
  onDisk: FilesByCa,
  inputs: CaInputs,
  nowMs: number,
): LoadedCa {
  const loaded = loadCa(config, ca.id, onDisk, inputs, nowMs);
  withFileName(ca.certFile, () => {
    requireUsable(loaded.history, ca.certFile, nowMs, config.gossip !== undefined);
  });
  refuseReplacedKey(config, ca, loaded, inputs);
  return loaded;
}

function historyOf(
  config: Config,
  id: string,
  onDisk: FilesByCa,
  inputs: CaInputs,
  nowMs: number,
): CaHistory {
  const { files, records, subordinates, secret, nextKeys, planned } = inputs;
  const { certificate } = onDisk.get(id)!.issuer;
  const local = decodeMetadata(inputs.metadata);
  const { first, formerIds } = identify(config, id, certificate, files, local);
  const ids = [id, ...formerIds];
  return {
    formerIds,
    later: filesUnder(ids, files),
    records,
    subordinates,
    planned,
    installed: installedCertificates(ids, certificate, files, local, nowMs),
    crls: [...files, ...[...onDisk.values()].flatMap((each) => crlsIn(each, nowMs))],
    nowMs,
    nextKeys: nextKeys.of(id),
    first,
    secret,
  };
}

function assertInvariants(history: KeyHistory, { first }: CaHistory): void {
  const issuers = generationsOf(history).map(({ issuer }) => issuer);
  const keys = issuers.map(({ certificate }) => keyHash(certificate));
  const original = (first && readableCertificates(first)[0]) ?? history.loaded.issuer.certificate;
  assert(issuers.every(keyMatchesCertificate), 'each key of a CA must match its certificate');
  assert(new Set(keys).size === keys.length, 'a CA must have each key only once');
  assert(keys[0] === keyHash(original), "a CA's ID must stay with its first key");
  assert(
    history.missing.every(({ key }) => !keys.includes(key)),
    'a key must be either held or missing',
  );
}

/** After the files are replaced, other nodes could get both keys only through the database. */
function refuseReplacedKey(
  config: Config,
  { id, certFile }: CaConfig,
  { formerIds, history: { replacement } }: LoadedCa,
  { files, secret }: CaInputs,
): void {
  const isShared = [id, ...formerIds].some((each) => sharedCopy(each, files));
  if (replacement === undefined || (!replacement.next && isShared)) return;
  const weaker = secret && weakerProtection(config.ca, id, secret);
  const obstacle =
    (config.server.forbidKeyReplication && 'forbid_key_replication is set') ||
    (weaker?.isPlain && weaker.message);
  if (!obstacle) return;
  throw new CaError({
    problem: `${certFile} has a new key, and ${obstacle}`,
    fix:
      'put the previous files back, ' +
      'add the new key to next_key_files, and install its certificate with akamu ca import',
  });
}
