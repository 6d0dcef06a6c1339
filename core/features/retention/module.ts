// The retention module: prunes certificates some time after they expire.

import { pruningAfter, WATERMARK, WATERMARK_KEY } from '../../crdt/pruning.ts';
import { defineModule } from '../../runtime/module.ts';
import { done } from '../../runtime/result.ts';
import type { RetentionApp } from './app.ts';
import { DELETE } from './deletion.ts';
import { retentionStatus } from './status.ts';
import { ADVANCE, confirm, noteMove, noteRetention } from './watermark.ts';

export const retention = defineModule<RetentionApp>()({
  kinds: [WATERMARK],
  commands: {
    'retention-status': { run: (tx) => done(retentionStatus(tx.node)) },
    prune: { run: confirm, isAcknowledged: true },
  },
  jobs: {
    'load-watermark': {
      on: ['start'],
      run: (tx) => {
        const record = tx.stored(WATERMARK_KEY);
        if (record === undefined) return;
        const pruning = pruningAfter(tx.replica, [record]);
        tx.update = { state: { ...tx.replica, pruning }, put: [], remove: [] };
      },
    },
    'advance-watermark': ADVANCE,
    'delete-pruned': DELETE,
  },
  configured: noteRetention,
  committed: noteMove,
});
