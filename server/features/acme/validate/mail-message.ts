// Parses an email (RFC 5322) into its raw header fields and its body, and extracts its text.
// Invariant: each byte maps to one character, so the signed bytes can be recovered. The text comes
// only from the body that DKIM hashes. Never here: what a mail means, or who signed it (dkim.ts).

import { errorMessage } from '../../../../core/lib/errors.ts';
import { bad, type Reading } from '../../../../core/lib/json.ts';
import { trimBlanks } from './blanks.ts';

/** A header field. `raw` includes the name, any folding and the final line break. */
export interface HeaderField {
  /** In lower case. */
  readonly name: string;
  /** Unfolded, without white space around it. */
  readonly value: string;
  readonly raw: string;
}

/** A mail. Lines end with CRLF. */
export interface Entity {
  readonly fields: readonly HeaderField[];
  readonly body: string;
}

const MAX_FIELDS = 500;
const MAX_HEADER = 128 * 1024;
/** Each line costs the MIME parser a promise. A mail of the maximum size in base64 has 14,000. */
const MAX_LINES = 50_000;
const MIME_LIMITS = { maxNestingDepth: 16, maxPartCount: 500, maxHeadersSize: 2 * MAX_HEADER };
/** The line that local delivery prepends: `From alice@example.com Mon Dec 21 …`. */
const ENVELOPE = /^From [^\r\n]*\r\n/;
const FIELD = /^([!-9;-~]+)[ \t]*:/;

/** Parses a mail with CRLF or LF line endings, or returns the reason why it cannot. */
export function readMail(bytes: Uint8Array): Entity | string {
  const text = Buffer.from(bytes)
    .toString('latin1')
    .replace(/\r?\n/g, '\r\n')
    .replace(ENVELOPE, '');
  // Without an empty line, everything is header. If it starts with one, everything is body.
  const end = text.startsWith('\r\n') ? -2 : text.indexOf('\r\n\r\n');
  const header = end === -1 ? text : text.slice(0, end + 2);
  if (header.length > MAX_HEADER) return 'its header is too long';
  const lines = header.split(/(?<=\r\n)(?![ \t])/).filter((line) => line !== '');
  if (lines.length > MAX_FIELDS) return `it has more than ${MAX_FIELDS} header fields`;
  const fields = lines.map((raw) => {
    const [before = '', name = ''] = FIELD.exec(raw) ?? [];
    const value = trimBlanks(raw.slice(before.length).replaceAll('\r\n', ''));
    return { name: name.toLowerCase(), value, raw };
  });
  if (fields.some(({ name }) => name === '')) return 'it does not start with email headers';
  return { fields, body: end === -1 ? '' : text.slice(end + 4) };
}

/** All values of a header field, from the top. */
export function headerValues({ fields }: Entity, name: string): readonly string[] {
  return fields.filter((field) => field.name === name).map(({ value }) => value);
}

/**
 * The decoded text, without attachments and attached messages. HTML counts only as a part of its own
 * beside plain text, never alone or as an alternative.
 */
export async function textOf({ fields, body }: Entity): Promise<Reading<string>> {
  if (body.split('\n', MAX_LINES + 1).length > MAX_LINES)
    return bad(`it has more than ${MAX_LINES} lines`);
  // The header is rebuilt, so that the two parsers cannot disagree on where the body starts.
  const header = fields
    .filter(({ name }) => name.startsWith('content-'))
    .map(({ name, value }) => `${name}: ${value}\r\n`);
  const bytes = Buffer.from(`${header.join('')}\r\n${body}`, 'latin1');
  const { default: PostalMime } = await import('postal-mime');
  try {
    const { text = '' } = await PostalMime.parse(bytes, {
      ...MIME_LIMITS,
      forceRfc822Attachments: true,
    });
    return { ok: true, value: text };
  } catch (error) {
    return bad(`its body cannot be read: ${errorMessage(error)}`);
  }
}
