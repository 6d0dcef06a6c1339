// A second implementation of the formulas in docs/internals/reference/peer-channel.md, for checking
// its test vectors. It does not validate its input.
// Never here: an import other than node:crypto.

import * as crypto from 'node:crypto';

type Data = Uint8Array | string;
type Header = Record<'from' | 'boot' | 'to' | 'toBoot', string> &
  Record<'number' | 'issueMs', number>;

export const cat = (...parts: Data[]): Buffer =>
  Buffer.concat(parts.map((part) => Buffer.from(part)));
export const hex = (data: Data): string => cat(data).toString('hex');
export const b64 = (data: Data): string => cat(data).toString('base64url');
export const unhex = (text: string): Buffer => Buffer.from(text, 'hex');
export const unb64 = (text: string): Buffer => Buffer.from(text, 'base64url');
export const sha256 = (data: Data): Buffer => crypto.createHash('sha256').update(data).digest();

export function uint(bits: number, value: number): Buffer {
  return unhex(value.toString(16).padStart(bits / 4, '0'));
}

export function hmac(key: Data, ...parts: Data[]): Buffer {
  return crypto
    .createHmac('sha256', key)
    .update(cat(...parts))
    .digest();
}

export const expand = (key: Data, info: Data): Buffer => hmac(key, info, uint(8, 1));
export const hkdf = (key: Data, info: Data): Buffer => expand(hmac(Buffer.alloc(32), key), info);
export const pack = (json: string): Buffer => cat(uint(8, 0), uint(32, cat(json).length), json);

export function gcm(key: Data, nonce: Data, aad: Data, plaintext: Data): Buffer {
  const cipher = crypto.createCipheriv('aes-256-gcm', key, nonce).setAAD(cat(aad));
  return cat(cipher.update(plaintext), cipher.final(), cipher.getAuthTag());
}

export function box(key: Data, context: string, plaintext: Data): Buffer {
  const nonceKey = hmac(key, 'akamu sealing/nonce');
  const nonce = hmac(nonceKey, uint(32, context.length), context, plaintext).subarray(0, 12);
  return cat(nonce, gcm(hmac(key, 'akamu sealing/encryption'), nonce, context, plaintext));
}

export function canon(json: unknown): string {
  return JSON.stringify(json, (_, value) => {
    if (value?.constructor !== Object) return value;
    return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
  });
}

export function cbor(value: number | string | object): Buffer {
  if (typeof value === 'number') return cborHead(0, value);
  if (typeof value === 'string') return cat(cborHead(3, value.length), value);
  if (Array.isArray(value)) return cat(cborHead(4, value.length), ...value.map(cbor));
  const entries = Object.entries(value).map(([name, member]) => cat(cbor(name), cbor(member)));
  return cat(cborHead(5, entries.length), ...entries.sort(Buffer.compare));
}

function cborHead(major: number, value: number): Buffer {
  if (value < 24) return uint(8, 32 * major + value);
  const size = [8, 16, 32, 64].findIndex((bits) => value < 2 ** bits);
  return cat(uint(8, 32 * major + 24 + size), uint(8 << size, value));
}

/** A fast request and its response. */
export function fastCall(
  sessionKey: Data,
  header: Header,
  request: Data,
  response: Data,
): readonly Buffer[] {
  const { from, boot, to, toBoot, number, issueMs } = header;
  const derive = (label: string) =>
    hkdf(sessionKey, `akamu fast ${label} v2 ${from} ${boot} ${to} ${toBoot}`);
  const protect = (direction: string, aad: Data, content: Data) => {
    const nonce = hmac(derive(`${direction} nonce`), aad, content).subarray(0, 12);
    return cat(nonce, gcm(derive(direction), nonce, aad, content));
  };
  const prefix = cat(uint(8, 2), derive('id').subarray(0, 4), unb64(boot), unb64(toBoot));
  const head = cat(prefix, uint(64, number), uint(64, issueMs));
  const body = cat(head, protect('request', head, request));
  return [body, protect('answer', body.subarray(-16), response)];
}

/** The content of a DER element, given its index at each level. */
export function derAt(der: Buffer, ...path: number[]): Buffer {
  const [index, ...rest] = path;
  if (index === undefined) return der;
  const lengthBytes = Math.max(0, der[1]! - 0x80);
  const start = 2 + lengthBytes;
  const end = start + (lengthBytes === 0 ? der[1]! : der.readUIntBE(2, lengthBytes));
  if (index === 0) return derAt(der.subarray(start, end), ...rest);
  return derAt(der.subarray(end), index - 1, ...rest);
}

export function unwrapContentKey(sharedKey: Data, wrapped: Buffer): Buffer {
  const kek = hkdf(sharedKey, unhex('3010300b060960864801650304012d020120'));
  const cipher = crypto.createDecipheriv('id-aes256-wrap', kek, Buffer.alloc(8, 0xa6));
  return cat(cipher.update(wrapped), cipher.final());
}

export function kemSpki(publicKey: Buffer): Buffer {
  return cat(unhex('308204b2300b0609608648016503040402038204a100'), publicKey);
}

export function decapsulate(seed: Buffer, ciphertext: Buffer): Buffer {
  const key = cat(unhex('3054020100300b060960864801650304040204428040'), seed);
  const privateKey = crypto.createPrivateKey({ key, format: 'der', type: 'pkcs8' });
  return crypto.decapsulate(privateKey, ciphertext);
}
