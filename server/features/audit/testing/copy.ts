// Verifies a copy of the audit log that is in memory.

import { CopyVerifier } from '../verify-copy.ts';

export function verifyCopy(text: string, maxBytes?: number) {
  const verifier = new CopyVerifier(maxBytes);
  for (const row of text.split('\n')) verifier.add(row);
  return verifier.finish();
}
