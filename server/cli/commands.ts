// The commands that belong to no feature.

import type { Command } from './command.ts';
import { CONFIG, JSON_OPTION, SERVER_CONFIG } from './options.ts';
import { showReadiness } from './ready.ts';
import { printCompletion, SHELLS } from './shells.ts';
import { startServer } from './start-server.ts';

/** `commands` returns the whole table, which includes these. */
export function builtInCommands(commands: () => readonly Command[]): readonly Command[] {
  return [
    {
      words: ['serve'],
      summary: 'Run the server.',
      details: ['Runs in the foreground until SIGTERM or SIGINT, and logs to standard error.'],
      options: [CONFIG],
      run: startServer,
    },
    {
      words: ['ready'],
      summary: 'Check whether the server is ready to serve clients.',
      details: [
        'Exits with 0 if it is ready. Otherwise prints the reason and exits with 1. Use it as a',
        'health check.',
      ],
      options: [
        {
          name: 'wait',
          doc:
            'Wait for up to a minute, or for as long as the node downloads data, and show the ' +
            'progress. Also wait for the issuance log to change its voters. A strict node that ' +
            'reaches no peer passes with a warning.',
        },
        SERVER_CONFIG,
        JSON_OPTION,
      ],
      run: showReadiness,
    },
    {
      words: ['sim'],
      summary: 'Run the deterministic cluster simulator.',
      details: [
        'Runs whole clusters in virtual time and injects faults. It contacts no server and writes',
        'only the files you specify. See `akamu sim --help` for its options and exit codes.',
      ],
      options: [],
      readsItself: true,
      run: async (_, context, args) => (await context.simulator()).run(args),
    },
    {
      words: ['completion'],
      summary: 'Print a shell completion script.',
      details: [
        'For bash, add `source <(akamu completion bash)` to ~/.bashrc. For zsh, add `source <(akamu',
        'completion zsh)` to ~/.zshrc, after compinit. For fish, run `akamu completion fish >',
        '~/.config/fish/completions/akamu.fish`.',
      ],
      argument: { name: 'SHELL', choices: Object.keys(SHELLS), doc: 'bash, zsh or fish.' },
      options: [],
      run: printCompletion(commands),
    },
  ];
}
