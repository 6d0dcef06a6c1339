// A certificate's standing, from its own record and its issuer's. Lists, statistics, ARI and the
// plans of commands all go by it.
// Invariant: an issuer's standing follows from the records, whether or not this node has its key.

import {
  belongsTo,
  byPreference,
  type CaKeys,
  type FirstChain,
  type Hierarchy,
} from './hierarchy.ts';
import type { CaChain, CaRevocation } from './records.ts';
import { PROPAGATION_MS, withSuccessors } from './rollover.ts';

/** `untrusted`: the certificate itself is in order, but the chain that came with it is not. */
export type Standing = 'valid' | 'untrusted' | 'expired' | 'revoked';

/** A range of issue times. Without `untilMs`, it has no end. */
export interface Period {
  readonly fromMs: number;
  readonly untilMs?: number;
  /** If set, the chain still verifies until this time, when a parent in it expires. */
  readonly expiresMs?: number;
}

export interface KeyStanding {
  readonly key: string;
  readonly status: 'trusted' | 'withdrawn' | 'revoked';
  /** When it issued with a chain that no longer verifies, or that expires early. */
  readonly untrusted: readonly Period[];
  /** Set if it was revoked for any reason but `superseded`. */
  readonly compromise?: Pick<CaRevocation, 'atMs' | 'reason'>;
}

/** One key of a CA, by the ID that its certificates' records have. */
export interface IssuerStanding extends Pick<KeyStanding, 'untrusted'> {
  readonly id: string;
}

interface Issued {
  readonly ca: string;
  readonly issuedMs: number;
  readonly notAfterMs: number;
  readonly isRevoked: boolean;
}

/** When the first certificate in a chain expires. The records have only the intermediate's expiry. */
type ChainExpiry = (chain: CaChain) => number;

const ALWAYS: readonly Period[] = [{ fromMs: 0 }];

export function standingOf(
  { ca, issuedMs, notAfterMs, isRevoked }: Issued,
  issuers: readonly IssuerStanding[],
  nowMs: number,
): Standing {
  if (isRevoked) return 'revoked';
  if (notAfterMs <= nowMs) return 'expired';
  const periods = issuers.find(({ id }) => id === ca)?.untrusted ?? [];
  const isUntrusted = periods.some((period) => {
    const { fromMs, untilMs = Number.POSITIVE_INFINITY } = period;
    return isBroken(period, nowMs) && fromMs <= issuedMs && issuedMs < untilMs;
  });
  return isUntrusted ? 'untrusted' : 'valid';
}

export function isBroken({ expiresMs = 0 }: Period, nowMs: number): boolean {
  return expiresMs <= nowMs;
}

/** The standing of every key of a CA. `hasFallenBack`: whether a chain's alternate has outlasted it. */
export function keyStandings(
  hierarchy: Hierarchy,
  first: FirstChain,
  keys: CaKeys,
  expiryOf: ChainExpiry = ({ notAfterMs }) => notAfterMs,
  hasFallenBack: (chain: CaChain) => boolean = () => false,
): KeyStanding[] {
  const newest = (keys.successors.at(-1) ?? keys).chain;
  const newestExpiryMs = hasFallenBack(newest) ? newest.notAfterMs : expiryOf(newest);
  const fallbackMs = (chain: CaChain) => (hasFallenBack(chain) ? expiryOf(chain) : Infinity);
  // Unless the newest chain lasts longer, hosts would renew again and again to no effect.
  const earlyExpiry = (chain: CaChain): number | undefined => {
    const expiresMs = expiryOf(chain);
    return expiresMs < Math.min(chain.notAfterMs, newestExpiryMs) ? expiresMs : undefined;
  };
  const { chains } = hierarchy.records;
  return [first, ...hierarchy.laterIssuers(first)].flatMap(
    ({ key, isWithdrawn }): KeyStanding[] => {
      const all = [first, ...chains].filter((chain) => chain.key === key);
      const own = all.filter((chain) => belongsTo(first, chain));
      // A key's record can arrive before that of its chain.
      if (own.length === 0) return [];
      const held = withSuccessors(keys).find(({ chain }) => chain.key === key);
      const inUse =
        own.find(({ id }) => id === held?.chain.id) ??
        hierarchy.preferredChain(own.filter((chain) => !chain.isWithdrawn));
      if (hierarchy.revocation(inUse ?? own[0]!, all) !== undefined) {
        const entry = hierarchy.compromise(inUse ?? own[0]!, all);
        const compromise = entry && { atMs: entry.atMs, reason: entry.reason };
        return [{ key, status: 'revoked', untrusted: ALWAYS, ...(compromise && { compromise }) }];
      }
      if (isWithdrawn || inUse === undefined) {
        return [{ key, status: 'withdrawn', untrusted: ALWAYS }];
      }
      const untrusted = brokenPeriods(hierarchy, own, inUse, earlyExpiry, fallbackMs);
      return [{ key, status: 'trusted', untrusted }];
    },
  );
}

/** When a key served chains that were revoked, were withdrawn with their root, or expire early. */
function brokenPeriods(
  hierarchy: Hierarchy,
  chains: readonly CaChain[],
  inUse: CaChain,
  earlyExpiry: (chain: CaChain) => number | undefined,
  fallbackMs: ChainExpiry,
): Period[] {
  const earlier = chains.filter((chain) => chain !== inUse).sort(byPreference);
  const remaining = [...earlier.filter((chain) => !chain.isWithdrawn), inUse];
  const parents = remaining.flatMap(({ path, own }) => [...path, ...own]);
  return [...earlier, inUse].flatMap((chain): Period[] => {
    const hasRoot = parents.some(({ parent }) => parent === chain.path.at(-1)?.parent);
    const revokedMs = hasRoot ? hierarchy.revocation(chain, [])?.atMs : chain.withdrawnMs;
    const brokenMs = revokedMs ?? earlyExpiry(chain);
    if (brokenMs === undefined) return [];
    const fromMs = chain === remaining[0] ? 0 : chain.atMs;
    const period = revokedMs === undefined ? { fromMs, expiresMs: brokenMs } : { fromMs };
    const lastMs = fallbackMs(chain);
    if (chain === inUse) return [lastMs === Infinity ? period : { ...period, untilMs: lastMs }];
    const endMs = chain.withdrawnMs ?? remaining[remaining.indexOf(chain) + 1]!.atMs;
    // Other nodes kept serving it until the next chain reached them. But a host that renews after
    // the chain broke must not be told to renew again.
    const untilMs = Math.max(endMs, Math.min(endMs + PROPAGATION_MS, brokenMs));
    return [{ ...period, untilMs: Math.min(untilMs, lastMs) }];
  });
}
