// Constraints between profiles, and between profiles and CAs.
// Invariant: each name refers to exactly one profile, and some CA can issue for it.
// Never here: bounds of a single value (setting/schema-profiles.ts).

import { MTC_PROFILE } from '../../core/contract/profile.ts';
import { quote } from './error.ts';
import type { Path } from './locate.ts';
import type { Config, ProfileConfig } from './setting/config.ts';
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
