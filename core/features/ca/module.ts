// The CA module: the keys, chains and revocations of the CAs, the files that they come from, and
// subordinate CAs.

import type { Module } from '../../runtime/module.ts';
import { addCaRecords, holdCaKey } from './changes.ts';
import { addCaFile, CA_FILE, listCaFiles } from './files.ts';
import { CA_CHAIN, CA_ISSUER, CA_REVOCATION } from './records.ts';
import {
  addSubordinate,
  CA_SUBORDINATE,
  checkSubordinate,
  replaceSubordinate,
} from './subordinates.ts';
import { withdrawFromCa } from './withdraw.ts';

export const ca = {
  kinds: [CA_FILE, CA_ISSUER, CA_CHAIN, CA_REVOCATION, CA_SUBORDINATE],
  commands: {
    'ca-files': { run: listCaFiles, runsUnready: true },
    'add-ca-file': { run: addCaFile, runsUnready: true, isAcknowledged: true },
    'add-ca-records': { run: addCaRecords },
    'withdraw-from-ca': { run: withdrawFromCa, runsUnready: true, isAcknowledged: true },
    'hold-ca-key': { run: holdCaKey },
    'check-subordinate-ca': { run: checkSubordinate },
    'add-subordinate-ca': { run: addSubordinate, isAcknowledged: true },
    'replace-subordinate-ca': { run: replaceSubordinate, isAcknowledged: true },
  },
} satisfies Module;
