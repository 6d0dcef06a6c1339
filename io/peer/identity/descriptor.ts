// Parses an untrusted node descriptor, from the network or from an operator's file.
// Invariant: the result is bounded, well-formed and signed by the key that it names.
// Never here: whether that node is a member.

import type { NodeDescriptor } from '../../../core/gossip/members/descriptor.ts';
import { fromBase64Url } from '../../../core/lib/bytes.ts';
import { KEM_PUBLIC_BYTES } from '../../pki/crypto/ml-kem.ts';
import { nodeIdOf, readNodeCertificate, vouchesFor } from './node-certificate.ts';
import { NODE_ID } from './node-id.ts';

const MAX_URL_LENGTH = 512;
const MAX_CERTIFICATE_LENGTH = 2_048;
/** The year 9999; times are whole seconds because the certificate's are. */
const MAX_CREATED_MS = 253_402_300_799_000;

/** Returns the descriptor, or the reason why it is invalid. Unknown members are dropped. */
export function readDescriptor(json: unknown): NodeDescriptor | { readonly error: string } {
  if (typeof json !== 'object' || json === null) return { error: 'it is not a JSON object' };
  const found = json as { readonly [member: string]: unknown };
  const { node, url, kem, certificate, madeMs } = found;
  if (typeof node !== 'string' || !NODE_ID.test(node)) return { error: '"node" is not a node ID' };
  if (typeof url !== 'string' || !isBaseUrl(url)) {
    return { error: '"url" is not an http or https base URL without a trailing slash' };
  }
  if (typeof madeMs !== 'number' || !isTime(madeMs)) {
    return { error: '"madeMs" is not a time in whole seconds' };
  }
  const kemPublicKey = bytes(kem, KEM_PUBLIC_BYTES * 2);
  if (kemPublicKey?.length !== KEM_PUBLIC_BYTES) {
    return { error: `"kem" is not ${KEM_PUBLIC_BYTES} bytes in base64url` };
  }
  const der = bytes(certificate, MAX_CERTIFICATE_LENGTH);
  if (der === undefined) return { error: '"certificate" is not a certificate in base64url' };
  try {
    if (nodeIdOf(readNodeCertificate(der).spki) !== node) {
      return { error: '"node" does not match the certificate\'s key' };
    }
    if (!vouchesFor(der, { url, kemPublicKey, madeMs })) {
      return { error: 'the certificate does not match the descriptor' };
    }
  } catch (error) {
    return { error: `"certificate" cannot be parsed: ${(error as Error).message}` };
  }
  const text = { kem: kem as string, certificate: certificate as string };
  return { node, url, ...text, madeMs };
}

/** True for `http(s)://host[:port][/path]`, written as URL parsers write it. */
function isBaseUrl(text: string): boolean {
  if (text.length > MAX_URL_LENGTH || text.endsWith('/') || /[?#@]/.test(text)) return false;
  if (!/^https?:\/\//.test(text) || !URL.canParse(text)) return false;
  const url = new URL(text);
  return url.href === (url.pathname === '/' ? `${text}/` : text);
}

function isTime(ms: number): boolean {
  return Number.isSafeInteger(ms) && ms >= 0 && ms <= MAX_CREATED_MS && ms % 1000 === 0;
}

function bytes(text: unknown, maxCharacters: number): Uint8Array | undefined {
  if (typeof text !== 'string' || text.length > maxCharacters) return undefined;
  return fromBase64Url(text);
}
