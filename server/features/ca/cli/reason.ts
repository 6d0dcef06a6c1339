// The --reason option of the commands that revoke certificates.

import type { Explanation } from '../../../../core/lib/explanation.ts';
import { nearest } from '../../../../core/lib/suggest.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';

const REASON_NAMES = Object.keys(REVOCATION_REASONS);

/** The code for a revocation reason given by name or number, or an error message. */
export function parseReason(text: string): number | Explanation {
  const lower = text.toLowerCase();
  const found = Object.entries(REVOCATION_REASONS).find(([name, code]) => {
    return name.toLowerCase() === lower || String(code) === text;
  });
  if (found !== undefined) return found[1];
  const close = nearest(text, REASON_NAMES);

  const known = REASON_NAMES.map((name, at) => `${Object.values(REVOCATION_REASONS)[at]} ${name}`);
  return {
    problem: '--reason is not an RFC 5280 revocation reason',
    fix: close && `did you mean ${close}?`,
    details: [`Reasons: ${known.join(', ')}`],
  };
}
