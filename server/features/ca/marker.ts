// Finds and reads a node's marker, whose CA revocations apply even if the database has lost them.
// Never here: the rest of the marker, or writing it (server/features/installation/marker).

import { hash } from 'node:crypto';
import { dirname, join } from 'node:path';
import { count, object, type Shape, string, type TypeOf, time } from '../../../core/crdt/shape.ts';
import { errorMessage } from '../../../core/lib/errors.ts';
import { parseDatabaseUrl } from '../../../io/address.ts';
import { readIfPresent } from '../../../io/files/durable-files.ts';
import type { Config } from '../../config/config.ts';
import { clusterSecretFile } from './settings/cas.ts';

export const CA_MARKER_FIELDS = {
  caRevocations: unboundedList(
    object({ parent: string, serial: string, atMs: time, reason: count }),
  ),
  /** The CRLs in which roots have revoked themselves. A record alone cannot retire a root. */
  retirements: unboundedList(object({ pem: string })),
};

const isCaMarker = object(CA_MARKER_FIELDS);
export type CaMarker = TypeOf<typeof isCaMarker>;

type Warn = (message: string) => void;

/** Nodes that share a directory differ in their address, which does not change with the database. */
export function markerName({ listenAddr }: Config): string {
  return `marker-${hash('sha256', listenAddr).slice(0, 8)}.json`;
}

/** Undefined if the database is in memory, and so is meant to be lost. */
export function markerFile(config: Config): string | undefined {
  if (parseDatabaseUrl(config.database.url)?.kind === 'memory') return undefined;
  const secret = config.server.clusterSecretFile ?? clusterSecretFile(config);
  return join(dirname(secret), markerName(config));
}

export function readCaMarker(config: Config, warn: Warn): CaMarker | undefined {
  return readMarkerAs(isCaMarker, markerFile(config), warn);
}

/** Undefined if there is no marker, or after a warning that it is unreadable. */
export function readMarkerAs<T>(
  shape: Shape<T>,
  file: string | undefined,
  warn: Warn,
): T | undefined {
  try {
    const content = file && readIfPresent(file);
    if (content === undefined) return undefined;
    const saved: unknown = JSON.parse(Buffer.from(content, 'latin1').toString());
    if (shape(saved)) return saved;
    throw new Error('unknown format');
  } catch (error) {
    warn(`cannot check the database for lost revocations: ${file}: ${errorMessage(error)}`);
    return undefined;
  }
}

/** The `list` of a record's fields has a limit on its length. */
export function unboundedList<T>(shape: Shape<T>): Shape<readonly T[]> {
  return (value): value is T[] => Array.isArray(value) && value.every(shape);
}
