// The entry point of `npm run sim`.

import { simulator } from './simulator.ts';

process.exitCode = await simulator('npm run sim --').run(process.argv.slice(2));
