// `akamu completion`: prints a shell completion script for commands, options and values.
// Invariant: it is generated from the command table, so it offers what the parser accepts.
// Never here: shell syntax (shells.ts).

import { ownValue } from '../../core/lib/json.ts';
import { quote } from '../../io/printable.ts';
import { type Command, commandsBelow, nextWords, UsageError } from './command.ts';
import { GLOBAL_OPTIONS } from './options.ts';
import { type CompletionPoint, SHELLS } from './shells.ts';

/** Takes the table lazily, because the table contains this handler. */
export function printCompletion(commands: () => readonly Command[]): Command['run'] {
  return async (values, context) => {
    const name = String(values.get('SHELL'));
    const render = ownValue(SHELLS, name);
    if (render === undefined)
      throw new UsageError({
        problem: `unknown shell ${quote(name)}`,
        fix: 'use bash, zsh or fish',
      });
    const { options } = await context.simulator();
    const full = commands().map((each) => (each.readsItself ? { ...each, options } : each));
    context.print(render(completionPoints(full)));
  };
}

/** Every completion position: after each command prefix, and after each full command. */
function completionPoints(commands: readonly Command[]): readonly CompletionPoint[] {
  const beginnings = commands.flatMap(({ words }) => words.map((_, i) => words.slice(0, i)));
  const called = [...new Set(beginnings.map((words) => words.join(' ')))];
  const groups = called.map((text): CompletionPoint => {
    const words = text === '' ? [] : text.split(' ');
    const next = nextWords(words, commands).map((word) => {
      const below = commandsBelow([...words, word], commands);
      const summary = below.length === 1 ? below[0]!.summary : below.map(lastWord).join(' ');
      return { word, doc: summary };
    });
    return { called: text, next, options: GLOBAL_OPTIONS };
  });
  const full = commands.map(({ words, options, argument }): CompletionPoint => {
    const next = (argument?.choices ?? []).map((word) => ({ word, doc: '' }));
    const takesFile = ['FILE', 'CSR', 'PATH'].includes(argument?.name ?? '');
    return { called: words.join(' '), next, takesFile, options: [...options, ...GLOBAL_OPTIONS] };
  });
  return [...groups, ...full];
}

function lastWord({ words }: Command): string {
  return words.at(-1)!;
}
