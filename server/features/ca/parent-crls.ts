// Replicates the CRLs of the CAs' parents: from a command, a bulk import, or a node's `cert_file`.
// Invariant: a bulk import never revokes a certificate in the chains of these CAs. That takes
// `akamu ca import`, which shows a plan first.

import type { CaFile } from '../../../core/features/ca/files.ts';
import { unlistedSerials } from '../../../core/features/ca/hierarchy.ts';
import { equalBytes } from '../../../core/lib/bytes.ts';
import { explanationText } from '../../../core/lib/explanation.ts';
import { CRL_LABEL } from '../../../core/lib/pem.ts';
import { done, type Result } from '../../../core/runtime/result.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { formatSubject } from '../../../io/pki/x509/certificate.ts';
import { attempt } from '../../../io/pki/x509/refusal.ts';
import type { ServerSide } from '../../api/route.ts';
import {
  importWarnings,
  type ParentCrl,
  readParentCrl,
  withoutReleasedHolds,
} from '../../ca/chain/parent-crl.ts';
import { newestFirst } from '../../ca/chain/root-crl.ts';
import {
  crlFiles,
  crlsInFiles,
  MAX_PARENT_CRL_BYTES,
  sizeError,
} from '../../ca/history/crl-files.ts';
import { keyHash, revocationsOf } from '../../ca/history/derive.ts';
import { type KeyHistory, newRevocations } from '../../ca/history/key-history.ts';
import type { OperatorSide } from '../../node/engine.ts';
import type { ShareFile } from './file-sharer.ts';
import type { Authorities } from './issuers.ts';
import { pseudoId } from './stored-format.ts';

interface Host {
  readonly node: Pick<OperatorSide, 'command'>;
  readonly server: Pick<ServerSide, 'authorities' | 'caWatch'>;
}

export type ParentCrlImport =
  /** No parent of these CAs has signed it. */
  | { readonly outcome: 'other-issuer' }
  /** Nothing was stored. `detail` names the cause and the fix. */
  | { readonly outcome: 'refused'; readonly detail: string }
  | {
      readonly outcome: 'kept';
      /** The parent's name. */
      readonly issuer: string;
      /** The numbers of new and of known entries. */
      readonly imported: number;
      readonly known: number;
      readonly warnings: readonly string[];
    };

/** Keeps a CRL that `akamu cert import` has found. Undefined if the node has stopped. */
export async function importParentCrl(
  host: Host,
  der: Uint8Array,
  dryRun: boolean,
): Promise<Result<ParentCrlImport> | undefined> {
  const { authorities, caWatch } = host.server;
  await caWatch.refresh();
  const received = { der, receivedMs: Date.now() };
  for (const { id, history } of authorities.values()) {
    if (history === undefined) continue;
    const reading = attempt('the CRL', () => readParentCrl(received, history.certificates));
    if (!reading.ok) return done({ outcome: 'refused', detail: reading.reason });
    const known = reading.value && history.crls.get(keyHash(reading.value.signer));
    if (known === undefined) continue;
    const crl = withoutReleasedHolds(reading.value!, known);
    // It may be in `cert_file`, which can hold a CRL that is too large to replicate.
    if (known.some((each) => equalBytes(each.der, der))) return done(describeImport(crl, history));
    const detail = importError(crl, authorities);
    if (detail !== undefined) return done({ outcome: 'refused', detail });
    if (!dryRun) {
      const stored = await storeCrl(host, id, crl);
      if (!stored?.ok) return stored;
      await caWatch.refresh();
    }
    return done(describeImport(crl, history));
  }
  return done({ outcome: 'other-issuer' });
}

/** Adds a CRL of at most `MAX_PARENT_CRL_BYTES` to a CA. Returns the result for its last file. */
export async function storeCrl({ node, server }: Host, ca: string, crl: ParentCrl) {
  const pems = crlFiles(crl);
  for (const pem of pems.slice(0, -1)) {
    const result = await node.command({ kind: 'add-ca-file', ca, pem });
    if (!result?.ok) return result;
  }
  const whole = { ca, pem: toPem(CRL_LABEL, crl.der), atMs: crl.receivedMs };
  const records = server.caWatch.changesBy(whole);
  return node.command({ kind: 'add-ca-file', ca, pem: pems.at(-1)!, records });
}

/**
 * Replicates the CRLs that are only in `cert_file`, so that overwriting it loses none. For a CRL
 * that Akamu signed, the records are enough, unless it retires its root.
 */
export async function shareCrls(
  authorities: Authorities,
  files: readonly CaFile[],
  share: ShareFile,
): Promise<void> {
  const stored = crlsInFiles(files);
  for (const { id, history } of authorities.values()) {
    if (history === undefined) continue;
    const retired = history.retiredRoots.map(({ serial }) => serial);
    // Newest first, so that no node applies a hold that has been released.
    for (const crl of newestFirst([...history.crls.values()].flat())) {
      const isNeeded = !crl.isOwn || crl.revoked.some(({ serial }) => retired.includes(serial));
      if (!isNeeded || crl.der.length > MAX_PARENT_CRL_BYTES) continue;
      if (stored.some(({ der }) => equalBytes(der, crl.der))) continue;
      stored.push(crl);
      for (const pem of crlFiles(crl)) await share(pseudoId(id, 'installed'), { pem });
    }
  }
}

function importError(crl: ParentCrl, authorities: Authorities): string | undefined {
  const name = `the CRL of ${formatSubject(crl.signer)}`;
  const tooLarge = sizeError(crl);
  if (tooLarge !== undefined) return `${name} ${explanationText(tooLarge)}`;
  for (const { id, history } of authorities.values()) {
    const [revoked] = history ? newRevocations(revocationsOf(crl), history) : [];
    if (revoked === undefined) continue;
    return (
      `${name} revokes ${formatSubject(revoked.certificate)} (${revoked.serial}) in the chain of CA "${id}", ` +
      `which may stop issuance; to apply it, run: akamu ca import FILE --ca ${id}`
    );
  }
  return undefined;
}

/** `history`: the CA before the import. */
function describeImport(crl: ParentCrl, { crls, records }: KeyHistory): ParentCrlImport {
  const parent = keyHash(crl.signer);
  const earlier = records.revocations.filter((entry) => entry.parent === parent);
  const imported = unlistedSerials(crl.revoked, { revoked: earlier }).length;
  return {
    outcome: 'kept',
    issuer: formatSubject(crl.signer),
    imported,
    known: crl.revoked.length - imported,
    warnings: importWarnings(crl, crls.get(parent)!, crl.receivedMs),
  };
}
