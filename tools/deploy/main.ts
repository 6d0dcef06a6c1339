// `npm run deploy`: writes the files of deploy/ that follow from tables of the program.
// Invariant: a test compares them with what is here.

import { writeFileSync } from 'node:fs';
import { DEPLOYED } from './files.ts';

for (const [name, content] of DEPLOYED) {
  writeFileSync(new URL(`../../../deploy/${name}`, import.meta.url), content());
}
