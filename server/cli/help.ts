// The help at every level, generated from the command table.
// Invariant: the help shows exactly what the parser accepts.

import { wrap } from '../../io/printable.ts';
import type { Command, Option } from './command.ts';
import { findCommand, GLOBAL_OPTIONS, nextWords } from './command-line.ts';
import { definitions, type Paint, WIDTH } from './layout.ts';

/** Help for one command, or for all that begin with `words`. */
export function helpText(
  words: readonly string[],
  commands: readonly Command[],
  paint: Paint,
): string {
  const command = findCommand(words, commands);
  const usage = `${paint('title', 'Usage:')} ${usageOf(words, commands)}`;
  return command === undefined
    ? page([[usage], ...overview(words, commands, paint)])
    : page([[usage], ...manual(command, paint)]);
}

/** `akamu node remove ID [OPTIONS]` */
export function usageOf(words: readonly string[], commands: readonly Command[]): string {
  const command = findCommand(words, commands);
  const { name, isList, isOptional } = command?.argument ?? {};
  const about = command === undefined ? 'COMMAND' : isList ? `${name}...` : name;
  return [
    'akamu',
    ...words,
    ...(about === undefined ? [] : [isOptional ? `[${about}]` : about]),
    '[OPTIONS]',
  ].join(' ');
}

type Section = readonly string[];

function manual(
  { summary, details, argument, options, readsItself }: Command,
  paint: Paint,
): readonly Section[] {
  return [
    wrap(summary, WIDTH),
    // Rewrap, since the table's lines are broken to fit the source file.
    details.length === 0 ? [] : wrap(details.join(' '), WIDTH),
    argument ? definitions([[argument.name, argument.doc]]) : [],
    readsItself
      ? []
      : [paint('title', 'Options:'), ...optionLines([...options, ...GLOBAL_OPTIONS])],
  ];
}

function overview(
  words: readonly string[],
  commands: readonly Command[],
  paint: Paint,
): readonly Section[] {
  const below = commands.filter((each) => words.every((word, i) => each.words[i] === word));
  const first = ['akamu', ...words, nextWords(words, commands)[0] ?? ''].join(' ');
  const summaries = definitions(below.map((each) => [each.words.join(' '), each.summary]));
  return [
    ...(words.length === 0
      ? byTask(commands, paint)
      : [[paint('title', 'Commands:'), ...summaries]]),
    [paint('title', 'Options:'), ...optionLines(GLOBAL_OPTIONS)],
    [`For help on a command, add --help, as in: ${first} --help`],
    ['Exit codes: 0 success, 1 failure, 2 usage error.'],
  ];
}

/** One line for each first word in a group: its summary, or its subcommands if it has several. */
function byTask(commands: readonly Command[], paint: Paint): readonly Section[] {
  const groups = [...Map.groupBy(commands, ({ group }) => group)].map(([title, members]) => {
    const lines = nextWords([], members).map((head): readonly [string, string] => {
      const [first, second] = members.filter(({ words }) => words[0] === head);
      return second === undefined
        ? [first!.words.join(' '), first!.summary]
        : [`${head} ...`, nextWords([head], commands).join(', ')];
    });
    return { title, lines };
  });
  const width = Math.max(...groups.flatMap(({ lines }) => lines.map(([name]) => name.length)));
  const sections = groups.map(({ title = 'Other', lines }) => [
    paint('title', `${title}:`),
    ...definitions(lines.map(([name, text]) => [name.padEnd(width), text])),
  ]);
  return [['Akamu is a private ACME certificate authority (RFC 8555).'], ...sections];
}

function optionLines(options: readonly Option[]): readonly string[] {
  return definitions(
    options.map(({ name, short, value, doc }) => [
      `${short === undefined ? '    ' : `-${short}, `}--${name}${value ? ` ${value}` : ''}`,
      doc,
    ]),
  );
}

function page(sections: readonly Section[]): string {
  const written = sections.filter((lines) => lines.length > 0).map((lines) => lines.join('\n'));
  return `${written.join('\n\n')}\n`;
}
