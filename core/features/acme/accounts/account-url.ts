// Account URLs (RFC 8555 §7.1.2), which clients store permanently.
// Invariant: the host in the URL is ignored, so accounts survive a change of the CA's address. The
// signature with the account key is what authenticates a request.

import type { Policy } from '../policy.ts';

const ACCOUNT_URL = /^https?:\/\/[^?#]*\/acme\/account\/([A-Za-z0-9_-]{1,64})$/;

export function accountUrl({ baseUrl }: Policy, id: string): string {
  return `${baseUrl}/acme/account/${id}`;
}

/** The id in an account URL, whatever its base URL; undefined if it is not an account URL. */
export function parseAccountId(url: string): string | undefined {
  return ACCOUNT_URL.exec(url)?.[1];
}
