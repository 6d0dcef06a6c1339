// Checks that a CA is the one that the database was used with: at least one key identifier in its
// chain, or of the key that signed the chain, must match.
// Invariant: a renewed certificate, a new intermediate under the same root, or a new root over the
// same intermediate is the same CA. A CA that shares no key is a different one.

import { hash } from 'node:crypto';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import {
  findExtension,
  readAuthorityKeyIdentifier,
  readSubjectKeyIdentifier,
} from '../../../io/pki/x509/extension-reader.ts';
import type { Issuer } from '../../../io/pki/x509/issuer.ts';
import type { OidName } from '../../../io/pki/x509/oids.ts';
import { unlessMalformed } from '../../../io/pki/x509/refusal.ts';
import { CaError, type CaPaths } from '../config.ts';
import { readCertFile } from './read.ts';

/** What a database records about the CA it was used with. */
export interface KnownCa {
  /** The database's name in error messages. */
  readonly database: string;
  /** The result of `keyIdsOf`; empty if all we know is that a CA existed. */
  readonly keyIds: ReadonlySet<string>;
}

/** Identifiers of the keys in a chain and of the key that signed its top (RFC 5280 §4.2.1.1). */
export function keyIdsOf(chain: readonly Certificate[]): ReadonlySet<string> {
  const ids = chain.flatMap(({ extensions, spki }) => {
    // An unreadable identifier is ignored; its validity is not checked here.
    const keyId = (name: OidName, read: (value: Uint8Array) => Uint8Array | undefined) => {
      const found = findExtension(extensions, name);
      return found && unlessMalformed(() => read(found.value));
    };
    const own = keyId('subjectKeyIdentifier', readSubjectKeyIdentifier);
    const signer = keyId('authorityKeyIdentifier', readAuthorityKeyIdentifier);
    return [own ?? hash('sha256', spki, 'buffer'), ...(signer ? [signer] : [])];
  });
  return new Set(ids.map(toBase64Url));
}

/** Throws CaError if the chain belongs to a different CA. */
export function requireSame(
  knownCa: KnownCa | undefined,
  id: string,
  paths: CaPaths,
  { issuer, parents }: { readonly issuer: Issuer; readonly parents: readonly Certificate[] },
): void {
  if (knownCa === undefined || isSame(knownCa, [issuer.certificate, ...parents])) return;
  throw new CaError({
    problem:
      `the CA in ${paths.cert} is not the CA that the database ${knownCa.database} knows as ` +
      `"${id}": they share no key`,
    fix:
      "restore that CA's files, give this CA a different id, or " +
      'keep this database and point [database] url at a new one',
  });
}

/** Throws CaError if a CA existed before, unless the remaining root is that CA's. */
export function requireUnused(knownCa: KnownCa | undefined, id: string, paths: CaPaths): void {
  if (knownCa === undefined) return;
  const root = readCertFile('root certificate file', paths.rootCert)?.certificates[0];
  if (root !== undefined && isSame(knownCa, [root])) return;
  throw new CaError({
    problem:
      `the files of CA "${id}" (${paths.key} and ${paths.cert}) are missing, but the database ` +
      `${knownCa.database} already knows this CA`,
    fix:
      'copy them from another node or a backup (see docs/topics/failures.md). For a different CA, ' +
      'choose another id, or keep this database and point [database] url at a new one',
  });
}

function isSame({ keyIds }: KnownCa, chain: readonly Certificate[]): boolean {
  return keyIds.size === 0 || [...keyIdsOf(chain)].some((id) => keyIds.has(id));
}
