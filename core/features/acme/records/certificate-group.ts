// Groups the certificates that verify alike: those of one CA key that share the issuer's name, the
// authorityKeyIdentifier with any serial number in it, and the CRL URLs (RFC 5280 §4.1).
// Invariant: any text has a group, because a peer's record must not be able to stop this node.
// Never here: validating DER (io/pki).

import { fromBase64, toHex } from '../../../lib/bytes.ts';

/** The offsets of a DER value, and of its content. */
interface Value {
  readonly start: number;
  readonly content: number;
  readonly end: number;
}

const VERSION_TAG = 0xa0;
const EXTENSIONS_TAG = 0xa3;
/** authorityKeyIdentifier and cRLDistributionPoints. */
const GROUPING_OIDS = ['551d23', '551d1f'];

/** 16 hex digits. Only the holder of a CA key chooses these fields, so the hash need not be secure. */
export function certificateGroup(ca: string, base64: string): string {
  const der = fromBase64(base64) ?? new Uint8Array();
  let first = 0x811c9dc5;
  let second = 0x9e3779b9;
  const add = (byte: number): void => {
    first = Math.imul(first ^ byte, 0x01000193);
    second = Math.imul(second ^ byte, 0x85ebca6b);
    second ^= second >>> 13;
  };
  for (let at = 0; at < ca.length; at++) add(ca.charCodeAt(at));
  for (const { start, end } of groupingFields(der)) {
    for (let at = start; at < end; at++) add(der[at]!);
  }
  return [first, second].map((half) => (half >>> 0).toString(16).padStart(8, '0')).join('');
}

function groupingFields(der: Uint8Array): readonly Value[] {
  const inside = (value: Value | undefined) => (value ? children(der, value) : []);
  const [certificate] = children(der, { start: 0, content: 0, end: der.length });
  const fields = inside(inside(certificate)[0]);
  // The issuer follows the serial number and the signature algorithm.
  const issuer = fields.filter(({ start }) => der[start] !== VERSION_TAG).slice(2, 3);
  const [list] = inside(fields.find(({ start }) => der[start] === EXTENSIONS_TAG));
  const extensions = inside(list).filter((extension) => {
    const [oid] = inside(extension);
    return oid && GROUPING_OIDS.includes(toHex(der.subarray(oid.content, oid.end)));
  });
  return [...issuer, ...extensions];
}

/** Stops at the first value that does not fit. */
function children(der: Uint8Array, parent: Value): readonly Value[] {
  const values: Value[] = [];
  for (let start = parent.content; start + 2 <= parent.end; start = values.at(-1)!.end) {
    const head = der[start + 1]!;
    const content = start + 2 + (head < 0x80 ? 0 : head - 0x80);
    let length = head < 0x80 ? head : 0;
    for (let at = start + 2; at < content; at++) length = length * 256 + (der[at] ?? 0);
    if (content + length > parent.end) break;
    values.push({ start, content, end: content + length });
  }
  return values;
}
