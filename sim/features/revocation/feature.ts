// CRLs, OCSP, recalls and imports in the simulator.

import { act } from '../acme/operations.ts';
import type { Feature } from '../feature.ts';
import { forAll, job } from '../operator.ts';
import { REVOCATION_EDGE_CASES } from './edge-cases.ts';
import { runEvidence, runImport } from './imports.ts';
import { recallAnswers } from './invariant/answers.ts';
import { crl } from './invariant/crl.ts';
import { crlCost } from './invariant/crl-cost.ts';
import { crlEntries } from './invariant/crl-entries.ts';
import { imports } from './invariant/imports.ts';
import { ocsp } from './invariant/ocsp.ts';
import { recalls } from './invariant/recalls.ts';
import { advanceRecalls, scheduleRecall } from './jobs.ts';
import { fetchFile, requestStatus } from './lookups.ts';
import { LOST_FILE_MODELS } from './lost-file-results.ts';
import { runIndexLine, runRevokeSerial } from './lost-files.ts';
import { MUTANTS } from './mutants.ts';
import { RECALL_KINDS, recallCommandOf } from './recalls.ts';
import { REVOCATION_MODELS } from './results.ts';

export const REVOCATION: Feature = {
  name: 'revocation',
  checkers: [recallAnswers, crl, crlEntries, crlCost, recalls, ocsp, imports],
  mutants: MUTANTS,
  operations: {
    ...forAll(RECALL_KINDS, (operator, { node, with: what }, kind) => {
      const command = recallCommandOf(operator.world, kind, what);
      if (command?.kind === 'revoke') act(operator, node, command);
      else if (command !== undefined) operator.commandAny(node, command);
    }),
    fetch: fetchFile,
    import: runImport,
    'add-evidence': runEvidence,
    'index-line': runIndexLine,
    'revoke-serial': runRevokeSerial,
    ocsp: requestStatus,
    'schedule-recall': job(scheduleRecall),
    'advance-recalls': job(advanceRecalls),
  },
  models: { ...REVOCATION_MODELS, ...LOST_FILE_MODELS },
  edgeCases: REVOCATION_EDGE_CASES,
};
