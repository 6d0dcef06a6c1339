// Tries a change to a CA as a client would meet it: OpenSSL verifies leaves from before and after
// the change, in a TLS handshake in memory. This finds what proposal.ts does not model, such as
// constraints and critical extensions.
// Invariant: a trial leaf and its key never leave this process.

import { duplexPair } from 'node:stream';
import { connect, createServer } from 'node:tls';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { errorMessage } from '../../../core/lib/errors.ts';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { chainConstraintError } from '../../../core/lib/names/name-constraints.ts';
import { CLOCK_GRACE_MS } from '../../../core/lib/time.ts';
import { toPem } from '../../../io/pki/pem.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../io/pki/x509/make-csr.ts';
import { buildAuthority, type CertificateAuthority } from '../ca.ts';
import { type AuthorityConfig, CaError } from '../config.ts';
import type { CaContext, CaFiles } from '../files/ca-files.ts';

export interface Change {
  readonly current: CaFiles;
  readonly next: CaFiles;
  /** The operator has asked for a root that clients may not trust yet. */
  readonly changesRoot: boolean;
  /** Root certificates that clients may have installed earlier. */
  readonly heldRoots: readonly Certificate[];
  /** The name in the server's own certificate, if this CA issues it. */
  readonly ownName: Identifier | undefined;
}

/**
 * Throws CaError if clients accept this CA's certificates now, but would not after the change. A CA
 * that they reject already, for example because it has expired, has nothing to lose.
 */
export async function tryLeaves(
  change: Change,
  config: AuthorityConfig,
  caContext: CaContext,
): Promise<void> {
  const before = buildAuthority(config, change.current);
  const after = buildAuthority(config, change.next);
  const root = change.changesRoot ? after.rootPem : before.rootPem;
  const name = trialName(before, after, change.ownName);
  if (!before.rootPem || !root || !name) return;
  const key = generateCaKey('ec:P-256', caContext.random);
  const csr = toBase64Url(makeCsr({ key, names: [name] }));
  const rejection = (issuer: CertificateAuthority, chainPem: string, rootPem: string) => {
    const about = { ca: config.id, order: `trial/${caContext.nowMs}`, identifiers: [name], csr };
    const result = issuer.issueOwn({ ...about, notBeforeMs: caContext.nowMs - CLOCK_GRACE_MS });
    if (!result.ok) return result.detail;
    const leaf = toPem('CERTIFICATE', Buffer.from(result.certificate.der, 'base64'));
    return handshakeError(key.toPem(), leaf + chainPem, rootPem);
  };
  if ((await rejection(before, before.chainPem, before.rootPem)) !== undefined) return;
  const isSameKey = before.issuer.key.publicKey.spkiHash === after.issuer.key.publicKey.spkiHash;
  for (const issuer of isSameKey ? [after, before] : [after]) {
    const reason = await rejection(issuer, after.chainPem, root);
    if (reason === undefined) continue;
    const which = issuer === after ? 'new' : 'existing';
    throw new CaError({
      problem: `with the new chain, clients would reject ${which} certificates for ${name.value} (${reason})`,
      fix: 'check its name constraints, key usages and critical extensions',
    });
  }
  for (const { der, serial } of change.changesRoot ? [] : change.heldRoots) {
    const held = toPem('CERTIFICATE', der);
    const reason = await rejection(after, after.chainPem, held);
    if (reason === undefined || (await rejection(before, before.chainPem, held))) continue;
    throw new CaError({
      problem:
        `clients that still have the earlier root certificate ${serial} would reject the new ` +
        `chain (${reason})`,
      fix: 'once they all have the current one, use akamu ca import --new-root',
    });
  }
}

/** Constraints may be narrowed on purpose, but they must not exclude the server itself. */
function trialName(
  before: CertificateAuthority,
  after: CertificateAuthority,
  ownName: Identifier | undefined,
): Identifier | undefined {
  if (ownName && chainConstraintError(before.limits.names, ownName) === undefined) return ownName;
  const both = [...before.limits.names, ...after.limits.names];
  const domains = [...both.flatMap(({ permitted }) => permitted.dns ?? []), 'invalid'];
  return domains
    .map((domain): Identifier => ({ type: 'dns', value: `trial.${domain.replace(/^\./, '')}` }))
    .find((name) => chainConstraintError(both, name) === undefined);
}

/** Why a client that trusts only `root` rejects this chain; undefined if it accepts it. */
async function handshakeError(
  key: string,
  cert: string,
  root: string,
): Promise<string | undefined> {
  const [serverSide, socket] = duplexPair();
  try {
    await new Promise((resolve, reject) => {
      createServer({ key, cert }).on('tlsClientError', reject).emit('connection', serverSide);
      const client = { socket, ca: root, rejectUnauthorized: true };
      connect({ ...client, checkServerIdentity: () => undefined })
        .on('secureConnect', resolve)
        .on('error', reject);
    });
    return undefined;
  } catch (error) {
    return errorMessage(error);
  } finally {
    for (const side of [serverSide, socket]) side.destroy();
  }
}
