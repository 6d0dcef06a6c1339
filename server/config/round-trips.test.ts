// Every value of every enumerated setting survives each way in which Akamu writes a config file.

import { stringify } from 'smol-toml';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { joinedConfig } from '../features/cluster/joined-config.ts';
import { sharedSettings } from '../features/cluster/shared-settings.ts';
import { SCHEMA } from '../testing/config.ts';
import type { Config } from './config.ts';
import { type Change, setAt, withSettings } from './edit.ts';
import { effectiveConfig } from './effective.ts';
import type { Path } from './locate.ts';
import { isSecret } from './secrets.ts';
import {
  type Fields,
  fieldName,
  isSection,
  type Leaf,
  type SettingTable,
} from './setting/setting.ts';
import { fullConfig, fullText, parseConfig, tomlOf } from './testing/settings.ts';

/** Without the comments, which take long to parse. */
const FULL = fullText().replace(/^#.*\n/gm, '');
const TWO_CAS = tomlOf({
  'ca.0': { id: 'a', key_file: 'a.key', cert_file: 'a.pem' },
  'ca.1': { id: 'b', key_file: 'b.key', cert_file: 'b.pem', is_default: true },
});
/** The values that conflict with that file, each with one that they fit. */
const BASES: { readonly [setting: string]: string } = {
  'server.proxy_protocol = true': '[server]\ntrusted_proxies = ["10.0.0.0/8"]\n',
  'tls.enabled = false': '',
  'ca.0.is_default = false': TWO_CAS,
  'ca.0.require_profile = true': TWO_CAS,
};
const ROUTE = { url: 'http://10.0.0.5:8081', ownAddress: '10.0.0.7' };

function leavesOf(keys: SettingTable, above: Path = []): (readonly [Path, Leaf])[] {
  return Object.entries(keys).flatMap(([key, setting]) => {
    if (!isSection(setting)) return [[[...above, key], setting] as const];
    const member =
      setting.type === 'section-map'
        ? [setting.exampleName]
        : setting.type === 'sections'
          ? [0]
          : [];
    return leavesOf(setting.keys, [...above, key, ...member]);
  });
}

function valuesOf(setting: Leaf): readonly Change[1][] {
  if (setting.type === 'flag') return [true, false];
  if (setting.type === 'choice') return setting.values;
  if (setting.type !== 'choices') return [];
  return [
    ...(setting.min === 0 ? [[]] : []),
    ...setting.values.map((each) => [each]),
    setting.values,
  ];
}

function valueAt(config: Config, path: Path): unknown {
  return path.reduce<unknown>((parent, key) => {
    return parent instanceof Map
      ? parent.get(key)
      : (parent as Fields | undefined)?.[fieldName(String(key))];
  }, config);
}

const LEAVES = leavesOf(SCHEMA.keys);

/** As `akamu config show` prints it. The operator must put the secrets back. */
function shown(config: Config): Config {
  const table = JSON.parse(JSON.stringify(effectiveConfig(config)));
  for (const [path, setting] of LEAVES) {
    const value = valueAt(config, path);
    if (isSecret(setting) && value !== undefined)
      setAt(table, path, value instanceof Map ? Object.fromEntries(value) : value);
  }
  return parseConfig(stringify(table));
}

function joined(config: Config): Config {
  const settings = JSON.parse(JSON.stringify({ ...sharedSettings(config), urls: [ROUTE.url] }));
  return parseConfig(joinedConfig(settings, ROUTE));
}

test('a shown configuration reads back with every setting', () => {
  const config = fullConfig();
  const again = shown(config);
  for (const [path] of LEAVES)
    assert.equal(valueAt(again, path), valueAt(config, path), path.join('.'));
});

test('each value survives an edit, being shown, and a join', () => {
  for (const [path, setting] of LEAVES) {
    for (const value of valuesOf(setting)) {
      const what = `${path.join('.')} = ${JSON.stringify(value)}`;
      const config = parseConfig(withSettings(BASES[what] ?? FULL, [[path, value]]));
      assert.equal(valueAt(config, path), value, `${what} must survive an edit`);
      assert.equal(valueAt(shown(config), path), value, `${what} must survive being shown`);
      if (setting.scope !== 'cluster') continue;
      assert.equal(valueAt(joined(config), path), value, `${what} must survive a join`);
    }
  }
});

test.run();
