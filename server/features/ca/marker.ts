// Reads the marker, the file in which earlier releases remembered what a restore must not undo. The
// first journal is filled from it (server/features/journal/marker.ts).
// Invariant: its files are never changed, because a saved CRL can be the only copy of a revocation.

import { hash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { timestampBound } from '../../../core/crdt/hlc.ts';
import { type First, first } from '../../../core/crdt/lattice.ts';
import type { Draft } from '../../../core/crdt/record.ts';
import {
  count,
  flag,
  object,
  optional,
  string,
  type TypeOf,
  time,
} from '../../../core/crdt/shape.ts';
import { CA_FILE, caFileId } from '../../../core/features/ca/files.ts';
import { CA_REVOCATION, revocationId } from '../../../core/features/ca/records.ts';
import { type Explained, withContext } from '../../../core/lib/explanation.ts';
import { type Json, parseJson } from '../../../core/lib/json.ts';
import { readError } from '../../../io/files/operator-file.ts';
import type { Config } from '../../config/config.ts';
import { isOfSameCa, unboundedList } from '../../node/journal/lines.ts';
import { defaultFirst, secretDirectory } from './settings/cas.ts';
import { pseudoId } from './stored-format.ts';

/** `id` is that of the record, and `label` is how an operator knows it. */
const isEntry = object({
  type: string,
  id: string,
  label: string,
  atMs: optional(time),
  expiresMs: optional(time),
});
export type MarkerEntry = TypeOf<typeof isEntry>;

const isSaved = object({
  caKeyIds: unboundedList(string),
  hadOperator: flag,
  caRevocations: unboundedList(
    object({ parent: string, serial: string, atMs: time, reason: count }),
  ),
  /** The CRLs in which roots have revoked themselves. */
  retirements: unboundedList(object({ pem: string })),
  entries: unboundedList(isEntry),
});

export interface Marker extends TypeOf<typeof isSaved> {
  readonly file: string;
  /** Changes with its content. */
  readonly fingerprint: string;
}

export type Warn = (warning: Explained) => void;

/** The marker itself, and the CRLs that were saved next to it. */
export const MARKER_FILE_NAME = /^marker-[0-9a-f]{8}\..*(?:json|crl)$/;

/** Undefined if these CAs have none, or after a warning that it is unreadable. */
export function readMarker(
  config: Config,
  caKeyIds: readonly string[],
  warn: Warn,
): Marker | undefined {
  const directory = secretDirectory(config);
  let file = join(directory, `marker-${hash('sha256', config.listenAddr).slice(0, 8)}.json`);
  try {
    if (!existsSync(file)) {
      // The address may have changed. Nodes that share a directory each have their own marker.
      const names = existsSync(directory) ? readdirSync(directory) : [];
      const markers = names.filter((name) => MARKER_FILE_NAME.test(name) && name.endsWith('.json'));
      if (markers.length !== 1) return undefined;
      file = join(directory, markers[0]!);
    }
    const text = readFileSync(file, 'utf8');
    const saved = parseJson(text);
    if (!isSaved(saved)) throw new Error('unknown format');
    const fingerprint = `marker/${hash('sha256', text, 'base64url')}`;
    return isOfSameCa(saved.caKeyIds, caKeyIds) ? { ...saved, file, fingerprint } : undefined;
  } catch (error) {
    const { path = file } = error as NodeJS.ErrnoException;
    warn(withContext('cannot check the database for lost revocations', readError(path, error)));
    return undefined;
  }
}

/** Whether a list in a journal's header names the marker, by its ID or as a version. */
export function isListed({ fingerprint }: Marker, list: readonly string[]): boolean {
  return list.some((each) => each.split(' ')[0] === fingerprint);
}

/** Its revoked intermediates and retired roots, as entries of a journal. */
export function caEntriesIn({ caRevocations, retirements }: Marker, config: Config): Draft[] {
  const ca = pseudoId(defaultFirst(config.ca)[0]!.id, 'installed');
  return [
    ...caRevocations.map((revocation) => ({
      kind: CA_REVOCATION.name,
      id: revocationId(revocation),
      fields: { made: fromMarker(revocation) },
    })),
    ...retirements.map(({ pem }) => ({
      kind: CA_FILE.name,
      id: caFileId(ca, hash('sha256', pem, 'buffer')),
      fields: { made: fromMarker({ ca, atMs: 0, pem }) },
    })),
  ];
}

/** The marker has no timestamps. Under a current one, the original write wins if a peer has it. */
export function fromMarker<T extends Json>(value: T): First<T> {
  return first(`${timestampBound(Date.now())}-marker`, value);
}
