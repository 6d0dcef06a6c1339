// The revocation module: what operators can do about certificates that must no longer be trusted.

import type { Module } from '../../runtime/module.ts';
import type { AcmeApp } from '../acme/app.ts';
import { addCrlEvidence, IMPORT_EVIDENCE, vouch } from './evidence.ts';
import { importItems } from './import.ts';
import { INDEX_LINE, noteIndexLines, vouchForLines } from './index-lines.ts';
import { changeRecall } from './recall.ts';
import { advanceRecalls } from './recall-step.ts';
import { revokeStored } from './revoke.ts';
import { revokeSerial } from './revoke-serial.ts';

export const revocation = {
  kinds: [IMPORT_EVIDENCE, INDEX_LINE],
  commands: {
    revoke: { run: revokeStored, isAcknowledged: true },
    'revoke-serial': { run: revokeSerial, isAcknowledged: true },
    import: { run: importItems, isAcknowledged: true },
    'add-crl-evidence': { run: addCrlEvidence, isAcknowledged: true },
    vouch: { run: vouch, isAcknowledged: true },
    'note-index-lines': { run: noteIndexLines, isAcknowledged: true },
    'vouch-for-lines': { run: vouchForLines, isAcknowledged: true },
    recall: { run: changeRecall, isAcknowledged: true },
    'end-recall': { run: changeRecall, isAcknowledged: true },
    'note-replaced': { run: changeRecall },
    'advance-recalls': { run: advanceRecalls },
  },
} satisfies Module<AcmeApp>;
