// Checks the profiles that [policy] imposes: against the profiles, and on a reload against the cluster.
// Invariant: a reload never reports a profile as imposed while an older node would ignore it.

import { MTC_PROFILE } from '../../core/features/acme/contract/profile.ts';
import { quote } from '../../io/printable.ts';
import type { ConfigError } from './error.ts';
import type { Path } from './locate.ts';
import { Places } from './places.ts';
import { profilesIn } from './profile-relations.ts';
import type { Config } from './setting/config.ts';
import type { Violation } from './violation.ts';

interface Imposed {
  readonly path: Path;
  readonly name: string;
  /** The EAB key that it is imposed on, if any. */
  readonly kid: string | undefined;
}

/** An imposed profile must exist, and must admit the EAB key that it is imposed on. */
export function imposedProfileViolations(config: Config): readonly Violation[] {
  const all = profilesIn(config);
  const names = [...all.map(({ name }) => name), ...(config.mtc.enabled ? [MTC_PROFILE] : [])];
  return imposedIn(config).flatMap(({ path, name, kid }): readonly Violation[] => {
    if (!names.includes(name)) {
      const fix =
        names.length === 0 ? 'define it under [profiles]' : `use one of: ${names.join(', ')}`;
      return [{ paths: [path], message: `there is no profile named ${quote(name)}`, fix }];
    }
    const { allowedBindings = [], allowedAccounts = [] } =
      all.find((one) => one.name === name)?.profile ?? {};
    const isForKeysOnly = allowedBindings.length > 0 && allowedAccounts.length === 0;
    if (kid === undefined || !isForKeysOnly || allowedBindings.includes(kid)) return [];
    const message = `the profile ${quote(name)} does not allow the EAB key ${quote(kid)}`;
    return [{ paths: [path], message, fix: "add the key ID to the profile's allowed_bindings" }];
  });
}

/** The errors for a reload that imposes profiles which not every node can enforce. */
export function unenforceableProfiles(
  current: Config,
  loaded: { readonly config: Config; readonly text: string; readonly file?: string | undefined },
): readonly ConfigError[] {
  const before = new Set(imposedIn(current).map(({ path }) => JSON.stringify(path)));
  const added = imposedIn(loaded.config).filter(({ path }) => !before.has(JSON.stringify(path)));
  const message = 'clients could escape this profile on a node that may not support it';
  const fix = 'first upgrade the nodes that `akamu cluster status` waits for';
  return new Places(loaded.text, loaded.file ?? '').errorsOf(
    added.map(({ path }) => ({ path, at: 'key', message, fix })),
  );
}

function imposedIn({ policy }: Config): readonly Imposed[] {
  const sections = [
    [[], policy] as const,
    ...[...policy.bindings].map(([kid, rules]) => [['bindings', kid], rules] as const),
    ...[...policy.accounts].map(([id, rules]) => [['accounts', id], rules] as const),
  ];
  return sections.flatMap(([below, { profile: name }]) => {
    const kid = below[0] === 'bindings' ? below[1] : undefined;
    return name === undefined ? [] : [{ path: ['policy', ...below, 'profile'], name, kid }];
  });
}
