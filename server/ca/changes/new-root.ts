// Moves a CA to a new root. The old root cross-signs the new one, so an intermediate under the new
// root has two chains. The cross-signed chain is the default until the operator switches.
// If a path length constraint rules that out, the old root cross-signs the intermediate instead.
// Invariant: until the switch, the default chain verifies for clients that trust the old root.

import { equalBytes } from '../../../core/lib/bytes.ts';
import { type Certificate, formatSubject, isSelfIssued } from '../../../io/pki/x509/certificate.ts';
import { findExtension } from '../../../io/pki/x509/extension-reader.ts';
import { authorityKeyIdentifier, certificatePolicies } from '../../../io/pki/x509/extensions.ts';
import { type Issuer, keyIdOf, makeIssuer } from '../../../io/pki/x509/issuer.ts';
import { OID } from '../../../io/pki/x509/oids.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import { alternateChain, leadsToOldRoot } from '../chain/chain.ts';
import { crossConstraints, nameConstraints } from '../chain/name-constraints.ts';
import { signRootCrl } from '../chain/root-crl.ts';
import { pathLengthLimit } from '../chain/warnings.ts';
import { type AuthorityConfig, CaError } from '../config.ts';
import type { CaContext, CaFiles } from '../files/ca-files.ts';
import { lifetimeMs } from '../files/create.ts';
import { generationsOf, tagOf } from '../history/key-history.ts';
import { planRoot, positiveSerial } from '../profile.ts';
import type { Proposal } from './proposal.ts';
import { planSuccessor } from './reissue.ts';
import {
  type Ceremony,
  datedName,
  laterRootUrls,
  rootUrls,
  signed,
  successorParts,
} from './renewal.ts';

/** A root for `rootKey`, its cross-certificate, and an intermediate for `key`. Throws CaError. */
export function newRoot(
  ceremony: Ceremony,
  config: AuthorityConfig,
  caContext: CaContext,
  { rootKey, key }: { readonly rootKey: Signer; readonly key: Signer },
  heldRoots: readonly Certificate[] = [],
): Proposal {
  const { history, files, root: old } = ceremony;
  const previous = files.issuer.certificate;
  const parts = successorParts(history, key, config, caContext);
  const taken = generationsOf(history).flatMap(({ issuer, parents }) =>
    [issuer.certificate, ...parents].map(({ subject }) => subject),
  );
  const oldChain = isSelfIssued(previous) ? [previous] : files.parents;
  const crossSignsRoot = allowsCrossSignedRoot(oldChain, heldRoots);
  const rootPlan = planRoot({
    ...parts,
    serial: positiveSerial(caContext.random(16)),
    subject: datedName(old.certificate.subject, [...taken, parts.subject], caContext.nowMs),
    // Of two chains with the same length, only the roots' dates show which is the new one.
    notBeforeMs: crossSignsRoot
      ? parts.notBeforeMs
      : Math.max(parts.notBeforeMs, old.certificate.notBeforeMs + 1000),
    notAfterMs: parts.notAfterMs + lifetimeMs(config),
    publicKey: rootKey.publicKey,
  });
  // The setting replaces the old constraints. Without it they stay, so that none is lost silently.
  const configured = nameConstraints(config.nameConstraints);
  const constraints =
    configured.length > 0 ? configured : inheritedConstraints(previous, old.certificate);
  const plan = { ...rootPlan, extensions: [...rootPlan.extensions, ...constraints] };
  const root = makeIssuer(rootKey, signed(plan, { key: rootKey }).der);
  const urls = laterRootUrls(config, tagOf(keyIdOf(key.publicKey.bits)));
  const oldUrls = rootUrls(ceremony, config);
  const extensions = previous.extensions.filter(({ oid }) => oid !== OID.nameConstraints);
  const certifyKey = (parent: Issuer, parentUrls: readonly Uint8Array[]): Certificate => {
    const own = { ...parts, serial: positiveSerial(caContext.random(16)) };
    return signed(
      planSuccessor({ ...previous, extensions }, parent, own, [...parentUrls, ...constraints]),
      parent,
    );
  };
  const issuing = certifyKey(root, urls);
  const lists = [signRootCrl(root, caContext.nowMs)];
  // Once the old root has expired or is revoked, its cross-signature helps no client.
  const isRevoked = history.retiredRoots.some(({ spki }) => equalBytes(spki, old.certificate.spki));
  if (isRevoked || old.certificate.notAfterMs <= caContext.nowMs) {
    return { key, lists, certificates: [issuing, root.certificate], changesRoot: true };
  }
  if (!crossSignsRoot) {
    return {
      key,
      lists,
      certificates: [certifyKey(old, oldUrls), ...oldChain, issuing, root.certificate],
    };
  }
  const constrained = findExtension(root.certificate.extensions, 'nameConstraints');
  const cross = signed(
    {
      ...plan,
      serial: positiveSerial(caContext.random(16)),
      issuer: old.certificate.subject,
      notAfterMs: Math.min(plan.notAfterMs, old.certificate.notAfterMs),
      extensions: [
        ...rootPlan.extensions,
        ...(constrained ? crossConstraints(constrained.value) : []),
        authorityKeyIdentifier(old.keyId),
        certificatePolicies('anyPolicy'),
        ...oldUrls,
      ],
    },
    old,
  );
  return { key, lists, certificates: [issuing, cross, ...oldChain, root.certificate] };
}

/** Makes the chain to the new root the default, or with `isBack` the cross-signed one. */
export function switchRoot(files: CaFiles, isBack: boolean): Proposal {
  const { issuer, parents } = files;
  const alternate = alternateChain(issuer.certificate, files);
  if (alternate === undefined) {
    throw new CaError({
      problem: 'this CA has only one root',
      fix: 'add another with akamu ca new-root or akamu ca import',
    });
  }
  const current = [issuer.certificate, ...parents];
  const chains = leadsToOldRoot(files) === isBack ? [current, alternate] : [alternate, current];
  const [issuing, ...rest] = new Set(chains.flat());
  return { key: issuer.key, certificates: [issuing!, ...rest], lists: [], changesRoot: true };
}

/** Throws CaError while an earlier change of root is unfinished, as a CA has at most two chains. */
export function requireSwitched(files: CaFiles): void {
  if (!leadsToOldRoot(files)) return;
  const next = formatSubject(files.alternate!.at(-1)!);
  throw new CaError({
    problem: `this CA is still moving to the root ${next}`,
    fix: 'finish with akamu ca switch-root',
  });
}

/** Whether one more CA fits below these parents, also for clients with an earlier root certificate. */
function allowsCrossSignedRoot(
  parents: readonly Certificate[],
  heldRoots: readonly Certificate[],
): boolean {
  return parents.every((parent, index) => {
    const earlier = heldRoots.filter(({ spki }) => equalBytes(spki, parent.spki));
    return [parent, ...earlier].every((each) => pathLengthLimit(each) >= index + 2);
  });
}

function inheritedConstraints(...certificates: readonly Certificate[]): readonly Uint8Array[] {
  const found = certificates.flatMap(
    ({ extensions }) => findExtension(extensions, 'nameConstraints') ?? [],
  );
  return found.slice(0, 1).map(({ bytes }) => bytes);
}
