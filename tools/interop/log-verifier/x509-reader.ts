// Parses an X.509 certificate and keeps the bytes of its fields, for a reader that builds something
// else from them. Invariant: only DER is accepted, with minimal lengths and integers. It is part of
// the independent log verifier: it must never import from core/, io/ or server/.

import { X509Certificate } from 'node:crypto';
import { demand } from './tiled-log.ts';

/** A value, both with and without its tag and length. */
export interface Element {
  readonly tag: number;
  readonly content: Buffer;
  readonly encoded: Buffer;
}

export interface Fields {
  readonly version: Element;
  readonly serial: bigint;
  /** The algorithm, which appears in two places. */
  readonly algorithm: Element;
  readonly issuer: Element;
  readonly validity: Element;
  readonly subject: Element;
  readonly publicKey: Element;
  /** What follows the key. */
  readonly rest: readonly Element[];
  readonly extensions: ReadonlyMap<
    string,
    { readonly isCritical: boolean; readonly value: Buffer }
  >;
  readonly signature: Buffer;
}

/** Parses a certificate (RFC 5280 §4.1), which must be valid (§6.1.3). */
export function readCertificate(der: Buffer, nowMs: number): Fields {
  const [tbs, algorithm, signature, ...surplus] = parts(only(der));
  demand(tbs && algorithm && surplus.length === 0, 'RFC 5280 §4.1: this is no certificate');
  const [version, serial, inner, issuer, validity, subject, publicKey, ...rest] = parts(tbs);
  demand(version?.tag === 0xa0, 'RFC 5280 §4.1.2.1: the version is not 3');
  demand(issuer && validity && subject && publicKey, 'RFC 5280 §4.1: a field is missing');
  demand(inner?.encoded.equals(algorithm.encoded), 'RFC 5280 §4.1.1.2: there are two algorithms');
  const { validFrom, validTo } = new X509Certificate(der);
  const isValid = Date.parse(validFrom) <= nowMs && nowMs <= Date.parse(validTo);
  demand(isValid, `RFC 5280 §6.1.3: it is valid from ${validFrom} to ${validTo}`);
  return {
    version,
    serial: integer(serial),
    algorithm,
    issuer,
    validity,
    subject,
    publicKey,
    rest,
    extensions: extensionsIn(rest),
    signature: bytesOf(signature),
  };
}

function extensionsIn(fields: readonly Element[]): Fields['extensions'] {
  const extensions = new Map<string, { isCritical: boolean; value: Buffer }>();
  const field = fields.find(({ tag }) => tag === 0xa3);
  for (const extension of field === undefined ? [] : parts(only(field.content))) {
    const [name, ...more] = parts(extension);
    const isCritical = isTrue(more[0]);
    const value = more[isCritical ? 1 : 0];
    demand(value?.tag === 0x04 && value === more.at(-1), 'RFC 5280 §4.1: no extension');
    demand(!extensions.has(objectId(name)), 'RFC 5280 §4.2: an extension is there twice');
    extensions.set(objectId(name), { isCritical, value: value.content });
  }
  return extensions;
}

/** The children of a constructed value. */
export function parts({ tag, content }: Element): readonly Element[] {
  demand((tag & 0x20) !== 0, 'X.690 §8.9: this has no parts');
  const found: Element[] = [];
  for (let at = 0; at < content.length; at += found.at(-1)!.encoded.length) {
    found.push(firstIn(content.subarray(at)));
  }
  return found;
}

/** Parses these bytes as one value. */
export function only(bytes: Buffer): Element {
  const element = firstIn(bytes);
  demand(element.encoded.length === bytes.length, 'X.690 §8.1: bytes follow the value');
  return element;
}

function firstIn(bytes: Buffer): Element {
  const [tag = 0x1f, first = 0x80] = bytes;
  const more = first < 0x80 ? 0 : first & 0x7f;
  const isKnown = (tag & 0x1f) !== 0x1f && first !== 0x80 && more <= 4;
  demand(isKnown && bytes.length >= 2 + more, 'X.690 §8.1: this is no value');
  const length = more === 0 ? first : bytes.readUIntBE(2, more);
  const isShort = more === 0 || (length >= 0x80 && bytes[2] !== 0);
  demand(isShort, 'X.690 §10.1: the length could be shorter');
  const end = 2 + more + length;
  demand(bytes.length >= end, 'X.690 §8.1: the value is cut');
  return { tag, content: bytes.subarray(2 + more, end), encoded: bytes.subarray(0, end) };
}

export function isTrue(element: Element | undefined): boolean {
  return element?.encoded.equals(Buffer.of(0x01, 0x01, 0xff)) ?? false;
}

/** The contents of a BIT STRING that has no unused bits. */
export function bytesOf(element: Element | undefined): Buffer {
  const isByteAligned = element?.tag === 0x03 && element.content[0] === 0;
  demand(isByteAligned, 'X.690 §8.6: this is no string of whole bytes');
  return element.content.subarray(1);
}

/** A non-negative integer. */
export function integer(element: Element | undefined): bigint {
  const [first = 0x80, second = 0x80] = element?.content ?? [];
  const isShort = first > 0 || second >= 0x80;
  demand(element?.tag === 0x02 && first < 0x80 && isShort, 'X.690 §8.3: no number from 0 on');
  return BigInt(`0x${element.content.toString('hex')}`);
}

/** Whether this AlgorithmIdentifier has that OID and no parameters. */
export function isAlgorithm(element: Element | undefined, name: string): boolean {
  const [own, ...parameters] = element === undefined ? [] : parts(element);
  return parameters.length === 0 && objectId(own) === name;
}

export function objectId(element: Element | undefined): string {
  demand(element?.tag === 0x06, 'X.690 §8.19: this is no object identifier');
  const [first, ...more] = relativeId(element.content).split('.');
  const top = Math.min(2, Math.floor(Number(first) / 40));
  return [top, Number(first) - 40 * top, ...more].join('.');
}

/** X.690 §8.20. */
export function relativeId(bytes: Buffer): string {
  const numbers: bigint[] = [];
  let number = 0n;
  for (const byte of bytes) {
    demand(number > 0n || byte !== 0x80, 'X.690 §8.19.2: a number could be shorter');
    number = (number << 7n) | BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    numbers.push(number);
    number = 0n;
  }
  demand(number === 0n && numbers.length > 0, 'X.690 §8.19.2: the last number is cut');
  return numbers.join('.');
}
