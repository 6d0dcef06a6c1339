// Constraints between profiles, and between profiles and CAs.
// Invariant: each name refers to exactly one profile, and some CA can issue for it.
// Never here: bounds of a single value (setting/schema-profiles.ts).

import { MTC_PROFILE } from '../../core/features/acme/contract/profile.ts';
import { quote } from '../../io/printable.ts';
import type { Path } from './locate.ts';
import type { CaConfig, Config, ProfileConfig } from './setting/config.ts';
import type { Violation } from './violation.ts';

const DAY_SECS = 86_400;
/** A stolen key stays usable this long without revocation. Public CAs allow no more either. */
const MAX_UNREVOCABLE_SECS = 7 * DAY_SECS;

export interface PlacedProfile {
  readonly name: string;
  readonly path: Path;
  readonly profile: ProfileConfig;
}

/** The profiles of all providers, in the order of the file. */
export function profilesIn({ profiles }: Config): readonly PlacedProfile[] {
  return [...profiles.providers].flatMap(([provider, { profiles: own }]) => {
    return [...own].map(([name, profile]) => {
      return { name, path: ['profiles', 'providers', provider, 'profiles', name], profile };
    });
  });
}

export function validitySecsOf(
  { validityDays, validitySecs }: ProfileConfig,
  caDays: number,
): number {
  return validitySecs ?? (validityDays ?? caDays) * DAY_SECS;
}

/** Whether a CA offers the default certificate. Unless set, a profile for it turns that off. */
export function issuesWithoutProfile(config: Config, ca: CaConfig): boolean {
  return ca.isDefault || !(ca.requireProfile ?? hasProfile(config, ca));
}

/** Whether a CA accepts no orders, and only serves revocation. */
export function isRetired(config: Config, ca: CaConfig): boolean {
  return !issuesWithoutProfile(config, ca) && !hasProfile(config, ca);
}

function hasProfile(config: Config, { id }: CaConfig): boolean {
  return profilesIn(config).some(({ profile }) => profile.ca === id);
}

/** Whether a CA other than the default offers the default certificate, and no setting says so. */
export function isOpenByOmission(config: Config, ca: CaConfig): boolean {
  return !ca.isDefault && ca.requireProfile === undefined && issuesWithoutProfile(config, ca);
}

export function requireProfileViolations({ ca }: Config): readonly Violation[] {
  const index = ca.findIndex(({ isDefault, requireProfile }) => isDefault && requireProfile);
  if (index < 0) return [];
  const message = 'require_profile does not apply to the default CA';
  const fix = 'remove it; to impose a profile on all accounts, set profile in [policy]';
  return [{ paths: [['ca', index, 'require_profile']], message, fix }];
}

/** Such a CA may be a retired one, which earlier releases did not let issue. */
export function openCaWarnings(config: Config): readonly Violation[] {
  return config.ca.flatMap((ca, index): readonly Violation[] => {
    if (!isOpenByOmission(config, ca)) return [];
    const message = `the CA ${quote(ca.id)} issues to all accounts at /acme/${ca.id}/directory`;
    const fix = 'set require_profile = false to confirm that, or true if the CA is retired';
    return [
      {
        paths: [
          ['ca', index, 'id'],
          ['ca', index],
        ],
        message,
        fix,
      },
    ];
  });
}

export function profileViolations(config: Config): readonly Violation[] {
  const all = profilesIn(config);
  const ids = config.ca.map(({ id }) => id);
  return all.flatMap(({ name, path, profile }, index): readonly Violation[] => {
    const found: Violation[] = [];
    const say = (paths: readonly Path[], message: string, fix: string): void => {
      found.push({ paths: [...paths, path], message, fix });
    };
    const twin = all.slice(0, index).find((other) => other.name === name);
    if (twin !== undefined) {
      say([path, twin.path], `two profiles are named ${quote(name)}`, 'rename one of them');
    }
    if (name === MTC_PROFILE) {
      const message = `${quote(name)} is reserved for Merkle Tree Certificates`;
      say([path], message, 'rename this profile');
    }
    if (profile.ca !== undefined && !ids.includes(profile.ca)) {
      const message = `there is no CA with the ID ${quote(profile.ca)}`;
      say([[...path, 'ca']], message, `use one of: ${ids.join(', ')}`);
    }
    return found;
  });
}

export function profileWarnings(config: Config): readonly Violation[] {
  return profilesIn(config).flatMap(({ path, profile }): readonly Violation[] => {
    const ca = config.ca.find(
      ({ id, isDefault }) => id === profile.ca || (!profile.ca && isDefault),
    );
    const secs = validitySecsOf(profile, ca?.validityDays ?? 0);
    if (profile.revocation || secs <= MAX_UNREVOCABLE_SECS) return [];
    const days = Math.floor(secs / DAY_SECS);
    const message = `clients cannot check these certificates for revocation, and they last ${days} days`;
    const fix = 'set validity_days to at most 7, or remove revocation = false';
    return [{ paths: [[...path, 'revocation']], message, fix }];
  });
}
