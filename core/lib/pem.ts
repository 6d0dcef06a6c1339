// Finds and writes PEM blocks (RFC 7468), whose content stays base64. Reading is more lenient than
// OpenSSL's, because people paste, email and concatenate these files.
// Invariant: text is scanned once. A block ends at the next boundary, so blocks never overlap.

export const CRL_LABEL = 'X509 CRL';

export interface PemSection {
  /** Such as `CERTIFICATE`. */
  readonly label: string;
  /** Offsets in the text, including the BEGIN and END lines. */
  readonly start: number;
  readonly end: number;
  /** The content without headers and whitespace. It may be malformed. */
  readonly base64: string;
  /** True when RFC 1421 headers say that the content is encrypted. */
  readonly encrypted: boolean;
}

export interface PemScan {
  readonly sections: readonly PemSection[];
  /** The label of the first BEGIN line that has no END line. */
  readonly truncated: string | undefined;
}

/** Word processors turn two hyphens into one dash. */
const BOUNDARY = /[-\u2010-\u2015]{2,5}(BEGIN|END) ([A-Z0-9 ]{1,64})[-\u2010-\u2015]{2,5}/g;
/** RFC 1421 headers and whitespace, including invisible characters, even undecoded ones. */
const NOT_BASE64 = /^[A-Za-z-]+:.*$|[\s\u00ad\u200b\ufffd]/gm;

/** Whether the text is PEM in UTF-16 that was read as UTF-8, for lack of a byte order mark. */
export function isUnmarkedUtf16(text: string): boolean {
  return text.includes('B\0E\0G\0I\0N');
}

/** One block, with a newline at the end. */
export function pemBlock(label: string, base64: string): string {
  const lines = base64.match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}

/** Finds all blocks, in order, and ignores the text between them. */
export function scanPem(text: string): PemScan {
  const boundaries = [...text.matchAll(BOUNDARY)];
  const sections: PemSection[] = [];
  let truncated: string | undefined;
  for (const [index, begin] of boundaries.entries()) {
    const [line, keyword, label = ''] = begin;
    if (keyword !== 'BEGIN') continue;
    const next = boundaries[index + 1];
    if (next?.[1] !== 'END' || next[2] !== label) {
      truncated ??= label;
      continue;
    }
    // Single-line values, as in JSON, spell line breaks as escape sequences.
    const body = text.slice(begin.index + line.length, next.index).replace(/\\r|\\n/g, '\n');
    sections.push({
      label,
      start: begin.index,
      end: next.index + next[0].length,
      base64: body.replace(NOT_BASE64, ''),
      encrypted: /^Proc-Type:.*ENCRYPTED/m.test(body),
    });
  }
  return { sections, truncated };
}
