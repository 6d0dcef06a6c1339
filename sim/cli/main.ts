// The entry point of `npm run sim`.

import { useCompileCache } from '../../server/host/compile-cache.ts';

useCompileCache(import.meta.dirname);
const { simulator } = await import('./simulator.ts');
process.exitCode = await simulator('npm run sim --').run(process.argv.slice(2));
