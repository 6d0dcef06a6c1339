#!/usr/bin/env node
// The entry point of `akamu`. The program is a bundle of its own, which loads only after these steps.

import './host/require-node.ts';
import { useCompileCache } from './host/compile-cache.ts';

// This comes early, because loading the program takes seconds on a busy host.
if (process.pid === 1) (await import('./host/signals.ts')).emulateDefaultSignals();

useCompileCache(import.meta.dirname);
await import('./program.ts');
