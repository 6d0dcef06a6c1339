// What operators can have the server itself do. Invariant: it needs no running node.
// Never here: what can change without a restart (server/node/reload.ts).

import type { WebResponse } from '../../core/contract/effect.ts';
import { effectiveConfig } from '../../io/config/index.ts';
import type { Reloaded } from '../node/live-config.ts';
import { json } from './answer.ts';
import { type Route, route } from './route.ts';
import { found } from './search.ts';

export const SERVER_ROUTES: readonly Route[] = [
  route({
    method: 'GET',
    path: '/admin/stats',
    least: 'auditor',
    does: 'Counts what ends in the next weeks, what was issued, and what failed and why.',
    run: async ({ server }) => found(server.statistics.get()),
  }),
  route({
    method: 'GET',
    path: '/admin/config',
    least: 'ca_operations',
    does: 'Shows the configuration in force, without secrets.',
    run: async ({ server: { config, sqlite } }) => {
      return json(200, { config: effectiveConfig(config()), ...(sqlite && { sqlite }) });
    },
  }),
  route({
    method: 'POST',
    path: '/admin/reload',
    least: 'administrator',
    does: 'Has the server read its configuration file again.',
    run: async ({ server, who }) => answerTo(server.reload(who.name)),
  }),
];

/** Lines of the file stay in the log: whoever is on this host can ask, and not all may read it. */
function answerTo(reloaded: Reloaded): WebResponse {
  if (reloaded.ok) return json(200, reloaded);
  const mistakes = reloaded.mistakes.map((mistake) => ({ ...mistake, excerpt: [] }));
  const error = 'the configuration has a mistake; the one before stays in force';
  return json(422, { error, fix: 'see the log, or: akamu config check', mistakes });
}
