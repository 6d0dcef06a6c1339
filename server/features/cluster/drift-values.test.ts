// The values of shared settings that differ between nodes.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { MembershipView } from '../../../core/gossip/members/membership.ts';
import { PROTOCOL } from '../../../core/gossip/versions/protocol.ts';
import { settingsDrift } from '../../../core/gossip/versions/settings-drift.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { comparedAs } from '../../config/compared-text.ts';
import type { Config } from '../../config/config.ts';
import { fingerprints } from '../../config/fingerprints.ts';
import { configOf } from '../../testing/installation.ts';
import { DriftValues, REFETCH_MS } from './drift-values.ts';
import { sharedSettings } from './shared-settings.ts';

const PROFILE =
  '[profiles.providers.own]\ntype = "builtin"\n[profiles.providers.own.profiles.short]\ndescription = "Short"\n';

const fingerprintsOf = (config: Config) => fingerprints(config, new Uint8Array(32));
const clustered = (settings: string) => configOf('.', `${settings}\n[gossip]`);

/** Node A, and its peer B, which announces `theirs` and responds with `served`. */
function pair(ours: string, theirs: string) {
  const configs = { A: clustered(ours), B: clustered(theirs) };
  const peer = { served: theirs as string | undefined, calls: 0, monoMs: 0 };
  const of = (node: 'A' | 'B') => ({ protocol: PROTOCOL, settings: fingerprintsOf(configs[node]) });
  const membership = {
    self: { node: 'A' },
    peers: ['B'],
    urlOf: () => 'http://192.0.2.1:8082',
    announcements: { own: of('A'), of },
  } as unknown as MembershipView;
  const values = new DriftValues({
    fetchSettings: async () => {
      peer.calls++;
      if (peer.served === undefined) throw new Error('timeout');
      return { ...sharedSettings(clustered(peer.served)), urls: [] };
    },
    fingerprintsOf,
    monoMs: () => peer.monoMs,
  });
  const shown = async () => {
    const drift = await values.describe(membership, configs.A, settingsDrift(membership));
    return drift.flatMap(({ groups }) => groups!.map(({ value }) => value));
  };
  return { peer, shown };
}

test('a secret is neither fetched nor shown', async () => {
  for (const text of [
    '[notices]\nwebhook_url = "https://a.example/X"',
    `[server.eab_keys]\nk = "X${'A'.repeat(42)}"`,
  ]) {
    const { peer, shown } = pair(text, text.replace('X', 'Y'));
    assert.equal([await shown(), peer.calls], [[null, null], 0]);
  }
});

test('a fingerprint that is not of a public value is never shown', () => {
  const names = ['serial_seed.main.abc', 'constructor', 'attestation.tpm_roots', 'ca'];
  assert.equal(
    names.map((name) => comparedAs(clustered('').schema.keys, name)),
    ['secret', 'secret', 'files', 'value'],
  );
});

test('a value is unknown until the peer serves the one that it announced', async () => {
  allowWarnings('Error: timeout');
  const { peer, shown } = pair('validity_days = 5', 'validity_days = 7');
  for (const served of [undefined, 'validity_days = 8']) {
    peer.served = served;
    for (const _ of [1, 2]) assert.equal(await shown(), [['31 in ca.lab', '5 in ca.main'], null]);
    peer.monoMs += REFETCH_MS;
  }
  assert.is(peer.calls, 2, 'a failed request must not be repeated at once');
  peer.served = 'validity_days = 7';
  for (const _ of [1, 2]) {
    assert.equal(await shown(), [
      ['31 in ca.lab', '5 in ca.main'],
      ['31 in ca.lab', '7 in ca.main'],
    ]);
    peer.monoMs += REFETCH_MS;
  }
  assert.is(peer.calls, 3, 'a known value must not be requested again');
});

test('defaults, lists and settings of profiles are shown', async () => {
  const cases = [
    ['[server]\nexternal_account_required = true', '', [['true'], ['false']]],
    ['', '[policy]\nallowed_names = ["b.test", "a.test"]', [[], ['"a.test"', '"b.test"']]],
    [PROFILE, `${PROFILE}validity_days = 2`, [[], ['2 in profiles.providers.own.profiles.short']]],
  ] as const;
  for (const [ours, theirs, expected] of cases)
    assert.equal(await pair(ours, theirs).shown(), expected);
});

test.run();
