// Finds the fields in a stored certificate's DER (RFC 5280 §4.1), for what is derived from them.
// Invariant: it never throws, because a peer's record must not be able to stop this node. What cannot
// be read is absent.
// Never here: validating DER (io/pki).

import { fromBase64, toHex } from '../../../lib/bytes.ts';

/** A DER value. `bytes` is the whole encoding. */
export interface Value {
  readonly tag: number;
  readonly bytes: Uint8Array;
  readonly content: Uint8Array;
}

export interface CertificateFields {
  readonly issuer: Value | undefined;
  readonly subject: Value | undefined;
  readonly extensions: readonly Value[];
}

const VERSION_TAG = 0xa0;
const EXTENSIONS_TAG = 0xa3;

export function certificateFields(base64: string): CertificateFields {
  const [certificate] = valuesIn(fromBase64(base64) ?? new Uint8Array());
  const fields = children(children(certificate)[0]).filter(({ tag }) => tag !== VERSION_TAG);
  const [_serial, _algorithm, issuer, _validity, subject] = fields;
  const [list] = children(fields.find(({ tag }) => tag === EXTENSIONS_TAG));
  return { issuer, subject, extensions: children(list) };
}

/** The OID that an extension or attribute starts with, as the hex of its content. */
export function typeOf(value: Value): string {
  const [oid] = children(value);
  return oid ? toHex(oid.content) : '';
}

export function membersOf(extensions: readonly Value[], oid: string): readonly Value[] {
  const octets = children(extensions.find((each) => typeOf(each) === oid)).at(-1);
  return children(children(octets)[0]);
}

export function children(parent: Value | undefined): readonly Value[] {
  return parent ? valuesIn(parent.content) : [];
}

/** Stops at the first value that does not fit. */
function valuesIn(der: Uint8Array): readonly Value[] {
  const values: Value[] = [];
  for (let start = 0; start + 2 <= der.length; start += values.at(-1)!.bytes.length) {
    const head = der[start + 1]!;
    const from = start + 2 + (head < 0x80 ? 0 : head - 0x80);
    let length = head < 0x80 ? head : 0;
    for (let at = start + 2; at < from; at++) length = length * 256 + (der[at] ?? 0);
    const end = from + length;
    if (end > der.length) break;
    const content = der.subarray(from, end);
    values.push({ tag: der[start]!, bytes: der.subarray(start, end), content });
  }
  return values;
}
