// The `akamu` command: connects the command line to the process, server and simulator.
// Invariant: a composition root with no logic. The server and the simulator are loaded on demand,
// because they account for most of the startup time.

import { isJournalStream } from '../io/log.ts';
import type { Context } from './cli/command.ts';
import { widthOf } from './cli/layout.ts';
import { runCommandLine } from './cli/run.ts';
import { terminal } from './cli/terminal.ts';
import { programVersion } from './cli/version.ts';
import { COMMANDS, hostProof, previewCa } from './commands.ts';
import { FEATURES } from './features.ts';
import { listenForSignals } from './host/signals.ts';

// A closed pipe (`akamu --help | head`, or a log collector that exits) must not kill us.
const left = new Set<NodeJS.WriteStream>();
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => left.add(stream));

const context: Context = {
  print: (text) => process.stdout.write(text),
  stderr: (text) => process.stderr.write(text),
  prompt: terminal(),
  hasColors: {
    print: process.stdout.hasColors?.() ?? false,
    stderr: process.stderr.hasColors?.() ?? false,
  },
  widths: { print: widthOf(process.stdout), stderr: widthOf(process.stderr) },
  canRedraw: process.stderr.isTTY === true && process.env['TERM'] !== 'dumb',
  isRead: () => !left.has(process.stdout),
  isJournal: isJournalStream(process.env['JOURNAL_STREAM'], 2),
  version: programVersion(),
  env: process.env,
  findNode: async (invocation) => {
    return (await import('./features/installation/find-node.ts')).findNode(invocation);
  },
  schema: async () => (await import('./config/schema.ts')).loadSchema(FEATURES),
  serve: async (...start) => {
    const signals = listenForSignals();
    return (await import('./serve/serve.ts')).serve(signals, ...start);
  },
  simulator: async () => (await import('../sim/cli/simulator.ts')).simulator('akamu sim'),
  hostProof,
  previewCa,
};
process.exitCode = await runCommandLine(process.argv.slice(2), context, COMMANDS);
