// Audits that a command has copied the CA keys into a backup or an invitation. If the server is not
// running, the export waits in a file next to the cluster secret until the next start.
// Invariant: that file is deleted only after its exports have been given to a ready node.

import { rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type By, defineEvents, event } from '../../../core/lib/event.ts';
import { isJsonObject, parseJson } from '../../../core/lib/json.ts';
import { done } from '../../../core/runtime/result.ts';
import { readIfPresent } from '../../../io/files/durable-files.ts';
import { route, type ServerSide } from '../../api/route.ts';
import * as s from '../../api/schema.ts';
import type { Config } from '../../config/config.ts';
import type { Engine } from '../../node/engine.ts';
import { clusterSecretFile } from './settings/cas.ts';

export const PENDING_EXPORTS_NAME = 'pending-key-exports';

const exportEvent = defineEvents({
  'key-exported': event<{ to: string; file: string; user: string; time?: string } & By>(
    'info',
    'ca: key exported',
    'exported the CA keys',
  ),
});

export const KEY_EXPORT_ROUTES = [
  route({
    method: 'POST',
    path: '/admin/key-exports',
    minRole: 'administrator',
    description: 'Record in the audit log that the CA keys were copied. It returns no key.',
    returns: s.object('KeyExport', 'The export was recorded.', { ok: s.flag('Always true.') }),
    body: {
      to: {
        type: 'text',
        choices: ['backup', 'invitation'],
        example: 'backup',
        doc: 'The kind of file.',
      },
      file: { type: 'text', example: '/var/backups/akamu.backup', doc: 'Its path.' },
      user: { type: 'text', example: 'jane', doc: 'The system user who ran the command.' },
    },
    run: async ({ body, caller, server: { audit, unreadyReason } }) => {
      // Such a node might keep the entry only in memory.
      if (unreadyReason() !== undefined) return undefined;
      audit.report(exportEvent({ kind: 'key-exported', ...body, by: caller.name }));
      await audit.settled();
      return done({ ok: true });
    },
  }),
];

export function pendingExportsFile(config: Config): string {
  return join(dirname(clusterSecretFile(config)), PENDING_EXPORTS_NAME);
}

/** Moves the pending exports into the audit log. Call it once the node is ready. */
export async function auditPendingExports(
  config: Config,
  engine: Pick<Engine, 'unreadyReason'>,
  audit: ServerSide['audit'],
): Promise<void> {
  const path = pendingExportsFile(config);
  const content = readIfPresent(path);
  if (content === undefined) return;
  for (const line of Buffer.from(content, 'latin1').toString().split('\n').filter(Boolean)) {
    const saved = parseJson(line);
    const read = (name: string) => String((isJsonObject(saved) && saved[name]) || 'unknown');
    const fields = { to: read('to'), file: read('file'), user: read('user'), time: read('time') };
    audit.report(exportEvent({ kind: 'key-exported', ...fields, by: 'local operator' }));
  }
  await audit.settled();
  if (engine.unreadyReason === undefined) rmSync(path);
}
