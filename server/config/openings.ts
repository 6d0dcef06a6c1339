// Stops a reload from relaxing access controls by omission. Saving on a full disk can truncate the
// file, and the defaults for the missing settings could admit clients that were restricted.
// Invariant: an explicit setting is always applied, however permissive it is.

import { quote } from '../../io/printable.ts';
import { effectiveConfig } from './effective.ts';
import type { ConfigError } from './error.ts';
import type { LoadedConfig } from './load.ts';
import type { Path } from './locate.ts';
import { Places } from './places.ts';
import { isOpenByOmission, issuesWithoutProfile } from './profile-relations.ts';
import type { Config } from './setting/config.ts';

interface Guard {
  readonly key: string;
  readonly section: 'server' | 'attestation' | 'policy';
  /** The paths at which the file can set it. */
  readonly paths: (config: Config) => readonly Path[];
  readonly isClosed: (config: Config) => boolean;
  /** The consequence of falling back to the default. */
  readonly message: string;
  readonly open: string;
}

/** Reloadable settings whose default is more permissive than a configured value. */
const GUARDS: readonly Guard[] = [
  {
    key: 'external_account_required',
    section: 'server',
    paths: () => [['server', 'external_account_required']],
    isClosed: ({ server }) => server.externalAccountRequired,
    message: 'new accounts would no longer need an EAB key',
    open: 'external_account_required = false',
  },
  {
    key: 'caa_identities',
    section: 'server',
    paths: ({ ca }) => [
      ['server', 'caa_identities'],
      ...ca.map((_, index) => ['ca', index, 'caa_identities']),
    ],
    isClosed: ({ ca }) => ca.some(({ caaIdentities }) => caaIdentities.length > 0),
    message: 'CAA records would no longer be checked',
    open: 'caa_identities = []',
  },
  {
    key: 'devices',
    section: 'attestation',
    paths: () => [['attestation', 'devices']],
    isClosed: ({ attestation }) => attestation.devices.length > 0,
    message: 'unlisted devices could get certificates',
    open: 'devices = []',
  },
  {
    key: '[policy]',
    section: 'policy',
    paths: () => [['policy']],
    isClosed: ({ policy }) => {
      return [policy, ...policy.bindings.values(), ...policy.accounts.values()].some((rules) => {
        return (
          rules.allowedNames.length + rules.deniedNames.length > 0 || rules.profile !== undefined
        );
      });
    },
    message: 'any account could order any name or profile',
    open: 'allowed_names = []',
  },
];

/** The reasons to reject a reload and keep `current`; empty if `loaded` can be applied. */
export function openings(current: Config, loaded: LoadedConfig): readonly ConfigError[] {
  const { config, file = 'the built-in defaults', text } = loaded;
  const emptied = withoutSettings(loaded);
  if (emptied !== undefined) return isSame(current, config) ? [] : [emptied];
  const places = new Places(text, file);
  const found = GUARDS.filter(({ paths, isClosed }) => {
    return (
      isClosed(current) && !isClosed(config) && !paths(config).some((path) => places.has(path))
    );
  });
  const sections = found.map(({ key, section, message, open }) => {
    const fix = `restore ${key}, or confirm the change with ${open} in [${section}]`;
    return { path: [section], at: 'key', message, fix } as const;
  });
  return places.errorsOf([...sections, ...openedCas(current, config)]);
}

/** The CAs that have lost their last profile, or their `require_profile`. */
function openedCas(current: Config, next: Config) {
  return next.ca.flatMap((ca, index) => {
    const before = current.ca.find(({ id }) => id === ca.id);
    const wasClosed = before !== undefined && !issuesWithoutProfile(current, before);
    if (!wasClosed || !isOpenByOmission(next, ca)) return [];
    const message = `the CA ${quote(ca.id)} would issue to all accounts`;
    const fix = 'set require_profile = true in its [[ca]], or false to confirm the change';
    return [{ path: ['ca', index], at: 'key', message, fix } as const];
  });
}

function isSame(left: Config, right: Config): boolean {
  return JSON.stringify(effectiveConfig(left)) === JSON.stringify(effectiveConfig(right));
}

/** The error for a file that contains no settings; otherwise undefined. */
export function withoutSettings({ file, text }: LoadedConfig): ConfigError | undefined {
  if (file === undefined || /^[ \t]*[^#\s]/m.test(text)) return undefined;
  const fix = 'restore its contents, or create a new file with: akamu init';
  return { file, line: 0, column: 0, message: 'the file has no settings', fix, excerpt: [] };
}
