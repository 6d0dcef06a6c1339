// Prompts on a real terminal, created with Python: no part of a multi-line paste is lost.

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skip } from '../../core/testing/skip.ts';
import { ENTRY_POINT } from '../../tools/rig/akamu-process.ts';

/** Runs a shell on a terminal, types text before or after a prompt, and prints the output. */
const TERMINAL = `
import os, pty, sys
program, first, text = sys.argv[1:]
child, terminal = pty.fork()
if child == 0: os.execvp('sh', ['sh', '-c', program])
seen = b''
while True:
    if text and first.encode() in seen:
        os.write(terminal, text.encode())
        text = ''
    try: piece = os.read(terminal, 4096)
    except OSError: break
    if not piece: break
    seen += piece
os.waitpid(child, 0)
sys.stdout.buffer.write(seen)
`;

import { tempDir } from '../../io/testing/temp-dir.ts';

const HAS_PYTHON = spawnSync('python3', ['-c', 'import pty']).status === 0;
const directory = tempDir();

/** `first` is the output to wait for before typing. */
function typed(program: string, first: string, text: string): string {
  const how = { cwd: directory, encoding: 'utf8', timeout: 60_000 } as const;
  const { stdout, stderr, error } = spawnSync(
    'python3',
    ['-c', TERMINAL, program, first, text],
    how,
  );
  assert.is(error, undefined, stdout);
  assert.is(stderr, '');
  return stdout.replaceAll('\r', '');
}

const init = (file: string): string => `"${process.execPath}" "${ENTRY_POINT}" init -c ${file}`;
const REST = 'read rest; echo "the shell has: $rest"';
const ANSWERS = 'no\rca.corp.example\r443\rHouse Ä CB\x7fA\rnone\rnone\rnone\r30\rakamu serve\r';

if (HAS_PYTHON) {
  test('each prompt consumes one pasted line, and leaves the rest for the shell', () => {
    for (const [file, first] of [
      ['asked.toml', 'one DNS name.'],
      ['early.toml', ''],
    ] as const) {
      const seen = typed(`${init(file)}; ${REST}`, first, ANSWERS);
      assert.match(seen, /\nthe shell has: akamu serve\n$/);
      assert.match(seen, `wrote ${file}`);
      const written = readFileSync(join(directory, file), 'utf8');
      assert.match(written, 'House Ä CA');
      assert.match(written, 'ca.corp.example');
    }
  });

  test('cancelling writes no file', () => {
    for (const key of ['\x03', '\x04']) {
      const seen = typed(`trap : INT; ${init('none.toml')}; echo "code $?"`, '] ', key);
      assert.match(seen, /no file was written\ncode 1\n$/);
    }
  });

  test('a secret is not echoed, and can be corrected', () => {
    const module = JSON.stringify(new URL('terminal.ts', import.meta.url).href);
    const script = `import(${module}).then(async ({ terminal }) => {
      const answer = await terminal()("Passphrase: ", { isSecret: true });
      console.log(answer.toUpperCase());
    })`;
    const program = `"${process.execPath}" -e '${script}'`;
    assert.is(typed(program, 'Passphrase: ', 'oops\x15secrey\x7ft\r'), 'Passphrase: \nSECRET\n');
  });
} else skip(test, 'prompts at a terminal', 'python3 is not installed');

test.run();
