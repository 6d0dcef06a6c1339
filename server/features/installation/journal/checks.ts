// The checks that the database has not gone back, and that the journal was intact.

import { shellWord, truncateList } from '../../../../io/printable.ts';
import { type Check, check } from '../../../health/check.ts';
import { describeLoss } from './loss.ts';

const MAX_DETAILS = 10;

const dataLoss = check({
  finds: {
    'data-loss': {
      severity: 'error',
      scope: 'node',
      doc: 'The database is older than the one that this node had. See [What a restore loses](backup.md#what-a-restore-loses).',
    },
  },
  run: async ({ journal, config, engine, node }) => {
    if (node === 'stopped') return 'unknown';
    const loss = await journal.loss();
    if (loss === undefined) return [];
    // The first sync usually brings it all back.
    if (config.gossip !== undefined && engine.unreadyReason !== undefined) return 'unknown';
    const reapplied = loss.reapplied.join('; ') || 'nothing was needed';
    const missing = loss.records.map(({ text }) => `missing ${text}`);
    const peers = config.gossip?.peers.length ? 'start any node that is down, ' : '';
    return [
      {
        code: 'data-loss',
        message: `The database has lost ${describeLoss(loss)}`,
        details: truncateList(
          [`reapplied from the journal: ${reapplied}`, ...missing],
          MAX_DETAILS,
        ),
        fix: `${peers}check [database] url or restore a newer backup; otherwise accept the loss`,
        command: 'akamu node accept-loss',
      },
    ];
  },
});

const PROBLEMS = {
  damaged: 'was damaged, and has been rebuilt from its intact lines and the database',
  foreign: 'belonged to a different CA, and a new one has been started',
} as const;

const journalCopies = check({
  finds: {
    'journal-replaced': {
      severity: 'warning',
      scope: 'node',
      doc: "The [journal](backup.md#the-journal) was damaged or another CA's, so the node kept a copy and wrote a new one. Delete the copy once you know why.",
    },
  },
  run: async ({ journal, self }) =>
    (await journal.copies()).map(({ file, reason }) => ({
      code: 'journal-replaced',
      subject: file,
      message: `The journal of node ${self.name} ${PROBLEMS[reason]}`,
      fix: 'if the database was restored too, repeat any revocations that it lacks; then delete the old copy',
      command: `rm ${shellWord(file)}`,
    })),
});

export const JOURNAL_CHECKS: readonly Check[] = [dataLoss, journalCopies];
