// PEM, the text form of keys and certificates (RFC 7468). Output has 64-character lines. Parsing is
// more lenient than OpenSSL's, because people paste, email and concatenate these files.
// Invariant: a block's content is strict base64, or else is treated as empty.

import { fromBase64 } from '../../core/lib/bytes.ts';
import { pemBlock } from '../../core/lib/pem.ts';

export interface PemBlock {
  /** Such as `CERTIFICATE`. */
  readonly label: string;
  /** Empty if the content is not valid base64. */
  readonly der: Uint8Array;
  /** True when RFC 1421 headers say that the content is encrypted. */
  readonly encrypted: boolean;
}

/** Word processors turn two hyphens into one dash. */
const DASHES = '[-\u2010-\u2015]{2,5}';
const BLOCK = new RegExp(
  `${DASHES}BEGIN ([A-Z0-9 ]{1,64})${DASHES}([\\s\\S]*?)${DASHES}END \\1${DASHES}`,
  'g',
);
/** RFC 1421 headers and whitespace, including invisible characters. */
const NO_BASE64 = /^[A-Za-z-]+:.*$|[\s\u00ad\u200b]/gm;

const BEGINNING = new RegExp(`${DASHES}BEGIN ([A-Z0-9 ]{1,64})${DASHES}`);

/** One PEM block, newline at the end. */
export function toPem(label: string, der: Uint8Array): string {
  return pemBlock(label, Buffer.from(der).toString('base64'));
}

/** All blocks, in order. */
export function fromPem(text: string): PemBlock[] {
  return [...text.matchAll(BLOCK)].map(([, label, content]) => {
    // Single-line values, as in JSON, spell line breaks as escape sequences.
    const body = content!.replace(/\\r|\\n/g, '\n');
    const der = fromBase64(body.replace(NO_BASE64, '')) ?? new Uint8Array();
    return { label: label!, der, encrypted: /^Proc-Type:.*ENCRYPTED/m.test(body) };
  });
}

/** The label of a block that has a BEGIN line but no END line. */
export function cutBlockIn(text: string): string | undefined {
  return BEGINNING.exec(text.replace(BLOCK, ''))?.[1];
}
