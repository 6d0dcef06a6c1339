#!/usr/bin/env node
// The program `akamu`: joins the command line to the process, to the server and to the simulator.
// Invariant: a composition root; no logic. The server and the simulator are loaded when a command
// wants them: they take most of the time of a start.

import { isJournalStream } from '../io/log.ts';
import { programVersion, runCommandLine } from './cli/run.ts';
import { terminal } from './cli/terminal.ts';
import { listenForSignals } from './host/signals.ts';

// A reader that goes away (`akamu --help | head`, a log collector that ends) must not end us.
const left = new Set<NodeJS.WriteStream>();
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => left.add(stream));

process.exitCode = await runCommandLine(process.argv.slice(2), {
  print: (text) => process.stdout.write(text),
  tell: (text) => process.stderr.write(text),
  ask: terminal(),
  hasColors: {
    print: process.stdout.hasColors?.() ?? false,
    tell: process.stderr.hasColors?.() ?? false,
  },
  isTerminal: process.stdout.isTTY === true,
  isRead: () => !left.has(process.stdout),
  isJournal: isJournalStream(process.env['JOURNAL_STREAM'], 2),
  version: programVersion(),
  env: process.env,
  serve: async (...start) => {
    const signals = listenForSignals();
    return (await import('./serve.ts')).serve(signals, ...start);
  },
  simulator: async () => (await import('../sim/cli/simulator.ts')).simulator('akamu sim'),
});
