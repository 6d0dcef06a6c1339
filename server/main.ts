#!/usr/bin/env node
// The entry point of `akamu`. It runs the bundle that tools/build.js makes from program.ts, except
// while coverage is collected: c8 reports nearly every line of a bundle as covered.

import './host/require-node.ts';
import { useCompileCache } from './host/compile-cache.ts';

// This comes early, because loading the program takes seconds on a busy host.
if (process.pid === 1) (await import('./host/signals.ts')).emulateDefaultSignals();

const isCollectingCoverage = Boolean(process.env['NODE_V8_COVERAGE']);
if (!isCollectingCoverage) useCompileCache(import.meta.dirname);
const program = isCollectingCoverage ? './program.js' : './bundle.js';
await import(program);
