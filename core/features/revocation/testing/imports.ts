// Items to import in tests, and what a node publishes about them.

import { toBase64, toUtf8 } from '../../../lib/bytes.ts';
import { DAY_MS } from '../../../lib/time.ts';
import { Client } from '../../../testing/client.ts';
import { POLICY, Rig } from '../../../testing/rig.ts';
import { type CrlEntry, CrlScan } from '../crl-entries.ts';
import type { ImportItem } from '../import.ts';

export const [CA] = POLICY.cas;
export const NOW_MS = new Rig().now.wallMs;
export const REVOKED_MS = NOW_MS - DAY_MS;

export function leaf(serial: string, spkiHash = 'key'): ImportItem {
  const info = { spkiHash, notBeforeMs: NOW_MS - 9 * DAY_MS, notAfterMs: NOW_MS + 9 * DAY_MS };
  const der = toBase64(toUtf8(JSON.stringify({ serial, ...info })));
  const identifiers = [{ type: 'dns', value: 'a.example.com' } as const];
  return { ca: CA.id, serial, certificate: { ...info, der, identifiers } };
}

export function entry(serial: string, reason = 4, ca = CA.id): ImportItem {
  return { ca, serial, revocation: { atMs: REVOKED_MS, reason } };
}

export function outcomes(rig: Rig, ...items: ImportItem[]): readonly string[] {
  const { body } = rig.administer({ kind: 'import', items })!;
  return JSON.parse(String(body)).results.flatMap(Object.values);
}

export function status(rig: Rig, serial: string, ca = CA.id) {
  return new Client(rig).get(`/ca/${ca}/status/${serial}`).body;
}

export function crl(rig: Rig, ca = CA.id): readonly string[] {
  const scan = new CrlScan({ ca, shownMs: NOW_MS, thisUpdateMs: NOW_MS }, 1);
  const entries: CrlEntry[] = [];
  while (scan.query) entries.push(...scan.take(rig.select(scan.query)));
  return entries.map(({ serial, reason }) => `${serial} ${reason}`);
}
