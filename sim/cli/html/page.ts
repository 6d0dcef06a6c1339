// Writes the `--html` page. The viewer's compiled modules are concatenated into one script, because
// a page opened from disk cannot import modules. Their top-level names must therefore be unique
// across modules.

import { readFileSync } from 'node:fs';
import type { Diagram } from '../../trace/diagram.ts';
import { renderPage } from '../../trace/html.ts';
import { writeOutput } from '../command/output-file.ts';

/** The viewer's modules, in dependency order. */
const MODULES = [
  'viewport',
  'state',
  'shapes',
  'draw',
  'chart',
  'overview',
  'find',
  'panel',
  'main',
];

export function writePage(file: string, diagram: Diagram): void {
  writeOutput('--html', file, renderPage(diagram, viewerScript()));
}

/** The viewer as one script without imports. */
export function viewerScript(): string {
  const parts = MODULES.map((name) => {
    const text = readFileSync(new URL(`../../viewer/${name}.js`, import.meta.url), 'utf8');
    return text
      .replace(/^import [^;]*;$/gm, '')
      .replace(/^export (?=(?:const|function|class|let) )/gm, '')
      .replace(/^\/\/# sourceMappingURL=.*$/gm, '');
  });
  return `(() => {\n'use strict';\n${parts.join('\n')}\n})();\n`;
}
