// Finds the sections below [policy] that name no account or EAB key, and so restrict no client.
// Invariant: it only advises, because a section may be written before its key is created.

import { ACCOUNT, EAB } from '../../../core/features/acme/records/kinds.ts';
import { externalKeyId, MANUAL } from '../../../core/features/acme/records/records.ts';
import { nearest } from '../../../core/lib/suggest.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { loadRecords } from '../../api/find.ts';
import type { Config } from '../../config/config.ts';
import { headerOf } from '../../config/lifted-restrictions.ts';
import type { Violation } from '../../config/violation.ts';
import { type Check, check } from '../../health/check.ts';

const TABLES = {
  accounts: { kind: ACCOUNT.name, noun: 'account', next: 'check the ID with: akamu account list' },
  bindings: {
    kind: EAB.name,
    noun: 'EAB key',
    next: 'check the ID with akamu eab list, and create the key or remove this section',
  },
} as const;
type Table = keyof typeof TABLES;

export const UNUSED_SECTIONS_CHECK: Check = check({
  finds: {
    'policy-section-unused': {
      severity: 'advice',
      scope: 'cluster',
      minRole: 'ca_operations',
      doc: 'A section of the [name policy](../guide/policy.md#restrict-names) names no account or EAB key, so its restrictions apply to no client.',
    },
  },
  isCostly: true,
  needs: 'ready',
  run: async ({ config, reader }) => {
    if (reader === undefined) return [];
    return (await unusedSections(config, reader)).map(({ paths, message, fix }) => ({
      code: 'policy-section-unused',
      subject: headerOf(paths[0]!),
      message: `The section ${message}`,
      fix,
    }));
  },
});

/** Without a database, any ID may yet arrive, so only the likely mistakes are reported. */
export async function unusedSections(config: Config, reader?: Reader): Promise<Violation[]> {
  const found: Violation[] = [];
  for (const table of ['accounts', 'bindings'] as const) {
    const other = table === 'accounts' ? 'bindings' : 'accounts';
    const unknown = await unknownAmong([...config.policy[table].keys()], table, config, reader);
    const inNeither = new Set(await unknownAmong(unknown, other, config, reader));
    for (const name of unknown) {
      const close = nearest(name, configuredIds(table, config));
      // The name may have a typo, or be in the wrong table.
      const likely = inNeither.has(name)
        ? close && headerOf(['policy', table, close])
        : headerOf(['policy', other, name]);
      if (likely === undefined && reader === undefined) continue;
      const { noun, next } = TABLES[table];
      const path = ['policy', table, name];
      found.push({
        paths: [path],
        message: `${headerOf(path)} has no effect, because no ${noun} has this ID`,
        fix: likely ? `did you mean ${likely}? Otherwise ${next}` : next,
      });
    }
  }
  return found;
}

async function unknownAmong(
  names: readonly string[],
  table: Table,
  config: Config,
  reader: Reader | undefined,
): Promise<readonly string[]> {
  const idOf = (name: string): string => externalKeyId({ sha256 }, name);
  const stored = reader && (await loadRecords(reader, TABLES[table].kind, names.map(idOf)));
  const configured = new Set(configuredIds(table, config));
  return names.filter((name) => !configured.has(name) && !stored?.has(idOf(name)));
}

function configuredIds(table: Table, { server }: Config): readonly string[] {
  return table === 'accounts' ? [MANUAL] : [...server.eabKeys.keys()];
}
