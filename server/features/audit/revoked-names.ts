// Looks up the names for revocations that an earlier release recorded by serial number only.
// Invariant: the names are only searched. A line stays as stored, because its hash covers it.

import type { AuditPage } from '../../../core/features/audit/page.ts';
import type { Event } from './sentences.ts';

/** The names of stored certificates, by serial number. */
export type CertificateNames = (serials: readonly string[]) => Promise<ReadonlyMap<string, string>>;

declare module '../../api/route.ts' {
  interface ServerSide {
    readonly certificateNames: CertificateNames;
  }
}

/** Returns the lookup for one search. It reads the certificates of all `upcoming` pages at once. */
export function revokedNames(load: CertificateNames) {
  const known = new Map<string, string>();
  return async (event: Event, upcoming: readonly AuditPage[]): Promise<string> => {
    const serial = namelessSerial(event);
    if (serial === undefined) return '';
    if (!known.has(serial)) {
      const lines = upcoming.flatMap((page) => page.lines);
      const serials = [serial, ...lines.flatMap((line) => namelessSerial(JSON.parse(line)) ?? [])];
      const found = await load(serials);
      for (const each of serials) known.set(each, found.get(each) ?? '');
    }
    return known.get(serial)!;
  };
}

function namelessSerial({ event, serial, names }: Event): string | undefined {
  const isNameless = event === 'ca: certificate revoked' && names === undefined;
  return isNameless && typeof serial === 'string' ? serial : undefined;
}
