// Runs the completion scripts in their shells. bash and zsh get the words as they would pass them
// to a completion function; fish completes the line itself.

import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skip } from '../../core/testing/skip.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { COMMANDS } from '../commands.ts';
import { SHELLS } from './shells.ts';
import { runCommand } from './testing/command.ts';

const FILES = 'my file.toml';
const WORDS = [...new Set(COMMANDS.map(({ words }) => words[0]!))];

/** The completions at the end of a line. */
const LINES: readonly (readonly [words: readonly string[], offered: readonly string[]])[] = [
  [[''], WORDS],
  [['co'], ['config', 'completion']],
  [
    ['config', ''],
    ['check', 'show'],
  ],
  [
    ['--config', 'x', 'node', 're'],
    ['register', 'rejoin', 'remove'],
  ],
  [['node', 'register', '-c', 'x', 'my'], [FILES]],
  [['node', 'remove', ''], []],
  [['serve', '--config', 'my'], [FILES]],
  [['serve', '-c', 'my'], [FILES]],
  [['config', 'check', '--js'], ['--json']],
  [['revoke', '--reason', 'key'], ['keyCompromise']],
  [['completion', ''], Object.keys(SHELLS)],
  [
    ['sim', '--seed', '1', '--rep'],
    ['--replay', '--replay-ppm'],
  ],
  [['sim', '--help-'], ['--help-all']],
];

const quoted = (text: string): string => `'${text}'`;

/** A shell script that prints the completions one per line, or `FILES` for file completion. */
type Shell = keyof typeof SHELLS;
const COMPLETE: { readonly [name in Shell]: (words: readonly string[]) => string } = {
  bash: (words) => `compopt() { isClosed=1; }; source ./script
COMP_WORDS=(akamu ${words.map(quoted).join(' ')}); COMP_CWORD=${words.length}; _akamu
[[ -n $isClosed ]] || compgen -f -- ${quoted(words.at(-1)!)}; printf '%s\\n' "\${COMPREPLY[@]}"`,
  zsh: (words) => `compdef() { }; compset() { }; _files() { print -r -- ${quoted(words.at(-1)!)}*; }
_describe() { print -rl -- \${(M)\${(@)\${(P)2}%%:*}:#$PREFIX*}; }; source ./script
words=(akamu ${words.map(quoted).join(' ')}); CURRENT=$#words; PREFIX=$words[-1]; _akamu`,
  fish: (words) => `source ./script; complete -C ${quoted(['akamu', ...words].join(' '))}`,
};

for (const shell of Object.keys(SHELLS) as Shell[]) {
  if (spawnSync(shell, ['-c', 'true']).status !== 0) {
    skip(test, `completion in ${shell}`, `${shell} is not installed`);
    continue;
  }
  test(`${shell} offers commands, options, values and files`, async () => {
    const directory = tempDir();
    writeFileSync(join(directory, FILES), '');
    const { code, out } = await runCommand(['completion', shell]);
    assert.is(code, 0);
    writeFileSync(join(directory, 'script'), out);
    for (const [words, offered] of LINES) {
      const how = {
        cwd: directory,
        encoding: 'utf8',
        env: { ...process.env, HOME: directory },
      };
      const { stdout, stderr } = spawnSync(shell, ['-c', COMPLETE[shell](words)], how as never);
      const lines = String(stdout)
        .split('\n')
        .map((line) => line.split('\t')[0]!);
      const found = lines.filter((line) => line !== '').sort();
      assert.equal(found, [...offered].sort(), `${words.join(' ')}: ${stderr}`);
    }
  });
}

test('an unknown shell is rejected with a list of the supported ones', async () => {
  const { code, out, err } = await runCommand(['completion', 'bsh']);
  assert.equal([code, out], [2, '']);
  assert.match(err, 'unknown shell "bsh"; use bash, zsh or fish');
});

test.run();
