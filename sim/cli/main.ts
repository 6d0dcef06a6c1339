// `npm run sim`: the simulator as a program of its own.

import { simulator } from './simulator.ts';

process.exitCode = await simulator('npm run sim --').run(process.argv.slice(2));
