// The checks that the database has not gone back, that nothing is held, and that the journal was intact.

import {
  countTexts,
  summarize,
  withdrawalLines,
} from '../../../../core/features/installation/withdrawals.ts';
import { shellWord } from '../../../../io/printable.ts';
import { within } from '../../../../io/timeout.ts';
import { type Check, check } from '../../../health/check.ts';
import { listDetails } from '../../../health/details.ts';
import { describeLoss, missingLines } from './loss.ts';

const MAX_DETAILS = 10;
/** A longer comparison goes on in the background. */
const COMPARE_MS = 3_000;

const dataLoss = check({
  finds: {
    'data-loss': {
      severity: 'error',
      scope: 'node',
      doc: 'The database has gone back to an older state, for example through a restore, or a node without peers has [lost rows](failures.md#when-a-database-has-lost-rows). See [What a restore loses](../guide/backup.md#what-a-restore-loses).',
    },
  },
  needs: 'running',
  run: async ({ journal, config, engine }) => {
    const loss = await journal.loss();
    if (loss === undefined) return [];
    // The first sync usually brings it all back.
    if (config.gossip !== undefined && engine.unreadyReason !== undefined) return 'unknown';
    const reapplied = countTexts(loss.reapplied).join(', ') || 'nothing';
    const missing = missingLines(loss).map((text) => `missing ${text}`);
    const peers = config.gossip?.peers.length ? 'start any node that is down, or ' : '';
    const discard =
      journal.held.journals.length > 0
        ? 'if a rehearsal made these changes, discard its journal with akamu journal held; if not, '
        : '';
    const remedy =
      loss.rowsFoundMs === undefined
        ? `${peers}use a newer database if there is one`
        : 'check the disk, and restore a backup that has the rows';
    return [
      {
        code: 'data-loss',
        message: `The database has lost ${describeLoss(loss)}`,
        ...listDetails([`reapplied from the journal: ${reapplied}`, ...missing], MAX_DETAILS),
        fix: `${discard}${remedy}; otherwise see "What a restore loses" in docs/guide/backup.md, then accept the loss`,
        command: 'akamu node accept-loss',
      },
    ];
  },
});

const journalHeld = check({
  finds: {
    'journal-held': {
      severity: 'error',
      scope: 'node',
      detailsRole: 'administrator',
      doc: 'A journal on this host has withdrawals that the data is missing, but it may come from a rehearsal. Its revocations are on no CRL until you [apply them](journal.md#held-withdrawals).',
    },
  },
  run: async ({ journal: { held }, config, engine, node, self }) => {
    if (held.journals.length === 0) return [];
    // The first sync usually brings them all.
    if (node === 'stopped' || (config.gossip && engine.unreadyReason !== undefined))
      return 'unknown';
    await within(COMPARE_MS, held.refresh(node));
    const withdrawals = held.journals.flatMap((each) => each.withdrawals ?? []);
    const isCompared = held.journals.every((each) => each.withdrawals !== undefined);
    if (withdrawals.length === 0) return isCompared ? [] : 'unknown';
    const effect = withdrawals.some(({ noun }) => noun === 'revocation')
      ? ', and held revocations are on no CRL'
      : '';
    return [
      {
        code: 'journal-held',
        message: `Node ${self.name} holds ${summarize(withdrawals)} from a journal that may not be its own${effect}`,
        ...listDetails(withdrawalLines(withdrawals), MAX_DETAILS),
        fix: 'review the list on that node, then add --apply or --discard',
        command: 'akamu journal held',
      },
    ];
  },
});

const PROBLEMS = {
  damaged: {
    state: 'was damaged, and has been rebuilt from its intact lines and the database',
    fix: 'if the database was restored too, repeat any revocations that are missing; then delete the old copy',
  },
  foreign: {
    state: 'belonged to a different CA, so a new one has been started',
    fix: 'check the CA files; if you meant to replace the CA, delete the old journal',
  },
  missing: {
    state: 'was missing, so a restore may have undone revocations and other withdrawals',
    fix: 'mount its volume or move its files here, and restart; or import the newest CRL and repeat other withdrawals; then delete this file',
  },
} as const;

const journalReplaced = check({
  finds: {
    'journal-replaced': {
      severity: 'warning',
      scope: 'node',
      doc: 'The [journal](journal.md) was missing, was damaged or belonged to another CA, so the node started a new one. If you also restored the database, [repeat the revocations and other withdrawals](journal.md#if-the-journal-is-lost-too) since the backup.',
    },
  },
  run: async ({ journal, self }) =>
    (await journal.asideFiles()).map(({ file, reason }) => ({
      code: 'journal-replaced',
      subject: file,
      message: `The journal of node ${self.name} ${PROBLEMS[reason].state}`,
      fix: PROBLEMS[reason].fix,
      command: `rm ${shellWord(file)}`,
    })),
});

export const JOURNAL_CHECKS: readonly Check[] = [dataLoss, journalHeld, journalReplaced];
