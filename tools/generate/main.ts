// `npm run generate`: generates files in deploy/ and the manual's reference tables.
// Invariant: a test checks that the committed files match.

import { writeFileSync } from 'node:fs';
import { generatedFiles } from './files.ts';

for (const [file, content] of generatedFiles()) writeFileSync(file, content);
