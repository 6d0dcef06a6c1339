// Admin routes for statistics, the configuration and notifications. Invariant: they need no running
// node. Never here: which settings can be reloaded (server/node/reload.ts).

import { done, type Result, refusal } from '../../core/runtime/result.ts';
import { effectiveConfig } from '../config/effective.ts';
import { testChannels, testedChannels } from '../features/notifications/channels.ts';
import type { Reloaded } from '../node/live-config.ts';
import { type Route, route } from './route.ts';
import { CONFIG, NOTIFICATION_TEST, RELOADED, STATISTICS } from './schemas/server.ts';
import { found } from './search.ts';

export const SERVER_ROUTES: readonly Route[] = [
  route({
    method: 'GET',
    path: '/admin/stats',
    minRole: 'auditor',
    description: 'Get counts of upcoming expiries, issued certificates and failures.',
    returns: STATISTICS,
    run: async ({ server }) => found(server.statistics.get()),
  }),
  route({
    method: 'GET',
    path: '/admin/config',
    minRole: 'ca_operations',
    description: 'Get the active configuration, without secrets.',
    returns: CONFIG,
    run: async ({ server: { config, sqlite } }) => {
      return done({ config: effectiveConfig(config()), ...(sqlite && { sqlite }) });
    },
  }),
  route({
    method: 'POST',
    path: '/admin/reload',
    minRole: 'administrator',
    description: "Reload this node's config file.",
    returns: RELOADED,
    run: async ({ server, who }) => answerTo(server.reload(who.name)),
  }),
  route({
    method: 'POST',
    path: '/admin/notifications/test',
    minRole: 'ca_operations',
    description: 'Send a test notification from this node through every channel.',
    returns: NOTIFICATION_TEST,
    run: async ({ server: { tlsFor, config }, who }) => {
      return done({
        channels: await testChannels(testedChannels(config(), tlsFor), config().baseUrl, who.name),
      });
    },
  }),
];

/** File excerpts go only to the log: a local caller may not be allowed to read the file. */
function answerTo(reloaded: Reloaded): Result {
  if (reloaded.ok) return done(reloaded);
  const mistakes = reloaded.mistakes.map((mistake) => ({ ...mistake, excerpt: [] }));
  const error = 'the config file has errors, so the previous configuration stays active';
  return refusal('invalid_config', error, 'for details, run: akamu config check', { mistakes });
}
