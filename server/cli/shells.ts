// `akamu completion`: generates shell completion scripts, which find the command typed so far and offer
// what can follow. All three scan the line the same way: an option that takes a value consumes the next
// word, other options are skipped, and the remaining words name the command.
// Invariant: they offer what the parser accepts, and all text from the command table is quoted.

import { ownValue } from '../../core/lib/json.ts';
import { quote } from '../../io/printable.ts';
import {
  type Command,
  commandsBelow,
  nextWords,
  type Option,
  spellings,
  UsageError,
} from './command.ts';
import { GLOBAL_OPTIONS } from './options.ts';

interface CompletionPoint {
  /** The words of the command so far: `node remove`. */
  readonly called: string;
  readonly next: readonly { readonly word: string; readonly doc: string }[];
  readonly takesFile?: boolean;
  readonly options: readonly Option[];
}

export const SHELLS = { bash, zsh, fish };

function bash(points: readonly CompletionPoint[]): string {
  const cases = points.map(({ called, next, takesFile, options }) => {
    const words = next.map(({ word }) => word).join(' ');
    const names = options.flatMap(spellings).join(' ');
    return `    ${single(called)}) next=${single(words)} options=${single(names)}${takesFile ? ' files=1' : ''} ;;`;
  });
  const values = valued(points).map((option) => {
    const found = isPath(option.value) ? 'files=1' : `next=${single(choices(option))}`;
    return `    ${spellings(option).join(' | ')}) ${found} ;;`;
  });
  return `# bash completion for akamu. To enable it, add to ~/.bashrc: source <(akamu completion bash)
_akamu() {
  local current=\${COMP_WORDS[COMP_CWORD]} called= wants= next= options= files= i word
  for ((i = 1; i < COMP_CWORD; i++)); do
    word=\${COMP_WORDS[i]}
    if [[ $word == = ]]; then continue; fi
    if [[ -n $wants ]]; then wants=; continue; fi
    case $word in
    ${valued(points).flatMap(spellings).join(' | ')}) wants=$word ;;
    -*) ;;
    *) called+=\${called:+ }$word ;;
    esac
  done
  if [[ $current == = ]]; then current=; fi
  if [[ -n $wants ]]; then
    case $wants in
${values.join('\n')}
    esac
  else
    case $called in
${cases.join('\n')}
    esac
    if [[ $current == -* ]]; then next=$options files=; fi
  fi
  # Fall back to file names only where a file is expected.
  if [[ -z $files ]]; then compopt +o default 2>/dev/null; fi
  COMPREPLY=($(compgen -W "$next" -- "$current"))
}
complete -o default -F _akamu akamu
`;
}

function zsh(points: readonly CompletionPoint[]): string {
  const cases = points.map(({ called, next, takesFile, options }) => {
    const words = next.map(({ word, doc }) => single(described(word, doc)));
    const names = options.flatMap((option) => {
      return spellings(option).map((name) => single(described(name, option.doc)));
    });
    const files = takesFile ? ' files=1' : '';
    return `    ${single(called)}) next=(${words.join(' ')}) options=(${names.join(' ')})${files} ;;`;
  });
  const values = valued(points).map((option) => {
    const found = isPath(option.value) ? 'files=1' : `next=(${choices(option)})`;
    return `    ${spellings(option).join(' | ')}) ${found} ;;`;
  });
  return `#compdef akamu
# zsh completion for akamu. To enable it, add to ~/.zshrc after compinit: source <(akamu completion zsh)
_akamu() {
  local called= wants= files= word
  local -a next options
  for word in \${words[2,CURRENT-1]}; do
    if [[ -n $wants ]]; then wants=; continue; fi
    case $word in
    ${valued(points).flatMap(spellings).join(' | ')}) wants=$word ;;
    -*) ;;
    *) called+=\${called:+ }$word ;;
    esac
  done
  if [[ -z $wants && $PREFIX == -*=* ]]; then
    wants=\${PREFIX%%=*}
    compset -P '*='
  fi
  if [[ -n $wants ]]; then
    case $wants in
${values.join('\n')}
    esac
  else
    case $called in
${cases.join('\n')}
    esac
    if [[ $PREFIX == -* ]]; then next=($options) files=; fi
  fi
  if [[ -n $files ]]; then _files; else _describe akamu next; fi
}
if [[ \${funcstack[1]} == _akamu ]]; then _akamu "$@"; else compdef _akamu akamu; fi
`;
}

function fish(points: readonly CompletionPoint[]): string {
  const lines = points.flatMap(({ called, next, takesFile, options }) => {
    const start = `complete -c akamu -n ${single(`__akamu_called ${JSON.stringify(called)}`)}`;
    return [
      ...(takesFile ? [`${start} -F`] : []),
      ...next.map(({ word, doc }) => `${start} -a ${single(word)}${about(doc)}`),
      ...options.map((option) => {
        const { name, short, value, doc } = option;
        const letter = short === undefined ? '' : ` -s ${short}`;
        const kind = isPath(value) ? ' -r -F' : ` -x -a ${single(choices(option))}`;
        return `${start} -l ${name}${letter}${value === undefined ? '' : kind}${about(doc)}`;
      }),
    ];
  });
  return `# fish completion for akamu. To enable it, run: akamu completion fish > ~/.config/fish/completions/akamu.fish
function __akamu_called --description 'Test whether the command typed so far matches the arguments'
  set -l called
  set -l wants 0
  for word in (commandline -opc)[2..-1]
    if test $wants = 1
      set wants 0
      continue
    end
    switch $word
      case ${valued(points).flatMap(spellings).join(' ')}
        set wants 1
      case '-*'
      case '*'
        set -a called $word
    end
  end
  test "$called" = "$argv"
end
complete -c akamu -f
${lines.join('\n')}
`;
}

function about(doc: string): string {
  return doc === '' ? '' : ` -d ${single(brief(doc))}`;
}

/** Options that take a value, each name once. */
function valued(points: readonly CompletionPoint[]): readonly Option[] {
  const options = points.flatMap((point) => point.options).filter(({ value }) => value);
  return [...new Map(options.map((option) => [option.name, option])).values()];
}

function choices({ choices: known = [] }: Option): string {
  return known.join(' ');
}

function described(word: string, doc: string): string {
  return doc === '' ? word : `${word}:${brief(doc)}`;
}

/** Shortens a description to its first clause, to fit beside a candidate. */
function brief(doc: string): string {
  return doc.split(/[;,:.](?: |$)/, 1)[0]!;
}

/** Single-quotes text. All three shells agree on this if it has no quote or backslash. */
function single(text: string): string {
  return `'${text.replace(/['\\]/g, '')}'`;
}

function isPath(placeholder: string | undefined): boolean {
  return placeholder === 'FILE' || placeholder === 'DIR';
}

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
      const summary =
        below.length === 1 ? below[0]!.summary : below.map((each) => each.words.at(-1)).join(' ');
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
