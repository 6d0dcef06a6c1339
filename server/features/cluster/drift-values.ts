// Finds the values of the shared settings that differ between nodes. Nodes announce only
// fingerprints, so a peer's values are fetched with the request that `akamu cluster join` uses,
// which released nodes answer too.
// Invariant: a value is reported for a node only if it has the fingerprint that the node announced,
// and no secret is kept. Never here: wording (console/drift.ts).

import type { Fingerprints } from '../../../core/gossip/contract.ts';
import type { MembershipView } from '../../../core/gossip/members/membership.ts';
import type { Drift } from '../../../core/gossip/versions/settings-drift.ts';
import { ownValue } from '../../../core/lib/json.ts';
import type { Role } from '../../../core/lib/role.ts';
import { comparedAs, comparedText } from '../../config/compared-text.ts';
import type { Config } from '../../config/config.ts';
import { readConfig } from '../../config/read.ts';
import { type JoinSettings, joinedConfig } from './joined-config.ts';
import type { SettingDrift } from './schemas.ts';

/** Who may see the values: those who may read the settings with `GET /admin/config`. */
export const VALUES_ROLE: Role = 'ca_operations';

/** How long to wait before asking a peer again, unless it announces other settings. */
export const REFETCH_MS = 60_000;

/** Makes a peer's settings a valid config file. That file is only read, and nothing connects here. */
const UNUSED_ROUTE = { url: 'http://127.0.0.1:1', ownAddress: '127.0.0.2' } as const;

interface Options {
  readonly fetchSettings: (url: string) => Promise<unknown>;
  readonly fingerprintsOf: (config: Config) => Fingerprints;
  readonly monoMs: () => number;
}

/** The nodes that announce one fingerprint for a setting. */
interface Group {
  readonly setting: string;
  readonly fingerprint: string;
  readonly nodes: readonly string[];
}

interface Fetch {
  /** The fingerprints whose values it was to find. */
  readonly wanted: readonly string[];
  readonly atMs: number;
  readonly done: Promise<void>;
}

export class DriftValues {
  readonly #options: Options;
  /** By fingerprint, which covers a setting's name and value, so an entry is never out of date. */
  readonly #values = new Map<string, readonly string[]>();
  /** The latest request to each peer. */
  readonly #fetches = new Map<string, Fetch>();

  constructor(options: Options) {
    this.#options = options;
  }

  /** Never rejects: a value that cannot be fetched is null. */
  async describe(
    membership: MembershipView,
    config: Config,
    found: readonly Drift[],
  ): Promise<readonly SettingDrift[]> {
    const drifts = found.map((drift) => {
      const compared = comparedAs(config.schema.keys, drift.setting);
      return { ...drift, compared, groups: groupsOf(membership, drift) };
    });
    const shown = drifts.flatMap(({ compared, groups }) => (compared === 'value' ? groups : []));
    this.#forgetAllBut(shown, membership.peers);
    this.#learn(config, shown);
    const unknown = shown.filter(({ fingerprint }) => !this.#values.has(fingerprint));
    await Promise.all(
      membership.peers.map((peer) => {
        const groups = unknown.filter(({ nodes }) => nodes.includes(peer));
        return groups.length > 0 && this.#fetch(peer, membership.urlOf(peer), config, groups);
      }),
    );
    return drifts.map((drift) => ({
      ...drift,
      groups: drift.groups.map(({ nodes, fingerprint }) => {
        return { nodes, value: this.#values.get(fingerprint) ?? null };
      }),
    }));
  }

  #fetch(peer: string, url: string, { schema }: Config, groups: readonly Group[]): Promise<void> {
    const atMs = this.#options.monoMs();
    const wanted = groups.map(({ fingerprint }) => fingerprint);
    const last = this.#fetches.get(peer);
    const isRepeat = last && wanted.every((each) => last.wanted.includes(each));
    if (isRepeat && atMs - last.atMs < REFETCH_MS) return last.done;
    const done = this.#options
      .fetchSettings(url)
      .then((settings) => {
        const text = joinedConfig({ ...(settings as JoinSettings), urls: [] }, UNUSED_ROUTE);
        const read = readConfig(schema, text, url, 'none');
        if (read.ok) this.#learn(read.config, groups);
      })
      // A peer that does not respond has a finding of its own.
      .catch(() => {});
    this.#fetches.set(peer, { wanted, atMs, done });
    return done;
  }

  #learn(config: Config, groups: readonly Group[]): void {
    if (groups.every(({ fingerprint }) => this.#values.has(fingerprint))) return;
    const actual = this.#options.fingerprintsOf(config);
    for (const { setting, fingerprint } of groups) {
      const value = actual[setting] === fingerprint ? comparedText(config, setting) : undefined;
      if (value !== undefined) this.#values.set(fingerprint, value);
    }
  }

  #forgetAllBut(groups: readonly Group[], peers: readonly string[]): void {
    const current = new Set(groups.map(({ fingerprint }) => fingerprint));
    for (const each of this.#values.keys()) if (!current.has(each)) this.#values.delete(each);
    for (const [peer, { wanted }] of this.#fetches) {
      const isCurrent = peers.includes(peer) && wanted.every((each) => current.has(each));
      if (!isCurrent) this.#fetches.delete(peer);
    }
  }
}

export function withoutValues(drift: SettingDrift): SettingDrift {
  return { ...drift, groups: drift.groups.map(({ nodes }) => ({ nodes, value: null })) };
}

/** A node that does not announce the setting is in no group. */
function groupsOf(membership: MembershipView, { setting }: Drift): readonly Group[] {
  const groups = new Map<string, string[]>();
  for (const node of [membership.self.node, ...membership.peers.toSorted()]) {
    const fingerprint = ownValue(membership.announcements.of(node).settings, setting);
    if (fingerprint) groups.getOrInsert(fingerprint, []).push(node);
  }
  return [...groups].map(([fingerprint, nodes]) => ({ setting, fingerprint, nodes }));
}
