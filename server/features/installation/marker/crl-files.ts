// Saves each issuer's latest CRL next to the marker, so that an import can repair a restore.
// Invariant: a CRL that lists a lost revocation is renamed before the node signs another, and is
// then never replaced or deleted.

import { existsSync, readdirSync } from 'node:fs';
import { readFile, rename } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { parseCrl } from '../../../../io/pki/x509/crl-reader.ts';
import { unlessMalformed } from '../../../../io/pki/x509/refusal.ts';
import { replaceFile } from './file.ts';

export interface KeptCrl {
  readonly file: string;
  /** The lost revocations that it lists. */
  readonly serials: readonly string[];
}

const LATEST = '.latest.crl';

export function saveCrl(marker: string, ca: string, der: Uint8Array): Promise<void> {
  return replaceFile(join(dirname(marker), prefixOf(marker) + ca + LATEST), der);
}

/** Sets aside the CRLs that list any of these serial numbers. Also returns those of earlier starts. */
export async function keepCrls(marker: string, lost: ReadonlySet<string>): Promise<KeptCrl[]> {
  const kept: KeptCrl[] = [];
  for (const path of crlFiles(marker)) {
    const der = await readFile(path);
    const { revoked = [], number } = unlessMalformed(() => parseCrl(der)) ?? {};
    const serials = revoked.map(({ serial }) => serial).filter((serial) => lost.has(serial));
    if (serials.length === 0) continue;
    const file = path.endsWith(LATEST) ? `${path.slice(0, -LATEST.length)}.${number}.crl` : path;
    await rename(path, file);
    kept.push({ file: resolve(file), serials });
  }
  return kept;
}

export function crlFiles(marker: string): readonly string[] {
  const directory = dirname(marker);
  return (existsSync(marker) ? readdirSync(directory) : [])
    .filter((name) => name.startsWith(prefixOf(marker)) && name.endsWith('.crl'))
    .map((name) => join(directory, name));
}

function prefixOf(marker: string): string {
  return `${basename(marker, '.json')}.`;
}
