// Loads a package at its first use, for synchronous code. A static import would slow every command.

import { createRequire } from 'node:module';

export const requirePackage: NodeJS.Require = createRequire(import.meta.url);
