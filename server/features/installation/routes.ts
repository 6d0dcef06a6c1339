// Admin routes that show and reload the configuration. Invariant: they need no running node.

import { done, type Result, refusal } from '../../../core/runtime/result.ts';
import type { SqliteInfo } from '../../../io/store/store.ts';
import { route } from '../../api/route.ts';
import * as s from '../../api/schema.ts';
import { effectiveConfig, type SharedValue, sharedValues } from '../../config/effective.ts';
import type { Reloaded } from '../../node/live-config.ts';
import { SETTINGS_DRIFT } from '../cluster/schemas.ts';

const SQLITE = s.object<SqliteInfo>('Sqlite', 'The SQLite driver. Absent with other databases.', {
  driver: s.text('Driver name.'),
  version: s.text('SQLite version.'),
  skipped: s.texts('Preferred drivers that failed to load, each as `name: reason`.'),
});

const SHARED_VALUE = s.object<SharedValue>(
  'SharedSetting',
  'A setting that all nodes must share.',
  {
    section: s.text('Dotted name of its section. Empty at the top level.'),
    key: s.text('Name of the setting.'),
    values: s.texts('Its value as text, or the items of a list.'),
    description: s.text('What the setting does.'),
    isDefault: s.flag('True if it has its default value.'),
  },
);

const CONFIG = s.object('Config', 'The active configuration.', {
  config: s.map(true, 'All settings, including defaults, named as in the config file.'),
  shared: s.list(SHARED_VALUE, 'The shared settings, except secret ones.'),
  sqlite: s.optional(SQLITE),
});

const RELOADED = s.object<Extract<Reloaded, { ok: true }>>(
  'Reloaded',
  'The config file was reloaded.',
  {
    ok: s.flag('Always true.'),
    file: s.nullable(s.text('Path of the config file. Null if the node runs without one.')),
    changed: s.map(true, 'Settings that changed, with their new values.'),
    needRestart: s.texts('Changed settings that take effect only after a restart.'),
    settingsDrift: s.optional(SETTINGS_DRIFT),
  },
);

declare module '../../api/route.ts' {
  interface RouteLists {
    config: typeof CONFIG_ROUTES;
  }
}

export const CONFIG_ROUTES = [
  route({
    method: 'GET',
    path: '/admin/config',
    syncsFirst: false,
    minRole: 'ca_operations',
    description: 'Get the active configuration, without secrets.',
    returns: CONFIG,
    run: async ({ server: { config, sqlite } }) => {
      return done({
        config: effectiveConfig(config()),
        shared: sharedValues(config()),
        ...(sqlite && { sqlite }),
      });
    },
  }),
  route({
    method: 'POST',
    path: '/admin/reload',
    minRole: 'administrator',
    description: "Reload this node's config file.",
    returns: RELOADED,
    run: async ({ server, caller }) => answerTo(server.reload(caller.name)),
  }),
];

/** File excerpts go only to the log: a local caller may not be allowed to read the file. */
function answerTo(reloaded: Reloaded): Result {
  if (reloaded.ok) return done(reloaded);
  const mistakes = reloaded.errors.map((each) => ({ ...each, excerpt: [] }));
  const error = 'the config file has errors, so the previous configuration stays active';
  return refusal(
    'invalid_config',
    error,
    { fix: 'for details, run', command: 'akamu config check' },
    { mistakes },
  );
}
