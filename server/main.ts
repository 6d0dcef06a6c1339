#!/usr/bin/env node
// The entry point of `akamu`. It runs the bundle that tools/build.js makes from program.ts, except
// while coverage is collected in a checkout: c8 reports nearly every line of a bundle as covered.

import { useCompileCache } from './host/compile-cache.ts';

const { existsSync } = process.getBuiltinModule('node:fs');

// A package has only the bundle, and may be started by another project's tests.
const isCollectingCoverage =
  Boolean(process.env['NODE_V8_COVERAGE']) && existsSync(`${import.meta.dirname}/program.js`);
if (!isCollectingCoverage) useCompileCache(import.meta.dirname);
const program = isCollectingCoverage ? './program.js' : './bundle.js';
await import(program);
