// The files that this program writes, in whole or in part.

import { readFileSync } from 'node:fs';
import { alertsYaml } from './alerts.ts';
import { dashboardJson } from './dashboard.ts';
import { REFERENCE, withTables } from './reference.ts';

const fromRoot = (path: string): URL => new URL(`../../${path}`, import.meta.url);

/** Each file with the content that it should have. */
export function generatedFiles(): readonly (readonly [URL, string])[] {
  const pages = Object.entries(REFERENCE).map(([path, tables]) => {
    const file = fromRoot(path);
    return [file, withTables(readFileSync(file, 'utf8'), tables)] as const;
  });
  return [
    [fromRoot('deploy/alerts.yaml'), alertsYaml()],
    [fromRoot('deploy/dashboard.json'), dashboardJson()],
    ...pages,
  ];
}
