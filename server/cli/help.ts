// The help at every level, which commander lays out from the command table.
// Invariant: the help shows exactly what the parser accepts.

import type { Command as Parser } from 'commander';
import { type Command, commandsBelow, findCommand, nextWords } from './command.ts';
import { type Paint, WIDTH } from './layout.ts';
import { createParser } from './parser.ts';

const ABOUT = 'Akamu is a private ACME certificate authority (RFC 8555).';
const FOOTER = `
For help on a command, add --help to it.

Exit codes: 0 success, 1 failure, 2 usage error.
`;

/** Help for one command, or for all that begin with `words`. Its first line is the usage. */
export async function helpText(
  words: readonly string[],
  commands: readonly Command[],
  paint: Paint,
): Promise<string> {
  const command = findCommand(words, commands);
  const parser = (await createParser(words, command))
    .configureHelp({ helpWidth: WIDTH, styleTitle: (title) => paint('title', title) })
    .configureOutput({ getOutHasColors: () => true });
  if (command !== undefined) {
    // The table's lines are broken to fit the source file.
    const description = `${command.summary}\n\n${command.details.join(' ')}`.trimEnd();
    return parser.description(description).helpInformation();
  }
  if (words.length === 0) listByTask(parser.description(ABOUT), commands);
  else {
    for (const each of commandsBelow(words, commands))
      parser.addCommand(parser.createCommand(each.words.join(' ')).summary(each.summary));
  }
  return parser.usage('[options] <command>').helpInformation() + FOOTER;
}

/** One line for each first word in a group: its summary, or its subcommands if it has several. */
function listByTask(parser: Parser, commands: readonly Command[]): void {
  for (const [title, members] of Map.groupBy(commands, ({ group = 'Other' }) => group)) {
    parser.commandsGroup(`${title}:`);
    for (const head of nextWords([], members)) {
      const [first, second] = commandsBelow([head], members);
      parser.addCommand(
        second === undefined
          ? parser.createCommand(first!.words.join(' ')).summary(first!.summary)
          : parser.createCommand(`${head} ...`).summary(nextWords([head], commands).join(', ')),
      );
    }
  }
}
