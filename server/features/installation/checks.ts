// The checks that a backup has the current CA keys, and that the database has lost nothing.

import { type Check, check } from '../../health/check.ts';
import { areKeysBackedUp } from './last-backup.ts';
import { DATA_LOSS_CHECK } from './marker/check.ts';

export const BACKUP_CHECK = check({
  finds: {
    'no-backup': {
      severity: 'advice',
      scope: 'cluster',
      doc: 'No node has made a [backup](backup.md) with `--ca-files` since the keys last changed.',
    },
  },
  run: async (context) => {
    const { node, engine, reader } = context;
    if (reader === undefined) return [];
    if (node === 'stopped' || engine.unreadyReason !== undefined) return 'unknown';
    if (await areKeysBackedUp(node, context)) return [];
    return [
      {
        code: 'no-backup',
        message: 'There is no backup of the current CA keys',
        fix: 'put a long passphrase in a file, make a backup, and copy it off this host',
        command: 'akamu backup FILE --ca-files PASSPHRASE_FILE',
      },
    ];
  },
});

export const INSTALLATION_CHECKS: readonly Check[] = [BACKUP_CHECK, DATA_LOSS_CHECK];
