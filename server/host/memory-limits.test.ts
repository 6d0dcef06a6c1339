import { type SpawnSyncOptions, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';

const MAIN = `import { restartWithMemoryLimits } from '${import.meta.resolve('./memory-limits.ts')}';
if (process.env.IS_FORBIDDEN) process.execve = () => { throw new Error('EACCES'); };
restartWithMemoryLimits();
const { argv, env, execArgv, pid } = process;
console.log(JSON.stringify({ pid, args: argv.slice(2), flags: execArgv, arenas: env.MALLOC_ARENA_MAX }));`;
const UNLIMITED = { flags: [] };

/** The flags and the number of arenas that a program ends up with. */
function limitsOf(args: string[], options: SpawnSyncOptions = {}, flags: string[] = []): object {
  const main = join(tempDir(), 'main.mjs');
  writeFileSync(main, MAIN);
  const child = spawnSync(process.execPath, [...flags, main, ...args], { env: {}, ...options });
  const { pid, args: received, ...limits } = JSON.parse(String(child.stdout));
  assert.equal([pid, received], [child.pid, args], 'the process ID and the arguments must stay');
  return limits;
}

test('a server gets both limits, and keeps its flags', () => {
  assert.equal(limitsOf(['--config', 'a b', 'serve'], {}, ['--enable-source-maps']), {
    flags: ['--max-semi-space-size=4', '--enable-source-maps'],
    arenas: '1',
  });
});

test('another command gets no limits', () => {
  assert.equal(limitsOf(['status']), UNLIMITED);
});

test("an operator's own limit wins", () => {
  const flag = '--max_semi_space_size=32';
  assert.equal(limitsOf(['serve'], {}, [flag]), { flags: [flag] });
  assert.equal(limitsOf(['serve'], { env: { NODE_OPTIONS: flag } }), UNLIMITED);
  assert.equal(limitsOf(['serve'], { env: { MALLOC_ARENA_MAX: '8' } }), {
    flags: ['--max-semi-space-size=4'],
    arenas: '8',
  });
});

test('a server that needs an inherited descriptor is not restarted', () => {
  assert.equal(limitsOf(['serve', '--config=/dev/fd/3']), UNLIMITED);
  assert.equal(
    limitsOf(['serve'], { env: { NODE_CHANNEL_FD: '3' }, stdio: [0, 'pipe', 2, 'pipe'] }),
    UNLIMITED,
  );
});

test('a server that may not restart runs without the limits', () => {
  assert.equal(limitsOf(['serve'], { env: { IS_FORBIDDEN: '1' } }), UNLIMITED);
});

test.run();
