// Builds a CA's chain from the certificates in its files, which may be in any order, by following
// their signatures.
// Invariant: each certificate in a chain is signed by the next.
// Never here: whether clients will accept the chain (warnings.ts).

import { equalBytes } from '../../../core/lib/bytes.ts';
import {
  type Certificate,
  formatIssuer,
  formatSubject,
  isSelfIssued,
} from '../../../io/pki/x509/certificate.ts';
import { isSameName } from '../../../io/pki/x509/name.ts';
import { brokenHash } from '../../../io/pki/x509/signature-algorithm.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import { CaError, type CaPaths, rootBeside } from '../config.ts';
import { type ChainWarning, chainWarnings } from './warnings.ts';

export interface Chain {
  /** The known parent certificates, nearest first. */
  readonly parents: readonly Certificate[];
  /** The parents on a second path, to another root. See also `crossSignedIntermediate`. */
  readonly alternate: readonly Certificate[] | undefined;
  /** Problems that clients would have with the chain at this time. */
  readonly warnings: (nowMs: number) => readonly ChainWarning[];
}

/**
 * Finds an issuing certificate's parents among `all`, which are in order of preference. Throws
 * CaError if its own file, which holds `inFile`, contains unrelated certificates.
 */
export function findChain(
  issuing: Certificate,
  all: readonly Certificate[],
  inFile: readonly Certificate[],
  paths: CaPaths,
): Chain {
  const known = all.filter((each) => each !== issuing);
  const { parents, alternate } = findParentChains(issuing, known);
  const chain = [issuing, ...parents];
  for (const each of chain) refuseBroken(each, paths.cert);
  const top = chain.at(-1)!;
  const extras = findUnrelated(known, [...chain, ...(alternate ?? [])]);
  const own = extras.find((each) => inFile.includes(each));
  if (own !== undefined) {
    const { message, fix } = isSignedBy(own, issuing)
      ? parentKeyWarning(issuing, own)
      : explain(top, own);
    throw new CaError({ problem: `${paths.cert}: ${message}`, fix });
  }
  // A complete chain may share a folder with another CA's root that has the default file name.
  const isIntended = !isSelfIssued(top) || paths.rootCert !== rootBeside(paths.cert);
  const [unrelated] = extras;
  const unrelatedWarnings = unrelated !== undefined && isIntended ? [explain(top, unrelated)] : [];
  return {
    parents,
    alternate,
    warnings: (nowMs) => [...unrelatedWarnings, ...chainWarnings(chain, nowMs)],
  };
}

/** The paths from `issuing` upwards. At a fork, the first match in `known` is the default. */
export function findParentChains(
  issuing: Certificate,
  known: readonly Certificate[],
): Omit<Chain, 'warnings'> {
  const parents = findParents(issuing, known);
  const top = parents.at(-1) ?? issuing;
  const others = [issuing, ...parents].slice(0, -1).flatMap((lower, at) => {
    const forks = known.filter((each) => each !== parents[at] && isSignedBy(lower, each));
    return forks.map((fork) => [...parents.slice(0, at), fork, ...findParents(fork, known)]);
  });
  const crossSigned = known
    .filter((each) => isSameIssuer(each, issuing))
    .map((each) => [each, ...findParents(each, known)])
    .filter((path) => parents.length > 0 && path.length > 1);
  const alternate = [...others, ...crossSigned].find((path) => {
    const root = path.at(-1)!;
    return isSelfIssued(root) && !isSignedBy(top, root);
  });
  return { parents, alternate };
}

/**
 * If two CAs have certified the issuing key, `alternate` starts with that second certificate. It
 * takes the place of the issuing certificate in the alternate chain.
 */
export function crossSignedIntermediate({
  parents,
  alternate,
}: Partial<Chain>): Certificate | undefined {
  const parent = parents?.[0];
  const first = alternate?.[0];
  return parent && first && !equalBytes(parent.spki, first.spki) ? first : undefined;
}

/** The complete alternate chain, from a certificate for the issuing key up to the root. */
export function alternateChain(
  issuing: Certificate,
  chains: Partial<Chain>,
): readonly Certificate[] | undefined {
  const { alternate } = chains;
  return alternate && (crossSignedIntermediate(chains) ? alternate : [issuing, ...alternate]);
}

/** When the first certificate of a chain expires. */
export function firstExpiry(chain: readonly Certificate[]): number {
  return Math.min(...chain.map(({ notAfterMs }) => notAfterMs));
}

/** Whether the default chain leads to the older of two roots: it is longer, or its root is older. */
export function leadsToOldRoot(chains: Partial<Chain>): boolean {
  const { parents = [], alternate } = chains;
  if (alternate === undefined) return false;
  const longerBy = parents.length - alternate.length + (crossSignedIntermediate(chains) ? 1 : 0);
  return (longerBy || alternate.at(-1)!.notBeforeMs - parents.at(-1)!.notBeforeMs) > 0;
}

/** The certificates of an intermediate's parent, a self-signed one first. Of two parents, the newer counts. */
export function parentsOf(chains: Partial<Chain>): readonly Certificate[] {
  const { parents: ancestors = [], alternate = [] } = chains;
  if (crossSignedIntermediate(chains))
    return [leadsToOldRoot(chains) ? alternate[1]! : ancestors[0]!];
  const parents = [ancestors[0], alternate[0]].filter((each) => each !== undefined);
  return parents.sort((a, b) => Number(isSelfIssued(b)) - Number(isSelfIssued(a)));
}

/** The certificate whose CRL a CA serves as its root CRL: its parent's root, or else its own. */
export function rootCrlSigner(chains: Partial<Chain>): Certificate | undefined {
  return parentsOf(chains).find(isSelfIssued) ?? chains.parents?.at(-1);
}

/** Whether what one of them has signed also verifies under the other. */
export function isSameIssuer(a: Certificate, b: Certificate): boolean {
  return equalBytes(a.spki, b.spki) && isSameName(a.subject, b.subject);
}

function findParents(issuing: Certificate, known: readonly Certificate[]): readonly Certificate[] {
  const parents: Certificate[] = [];
  for (
    let top: Certificate | undefined = issuing;
    top && !isSelfIssued(top);
    top = parents.at(-1)
  ) {
    const lower = top;
    const next = known.find((each) => !parents.includes(each) && isSignedBy(lower, each));
    if (next === undefined) break;
    parents.push(next);
  }
  return parents;
}

/** A self-signed root may use any algorithm, since clients do not verify its signature. */
export function refuseBroken(certificate: Certificate, path: string): void {
  if (isSelfIssued(certificate)) return;
  const what = `the certificate of ${formatSubject(certificate)}`;
  const hash = brokenHash(certificate.signatureAlgorithm);
  if (hash === undefined) return;
  throw new CaError({
    problem: `${path}: ${what} is signed with ${hash}, which is insecure`,
    fix: 'reissue it with SHA-256',
  });
}

/** Certificates that share no key with the others and signed none of them. */
function findUnrelated(
  known: readonly Certificate[],
  chain: readonly Certificate[],
): readonly Certificate[] {
  const all = [...chain, ...known];
  return known.filter((each) => {
    const isRelated = (other: Certificate): boolean =>
      equalBytes(other.spki, each.spki) || isSignedBy(other, each);
    return !all.some((other) => other !== each && isRelated(other)) && !chain.includes(each);
  });
}

/** Warns that key_file holds a parent's key, such as the root's, not the issuing key. */
function parentKeyWarning(issuing: Certificate, lower: Certificate): ChainWarning {
  const message = `the key in key_file belongs to ${formatSubject(issuing)}, not to ${formatSubject(lower)}`;
  return { message, fix: "set key_file to the intermediate CA's key" };
}

function explain(top: Certificate, unrelated: Certificate): ChainWarning {
  if (isSelfIssued(top)) {
    const message = `the certificate of ${formatSubject(unrelated)} is not part of this CA's chain`;
    return { message, fix: 'remove it' };
  }
  const which = `the certificate of ${formatIssuer(top)}, the issuer of ${formatSubject(top)},`;
  if (isSameName(unrelated.subject, top.issuer)) {
    const message = `${which} has the right name but the wrong key`;
    return { message, fix: 'replace it with the correct certificate' };
  }
  const fix = 'add it, or clients that trust only the root will reject issued certificates';
  return { message: `${which} is missing`, fix };
}
