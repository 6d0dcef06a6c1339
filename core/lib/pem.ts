// Writes PEM (RFC 7468) for content that is already base64.

export const CRL_LABEL = 'X509 CRL';

/** One block, with a newline at the end. */
export function pemBlock(label: string, base64: string): string {
  const lines = base64.match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}
