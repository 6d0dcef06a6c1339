// Stops a reload from relaxing access controls by omission. Saving on a full disk can truncate the
// file, and the defaults for the missing settings could admit clients that were restricted.
// Invariant: an explicit setting is always applied, however permissive it is.

import type { Config } from '../../../config/config.ts';
import type { Diagnostic } from '../../../config/error.ts';
import type { Path } from '../../../config/locate.ts';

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

export function relaxedByOmission(
  current: Config,
  loaded: Config,
  isWritten: (path: Path) => boolean,
): readonly Diagnostic[] {
  return GUARDS.flatMap(({ key, section, paths, isClosed, message, open }) => {
    if (!isClosed(current) || isClosed(loaded) || paths(loaded).some(isWritten)) return [];
    const fix = `restore ${key}, or confirm the change with ${open} in [${section}]`;
    return [{ path: [section], at: 'key', message, fix }];
  });
}
