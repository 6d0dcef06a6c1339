// Predicts whose renewals a config file or a CA's new chain would end.
// Never here: finding those holders (enrollment/stranded.ts).

import { isDeepStrictEqual } from 'node:util';
import { devicesNeedEab } from '../../../core/features/acme/authorizations/attestation.ts';
import type { CaPolicy } from '../../../core/features/ca/policy.ts';
import type { NameConstraints } from '../../../core/lib/names/name-constraints.ts';
import { truncateList } from '../../../io/printable.ts';
import type { Reader } from '../../../io/store/reader.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import { chainLimits } from '../../ca/chain/limits.ts';
import type { Config } from '../../config/config.ts';
import type { Path } from '../../config/locate.ts';
import type { Violation } from '../../config/violation.ts';
import { attestationPolicy, attestationRoots } from '../acme/attestation.ts';
import { buildPolicy } from '../acme/policy.ts';
import type { Authorities } from '../ca/issuers.ts';
import { profilesIn } from '../ca/settings/profiles.ts';
import { findStranded, groupStranded, type Stranded } from '../enrollment/stranded.ts';

export interface Change {
  readonly config: Config;
  /** What fails with these CAs is left out. Without them, everything that would fail is reported. */
  readonly before?: Authorities;
  readonly after: Authorities;
}

const MAX_NAMES = 3;
const CHOOSE_DEVICES =
  'list your devices in [attestation] devices, or set any_device there: true admits ' +
  "strangers' devices too, and false requires an EAB key";

export async function lostRenewals(
  reader: Reader,
  { config, before, after }: Change,
  nowMs: number,
): Promise<readonly (Violation & Pick<Stranded, 'ca'>)[]> {
  const added = (id: string) => addedConstraints(before?.get(id), after.get(id));
  // A CA is missing if it has yet to be created.
  const isSkipped = (id: string) => !after.has(id) || (before && added(id).length === 0);
  const skipped = config.ca.map(({ id }) => id).filter(isSkipped);
  if (skipped.length === config.ca.length) return [];
  // By the next renewal, each CA's newest key has taken over.
  const latest = buildPolicy(config, after, Number.POSITIVE_INFINITY);
  const cas = latest.cas.map((ca): CaPolicy => {
    return { ...ca, nameConstraints: [...ca.nameConstraints, ...added(ca.successorOf ?? ca.id)] };
  });
  const roots = attestationRoots(config.attestation);
  const attestation = roots && { attestation: attestationPolicy(roots, config.attestation) };
  const policy = { ...latest, ...attestation, cas: cas as [CaPolicy, ...CaPolicy[]] };
  const needsEabByDefault = devicesNeedEab(policy) && config.attestation.anyDevice === undefined;
  const groups = groupStranded(await findStranded(reader, 'all', { config, policy, nowMs }));
  return groups.flatMap(({ first, members, description, fix }) => {
    const { holder, ca, problem, reason } = first;
    // An ACME client can follow its profile to a missing CA.
    const mayFollow = holder !== 'device' && problem === 'invalidProfile' && skipped.length > 0;
    if (mayFollow || skipped.includes(ca)) return [];
    const names = truncateList(members, MAX_NAMES, (each) => each.names[0]!).join(', ');
    const cause = members.every((each) => each.reason === reason) ? ':' : '. For example,';
    const message = `${description} could no longer renew (${names})${cause} ${reason}`;
    const paths = likelyCauses(config, first);
    // No operator has chosen to shut these out.
    if (needsEabByDefault && holder === 'attested' && members.some(({ kid }) => kid === ''))
      return { ca, message, fix: CHOOSE_DEVICES, paths, blocksClients: true };
    return { ca, message, fix, paths };
  });
}

/** A plan has a new chain without its key, so the CA's own limits do not show that chain. */
function addedConstraints(before?: OpenedCa, after?: OpenedCa): readonly NameConstraints[] {
  if (before === undefined || after === undefined) return [];
  const allOf = ({ limits, history }: OpenedCa) =>
    limits.names.concat(chainLimits(history?.certificates ?? []).names);
  // A cross-certificate repeats the constraints without the excluded addresses.
  const known = allOf(before).flatMap((each) => [each, { ...each, excluded: {} }]);
  return allOf(after).filter((each) => !known.some((old) => isDeepStrictEqual(old, each)));
}

function likelyCauses(config: Config, stranded: Stranded): readonly Path[] {
  const { holder, problem, profile, imposed } = stranded;
  if (problem === 'est-off') return [['est_listen_addr']];
  if (imposed !== undefined) return [['policy', 'profile'], ['policy']];
  if (problem === 'rejectedIdentifier') return [[holder === 'attested' ? 'attestation' : 'policy']];
  if (profile === undefined) return [];
  return [profilesIn(config).find(({ name }) => name === profile)?.path ?? ['profiles']];
}
