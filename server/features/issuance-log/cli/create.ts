// `akamu log create`: generates the issuance log key on one node of a cluster that has no log yet.
// Invariant: nothing is overwritten, and the running local node becomes the log's founder.
// Never here: how the log uses the key (server/features/issuance-log).

import { randomBytes } from 'node:crypto';
import { chownSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { makeDurable } from '../../../../io/files/sync.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { isTokenUri } from '../../../../io/pki/signer/token-uri.ts';
import { shellWord } from '../../../../io/printable.ts';
import { callRoute } from '../../../cli/admin-client.ts';
import type { Context, OptionValues } from '../../../cli/command.ts';
import { requireThisHost } from '../../../cli/remote.ts';
import { findServer, show } from '../../../cli/server-command.ts';
import { BACKUP_DUE } from '../../ca/cli/backup-due.ts';
import { makeLogKey } from '../key-file.ts';
import { logKeyFile } from '../settings.ts';
import { votesFile } from '../vote-file.ts';

export async function createLog(values: OptionValues, context: Context): Promise<void> {
  requireThisHost(values, context.env);
  const config = await findServer(values, context);
  if (config.gossip === undefined) {
    throw new OperatorError({
      problem: 'in single-node mode the server creates the key automatically',
      fix: 'set [mtc] enabled = true and trust_anchor_id, then restart it',
    });
  }
  const { node } = await callRoute(config, 'GET /admin/gossip/identity', {}, 'node');
  const file = logKeyFile(config);
  makeLogKey(file, node, (length) => new Uint8Array(randomBytes(length)));
  if (process.getuid?.() === 0) {
    // Root may be running this on behalf of the server's user.
    const { keyFile, certFile } = config.ca.find(({ isDefault }) => isDefault)!;
    const { uid, gid } = statSync(isTokenUri(keyFile) ? certFile : keyFile);
    for (const each of [file, votesFile(dirname(file))]) {
      chownSync(each, uid, gid);
      makeDurable(each);
    }
  }
  show(values, context, { file, founder: node }, () => {
    const word = shellWord(file);
    return (
      `created the issuance log key ${file}\n` +
      'next: copy it to every other node, for example:\n' +
      `  scp -p ${word} node2:${word}\n` +
      'then: set [mtc] enabled = true and trust_anchor_id on all nodes,\n' +
      '  and restart them one at a time\n' +
      `${BACKUP_DUE}\n`
    );
  });
}
