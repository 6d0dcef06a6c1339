// The certificates that a CA issues to its own servers: no order leads to them, but they are written
// down like all others, so that an operator finds them, revokes them and has them on the list.
// Invariant: no account can order, renew, download or revoke one of these.

import type { WebResponse } from '../contract/effect.ts';
import type { OwnCertificateCommand } from '../contract/input.ts';
import { first } from '../crdt/lattice.ts';
import { audit } from '../object/audit-trail.ts';
import { done, notReady } from '../runtime/result.ts';
import type { Transaction } from '../runtime/transaction.ts';

/** Stands where the account of a client would; no account has such an id. */
export const SERVER = 'server';

/** Writes down what was issued. `unready`: why this node does not serve yet, if it does not. */
export function recordOwnCertificate(
  tx: Transaction,
  unready: string | undefined,
  { ca, order, identifiers, certificate }: OwnCertificateCommand,
): WebResponse {
  if (unready !== undefined) return notReady(unready);
  const { serial, ...issued } = certificate;
  const names = identifiers.map(({ type, value }) => ({ type, value }));
  const made = { ca, order, account: SERVER, identifiers: names, ...issued };
  tx.put('certificate', serial, { made: first(tx.timestamp(), made), status: 'valid' });
  const label = identifiers.map(({ value }) => value).join(',');
  audit(tx, { kind: 'certificate-issued', serial, order, account: SERVER, names: label });
  return done({ serial });
}
