// Looks up the names for revocations that were recorded by serial number only: those of CAs, those
// whose certificate was imported later, and those of earlier releases.
// Invariant: the names are only searched. A line stays as stored, because its hash covers it.

import type { AuditPage } from '../../../core/features/audit/page.ts';
import type { Event } from './sentences.ts';

export type NamelessRevocation =
  | { readonly serial: string; readonly isCa: true; readonly ca: string }
  | { readonly serial: string; readonly isCa: false; readonly ca: string | undefined };

/** The names for each revocation, or an empty string. */
export type CertificateNames = (
  revocations: readonly NamelessRevocation[],
) => Promise<readonly string[]>;

declare module '../../api/route.ts' {
  interface ServerSide {
    readonly certificateNames: CertificateNames;
  }
}

/** Returns the lookup for one search. It reads the certificates of all `upcoming` pages at once. */
export function revokedNames(load: CertificateNames) {
  const known = new Map<string, string>();
  return async (event: Event, upcoming: readonly AuditPage[]): Promise<string> => {
    const revocation = nameless(event);
    if (revocation === undefined) return '';
    const key = JSON.stringify(revocation);
    if (!known.has(key)) {
      const lines = upcoming.flatMap((page) => page.lines);
      const batch = [revocation, ...lines.flatMap((line) => nameless(JSON.parse(line)) ?? [])];
      const names = await load(batch);
      for (const [at, each] of batch.entries()) known.set(JSON.stringify(each), names[at] ?? '');
    }
    return known.get(key)!;
  };
}

function nameless({ event, serial, names, ca, id }: Event): NamelessRevocation | undefined {
  if (names || typeof serial !== 'string') return undefined;
  if (event === 'ca: intermediate revoked') return { serial, isCa: true, ca: String(id) };
  if (event !== 'ca: certificate revoked') return undefined;
  return { serial, isCa: false, ca: typeof ca === 'string' ? ca : undefined };
}
