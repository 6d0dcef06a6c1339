// The version of this program.

import { fileURLToPath } from 'node:url';
import { packageVersion } from '../../io/package-version.ts';

export function programVersion(): string {
  return packageVersion(fileURLToPath(new URL('../../', import.meta.url)));
}
