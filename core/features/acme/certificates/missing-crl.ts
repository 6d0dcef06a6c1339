// Says why this node serves no CRL that could list a certificate, and how to get one back.
// Invariant: such a revocation is still stored, so it is published once the CRL returns.

import type { Draft } from '../../../crdt/record.ts';
import { caById } from '../../ca/policy.ts';
import { LOG_CA } from '../../issuance-log/contract.ts';
import type { Transaction } from '../app.ts';
import type { Policy } from '../policy.ts';
import { certificateSpec } from '../records/records.ts';

export type MissingCrl = { readonly cause: string; readonly fix: string };

/** Undefined if its issuer has a CRL here, or if it has expired and needs none. */
export function missingCrl(tx: Transaction, certificate: Draft): MissingCrl | undefined {
  const { ca, notAfterMs } = certificateSpec(certificate);
  if (notAfterMs <= tx.now.wallMs || caById(tx.policy, ca) !== undefined) return undefined;
  return explainMissingCrl(tx.policy, ca);
}

/** For an issuer that has no CRL on this node. */
export function explainMissingCrl(policy: Policy, id: string): MissingCrl {
  if (id === LOG_CA) {
    return {
      cause: 'the issuance log is not open on this node',
      fix: "enable [mtc] with the log's key, and restart",
    };
  }
  const configured = id.split('.', 1)[0]!;
  if (caById(policy, configured) === undefined) {
    return {
      cause: `CA "${configured}" is not configured on this node`,
      fix: 'put its [[ca]] section back, with require_profile = true to keep it retired, and restart',
    };
  }
  const known = policy.issuers?.find((issuer) => issuer.id === id);
  if (known?.isWithdrawn) {
    return {
      cause: `the CA key ${id} was withdrawn`,
      fix: "have the key's parent revoke its intermediate, or remove that root from trust stores",
    };
  }
  return {
    cause: `this node does not have the CA key ${id}`,
    fix:
      known === undefined
        ? 'if the key is new, try again shortly; otherwise restore a backup that has it'
        : 'add the key to next_key_files and run akamu reload, or use a node that has it',
  };
}
