// The CA module: files that operators have signed for a CA.

import type { Module } from '../../runtime/module.ts';
import { addCaFile, CA_FILE, listCaFiles } from './files.ts';

export const ca = {
  kinds: [CA_FILE],
  commands: {
    'ca-files': { run: listCaFiles, runsUnready: true },
    'add-ca-file': { run: addCaFile, runsUnready: true, isAcknowledged: true },
  },
} satisfies Module;
