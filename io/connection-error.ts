// Explains why an outgoing connection failed, in the same words for every kind of server.

import { errorCode, errorMessage } from '../core/lib/errors.ts';
import {
  ExplainedError,
  type Explanation,
  explanationText,
  toExplanation,
} from '../core/lib/explanation.ts';
import { ownValue } from '../core/lib/json.ts';

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ENOTFOUND: 'host not found',
  EAI_AGAIN: 'temporary DNS failure',
  EHOSTUNREACH: 'host unreachable',
  ENETUNREACH: 'network unreachable',
  ECONNRESET: 'connection reset',
  EPIPE: 'connection closed',
  UND_ERR_SOCKET: 'connection reset',
  UND_ERR_CONNECT_TIMEOUT: 'connection timed out',
};

export const CLIENT_CERTIFICATE_FIX =
  'check cert_file and client_cert_for in [outbound], and which CAs the server trusts';

/** Matched against the message, because the SMTP client replaces error codes with its own. */
const TLS_FIXES: readonly (readonly [symptom: RegExp, fix: string])[] = [
  [
    /certificate rejected|certificate purpose/,
    "its CA was revoked, or it lacks serverAuth; replace the server's certificate",
  ],
  [
    /alert (?:.{0,40}certificate|unknown ca|handshake failure|access denied)/,
    CLIENT_CERTIFICATE_FIX,
  ],
  [
    /self.signed certificate|unable to (?:get (?:local )?issuer|verify the first) certificate/,
    "add the server's CA to the system trust store, then run: akamu reload",
  ],
  [/does not match certificate's altnames/, "use a hostname that is in the server's certificate"],
  [/wrong version number|packet length too long/, 'that port does not use TLS; check the URL'],
];

/** The reason, followed by the fix if it is a known TLS problem. */
export function connectionError(error: unknown): string {
  return explanationText(explainConnectionError(error));
}

export function explainConnectionError(error: unknown): Explanation {
  if (error instanceof ExplainedError) return toExplanation(error);
  const known = ownValue(REASONS, errorCode(error) ?? '');
  if (known !== undefined) return { problem: known };
  const reason = withoutOpenSslPrefix(errorMessage(error));
  const [, fix] = TLS_FIXES.find(([symptom]) => symptom.test(reason)) ?? [];
  // Node.js appends advice about its own flags.
  return fix === undefined ? { problem: reason } : { problem: reason.split(';', 1)[0]!, fix };
}

/** Shortens "…:error:0A000460:SSL routines:ssl3_read_bytes:tlsv1 alert …:../deps/…". */
export function withoutOpenSslPrefix(message: string): string {
  return /:SSL routines:[^:]*:([^:]+)/.exec(message)?.[1] ?? message;
}
