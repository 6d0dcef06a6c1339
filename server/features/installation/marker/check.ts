// The check that the database has everything in the node's marker.

import { shellWord, truncateList } from '../../../../io/printable.ts';
import { type Check, check } from '../../../health/check.ts';
import { byUrgency, entryText, type MarkerEntry, summarize } from './entries.ts';
import type { Marker } from './marker.ts';

declare module '../../../health/check.ts' {
  interface CheckContext {
    readonly marker: Marker;
  }
}

const MAX_DETAILS = 10;

export const DATA_LOSS_CHECK: Check = check({
  finds: {
    'data-loss': {
      severity: 'error',
      scope: 'node',
      doc: 'The database lacks revocations, operators or CA keys that this node had. See [What a restore loses](backup.md#what-a-restore-loses).',
    },
  },
  run: ({ marker, config, engine, nowMs }) => {
    const missing = marker.missing(nowMs);
    if (missing.length === 0) return [];
    // The first sync usually brings it all back.
    if (config.gossip !== undefined && engine.unreadyReason !== undefined) return 'unknown';
    const crls = marker.repairFiles(nowMs).map(shellWord);
    return [
      {
        code: 'data-loss',
        message: `The database lacks ${summarize(missing)} that this node had before`,
        details: truncateList(byUrgency(missing).map(entryText), MAX_DETAILS),
        ...nextStep(missing, crls),
      },
    ];
  },
});

function nextStep(missing: readonly MarkerEntry[], crls: readonly string[]) {
  if (crls.length > 0) {
    return {
      fix: 'check [database] url, or import the last CRL that this node signed before the loss',
      command: `akamu cert import ${crls.join(' ')}`,
    };
  }
  if (missing.some(({ type }) => type === 'revocation')) {
    return {
      fix:
        'check [database] url, restore a newer backup, or repeat the changes before you run ' +
        "akamu node accept-loss; if a serial number is not found, pass the certificate's file",
      command: 'akamu revoke SERIAL_OR_FILE --reason REASON',
    };
  }
  return {
    fix: 'check [database] url, restore a newer backup or repeat the changes, then accept what remains',
    command: 'akamu node accept-loss',
  };
}
