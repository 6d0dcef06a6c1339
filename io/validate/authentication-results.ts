// Reads a trusted mail server's Authentication-Results header (RFC 8601) to see who signed a mail.
// Invariant: only that server's topmost (most recent) field counts, except that SPF and DMARC
// fields are skipped, because programs such as OpenDMARC add them above it.
// Never here: checking that the server strips forged fields, as it must (§5).

import { type Entity, valuesOf } from './mail-message.ts';

const OF_HOST = /^\s*(?:dmarc|spf)\s*[/=]/;
const SIGNED = /^\s*dkim(?:\/\d+)?\s*=\s*pass(?=\s|$)/;

/**
 * Whether `server` reports a valid DKIM signature by `domain` (RFC 8823 §3.2, item 9). A DMARC pass
 * is not enough: unsigned mail also passes if its host is allowed to send for the domain.
 */
export function isSignedBy(mail: Entity, server: string, domain: string): boolean {
  const own = valuesOf(mail, 'authentication-results').flatMap((value) => {
    const [name = '', ...results] = plain(value).toLowerCase().split(';');
    return name.trim().split(/\s/)[0] === server.toLowerCase() ? [results] : [];
  });
  const last = own.find((results) => !isAboutHost(results)) ?? [];
  return last.some((result) => {
    return SIGNED.test(result) && result.split(/\s+/).includes(`header.d=${domain}`);
  });
}

/** False for a field without results: skipping it would let a forged field below it count. */
function isAboutHost(results: readonly string[]): boolean {
  return results.length > 0 && results.every((result) => OF_HOST.test(result));
}

/**
 * Removes comments and quotes. The sender chooses some quoted values, such as the envelope address, so
 * separators inside quotes must not start another result or property.
 */
function plain(text: string): string {
  let [depth, isQuoted] = [0, false];
  const parts = text.replace(/\\./g, '_').split(/([()"])/);
  return parts
    .map((part) => {
      if (part === '"' && depth === 0) isQuoted = !isQuoted;
      else if (isQuoted) return part.replace(/[\s;]/g, '_');
      else if (part === '(') depth++;
      else if (part === ')') depth = Math.max(0, depth - 1);
      else return depth === 0 ? part : '';
      return part === '"' ? '' : ' ';
    })
    .join('');
}
