// Writes the `--html` page.

import { readFileSync } from 'node:fs';
import type { Diagram } from '../../trace/diagram.ts';
import { renderPage } from '../../trace/html.ts';
import { writeOutput } from '../command/output-file.ts';

const VIEWER = new URL('../../../dist/sim/viewer-main.js', import.meta.url);

export function writePage(file: string, diagram: Diagram): void {
  writeOutput('--html', file, renderPage(diagram, readFileSync(VIEWER, 'utf8')));
}
