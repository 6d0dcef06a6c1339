import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { OperatorError } from '../../io/operator-error.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { COMMANDS } from '../commands.ts';
import { exampleConfig } from '../config/example.ts';
import { SCHEMA } from '../testing/config.ts';
import type { Context as CommandContext } from './command.ts';
import { messageText } from './layout.ts';
import { runCommandLine } from './run.ts';
import { type CommandRun, ignoredOptions, runCommand } from './testing/command.ts';
import { programVersion } from './version.ts';

interface Context {
  before: string;
}

const test = suite<Context>('run');

test.before.each((context) => {
  context.before = process.cwd();
  process.chdir(tempDir());
});
test.after.each((context) => process.chdir(context.before));

function akamu(
  args: readonly string[],
  serve: CommandContext['serve'] = async () => {},
): Promise<CommandRun> {
  return runCommand(args, { isJournal: true, serve });
}

function calledAs({ words, argument }: (typeof COMMANDS)[number]): string {
  const name = argument && argument.name + (argument.isList ? '...' : '');
  const about = name === undefined ? [] : [argument?.isOptional ? `[${name}]` : `<${name}>`];
  return ['akamu', ...words, '[options]', ...about].join(' ');
}

test('a command that writes a file refuses a stream, and creates nothing', async () => {
  const writers = [
    ...['backup', 'audit export', 'cert export', 'init --yes --force --config'],
    ...['cert sign a.csr --out', 'cert create a.test --key-out', 'cluster invite --output'],
    ...['ca renew --output', 'ca import a.pem --output', 'log watch a.test --seen'],
  ];
  const streams = ['-', '/dev/stdout', '/dev/fd/1'];
  const lines = [
    ...writers.flatMap((writer) => streams.map((stream) => `${writer} ${stream}`)),
    ...['init --yes --key-password-file -', 'ca new-root --new-root-key -'],
  ];
  for (const line of lines) {
    const { code, err } = await akamu(line.split(' '));
    assert.is(code, 1, `${line}: ${err}`);
    assert.match(err, 'cannot be a pipe or device', line);
  }
  assert.match((await akamu(['restore', '-'])).err, 'cannot be read from a pipe');
  assert.equal(readdirSync('.'), []);
});

test('an option without effect gets a warning before the command needs a node', async () => {
  allowWarnings(
    '--dry-run has no effect',
    '--root-file has no effect',
    '--server has no effect',
    '--yes has no effect',
  );
  writeFileSync('akamu.toml', '[admin]\nlisten_addr = "unix:none.sock"\n');
  for (const [line, ...expected] of [
    ['audit verify --file absent --server https://localhost --root-file a', 'server', 'root-file'],
    ['backup absent/a.db --server https://localhost', 'server'],
    ['cluster changes --dry-run --yes', 'dry-run', 'yes'],
    ['cluster changes --undo --dry-run --config akamu.toml'],
  ] as const) {
    assert.equal(ignoredOptions((await akamu(line.split(' '))).err), expected, line);
  }
});

test('errors are wrapped on a terminal only, and a command to copy stays on one line', async () => {
  const missing = ['cert', 'sign', 'a rather long name of a file that does not exist.csr'];
  for (const args of [missing, ['revoke', 'xyz'], ['cert', 'list', 'ab'.repeat(20)]]) {
    const [piped, shown] = [await runCommand(args), await runCommand(args, { isTerminal: true })];
    assert.match(piped.err, /.{81}/);
    assert.not.match(shown.err, /.{81}/);
    assert.is(
      shown.err.replace('\n  fix:', ';').replace(/\s+/g, ' '),
      piped.err.replace(/\s+/g, ' '),
    );
  }
  const text = messageText(`${'word '.repeat(13)}run: akamu audit list --text lab`, 80);
  assert.match(text, /run:\n {2}akamu audit list --text lab\n$/);
});

test('a usage error exits with 2, goes to stderr and points to the help', async () => {
  assert.equal(await akamu(['config', 'check', '--jsno']), {
    code: 2,
    out: '',
    err: `Usage: akamu config check [options]
Help:  akamu config check --help

akamu config check: error: unknown option "--jsno"; did you mean "--json"?
`,
  });
});

test('a typo with a suggestion gets no list of commands', async () => {
  assert.is(
    (await akamu(['cret', 'list'])).err,
    `Usage: akamu [options] <command>
Help:  akamu --help

akamu: error: unknown command "cret"; did you mean "cert"?
`,
  );
});

test('a missing or unknown command prints the available commands, followed by the error', async () => {
  const alone = await akamu([]);
  assert.equal([alone.code, alone.out], [2, '']);
  assert.match(
    alone.err,
    /^Usage: akamu \[options\] <command>\n[\s\S]*\n\nakamu: error: missing command\n$/,
  );
  assert.match(alone.err, (await akamu(['--help'])).out.trim());
  const half = await akamu(['node', 'drop']);
  assert.match(
    half.err,
    /\n {2}node identity [\s\S]*\nakamu node: error: unknown command "drop"\n$/,
  );
});

test('colours appear only on a terminal that supports them, and do not change the text', async () => {
  for (const args of [['--help'], ['sevre'], []]) {
    const colored = await runCommand(args, { hasColors: { print: true, stderr: true } });
    const text = colored.out + colored.err;
    assert.match(text, '\u001b[');
    const plain = await runCommand(args);
    assert.is(stripVTControlCharacters(text), plain.out + plain.err);
  }
});

test('serve does not start with an error in the configuration', async () => {
  writeFileSync('akamu.toml', 'listen_adr = "x"\n');
  let started = false;
  const outcome = await akamu(['serve'], async () => {
    started = true;
  });
  assert.is(started, false);
  assert.is(outcome.code, 1);
  assert.match(outcome.err, /^<3>akamu\.toml:1:1: error: unknown key/);
});

test('a failed serve says why and exits with 1', async () => {
  const outcome = await akamu(['serve'], async () => {
    throw new Error('port 8443 is taken');
  });
  assert.is(outcome.code, 1);
  assert.match(
    outcome.err,
    /\n<3>ERROR node: exiting after a fatal error error="port 8443 is taken" /,
  );
});

test('an expected failure of serve keeps its stack for debugging', async () => {
  const fail = async (): Promise<never> => {
    throw new OperatorError('port 8443 is taken');
  };
  const line = '<3>ERROR node: exiting after a fatal error error="port 8443 is taken"\n';
  assert.ok((await akamu(['serve'], fail)).err.endsWith(line));
  writeFileSync('akamu.toml', '[log]\nlevel = "debug"\n');
  const { err } = await akamu(['serve'], fail);
  assert.match(err, `${line}<7>DEBUG node: stack trace stack="OperatorError: port 8443 is taken`);
});

test('a fatal error of serve has the usual layout on a terminal, unless the log is JSON', async () => {
  const serve = async (): Promise<never> => {
    throw new OperatorError({ problem: 'port 8443 is taken', fix: 'choose another' });
  };
  const { code, err } = await runCommand(['serve'], { isTerminal: true, serve });
  assert.is(code, 1);
  assert.ok(err.endsWith('\nakamu serve: error: port 8443 is taken\n  fix: choose another\n'), err);
  writeFileSync('akamu.toml', '[log]\nformat = "json"\n');
  const logged = await runCommand(['serve'], { isTerminal: true, serve });
  assert.match(logged.err, '"error":"port 8443 is taken; choose another"');
});

test('a command that throws returns 1 without crashing the process', async () => {
  const run = async (): Promise<never> => {
    throw new Error('broken');
  };
  const command = { words: ['x'], summary: '', details: [], options: [], run };
  let output = '';
  const stderr = (text: string): void => void (output += text);
  const context = { stderr, hasColors: { stderr: false } } as unknown as CommandContext;
  assert.is(await runCommandLine(['x'], context, [command]), 1);
  assert.match(output, /^akamu x: error: Error: broken\n/);
});

test('config check shows every error and exits with 1', async () => {
  writeFileSync('bad.toml', 'a = 1\n[log]\nlevel = "loud"\n');
  const outcome = await akamu(['config', 'check', '-c', 'bad.toml']);
  assert.is(outcome.code, 1);
  assert.is(outcome.out, '');
  assert.match(outcome.err, /^bad\.toml:1:1: error: .*\n/);
  assert.match(outcome.err, /\nbad\.toml:3:9: error: /);
});

test('config check --json prints errors as data', async () => {
  writeFileSync('bad.toml', 'a = 1\n');
  const outcome = await akamu(['config', 'check', '-c', 'bad.toml', '--json']);
  assert.is(outcome.code, 1);
  assert.is(outcome.err, '');
  const { ok, errors } = JSON.parse(outcome.out) as { ok: boolean; errors: { fix?: string }[] };
  assert.is(ok, false);
  assert.equal(Object.keys(errors[0] ?? {}), ['file', 'line', 'column', 'message', 'fix']);
});

test('config check --json prints the effective configuration as data', async () => {
  const outcome = await akamu(['config', 'check', '--json']);
  assert.is(outcome.code, 0);
  const result = JSON.parse(outcome.out) as { file: unknown; config: { listen_addr: unknown } };
  assert.is(result.file, null);
  assert.is(result.config.listen_addr, '127.0.0.1:8443');
  assert.is((await akamu(['config', 'check'])).err, 'the built-in defaults: no errors\n');
});

test('warnings are shown, as text and as data, and change neither exit code nor verdict', async () => {
  allowWarnings('base_url uses port', 'does not exist here');
  writeFileSync('akamu.toml', 'listen_addr = "127.0.0.1:9443"\n');
  const output = await akamu(['config', 'check']);
  assert.is(output.code, 0);
  assert.match(output.err, /^akamu\.toml:1:15: warning: base_url uses port 8443/);
  assert.match(output.err, /\nakamu\.toml: no errors\n$/);
  const { code, out } = await akamu(['config', 'check', '--json']);
  const result = JSON.parse(out) as { ok: boolean; warnings: { line: number }[] };
  assert.equal([code, result.ok, result.warnings[0]?.line], [0, true, 1]);
  const served = await akamu(['serve'], async (_loaded, _log, reload) => void reload());
  const line = /WARN config: base_url uses port 8443.* at="akamu\.toml:1" fix="set /g;
  assert.is(served.err.match(line)?.length, 2, 'at the start, and when the file is read again');
});

test('init writes a config that serve accepts, readable only by its owner', async () => {
  const outcome = await akamu(['init']);
  assert.is(outcome.code, 0);
  assert.match(
    outcome.err,
    /^wrote akamu.toml\nnext: .* akamu config check\n.* akamu ca create\n$/,
  );
  assert.is(readFileSync('akamu.toml', 'utf8'), exampleConfig(SCHEMA));
  assert.is(statSync('akamu.toml').mode & 0o777, 0o600);
  assert.is((await akamu(['ca', 'create'])).code, 0);
  assert.is((await akamu(['config', 'check'])).err, 'akamu.toml: no errors\n');
});

test('init keeps an existing file unless forced, and leaves no stray files', async () => {
  writeFileSync('mine.toml', 'mine');
  const refused = await akamu(['init', '-c', 'mine.toml']);
  assert.is(refused.code, 1);
  assert.match(refused.err, /file already exists; use --force to overwrite it/);
  assert.is(readFileSync('mine.toml', 'utf8'), 'mine');
  assert.is((await akamu(['init', '-c', 'mine.toml', '--force'])).code, 0);
  assert.is(readFileSync('mine.toml', 'utf8'), exampleConfig(SCHEMA));
  assert.equal(readdirSync('.'), ['mine.toml']);
  assert.match(
    (await akamu(['init', '-c', 'no/where.toml'])).err,
    /cannot write the file \(ENOENT\)/,
  );
  assert.is((await akamu(['init', '-c', 'no/where.toml', '--force'])).code, 1);
});

test('serve gets the configuration, a log, and a way to read the file again', async () => {
  writeFileSync('akamu.toml', '[log]\nlevel = "debug"\n');
  const levels: unknown[] = [];
  const outcome = await akamu(['serve'], async ({ config }, log, reload) => {
    levels.push(config.log.level);
    log.debug('test', 'here');
    writeFileSync('akamu.toml', '[log]\nlevel = "warn"\n');
    const again = reload();
    levels.push(again.ok && again.config.log.level);
  });
  assert.equal(levels, ['debug', 'warn']);
  assert.is(outcome.code, 0);
  assert.is(outcome.out, '');
  assert.is(
    outcome.err,
    '<6>INFO node: starting version="1.2.3" config="akamu.toml"\n<7>DEBUG test: here\n',
  );
});

test('a config file that disappears is an error, not a return to the defaults', async () => {
  for (const args of [['serve'], ['serve', '--config', 'akamu.toml']]) {
    writeFileSync('akamu.toml', '[server]\nexternal_account_required = true\n');
    await akamu(args, async (_loaded, _log, reload) => {
      rmSync('akamu.toml');
      const again = reload();
      assert.equal(again.ok ? 'defaults' : again.errors[0]!.message, 'no such file');
    });
  }
});

test('an ./akamu.toml created after startup is read, and is required from then on', async () => {
  await akamu(['serve'], async (_loaded, _log, reload) => {
    assert.ok(reload().ok);
    writeFileSync('akamu.toml', '[log]\nlevel = "warn"\n');
    const found = reload();
    assert.is(found.ok && found.config.log.level, 'warn');
    rmSync('akamu.toml');
    assert.not.ok(reload().ok);
  });
});

test('help shows every command and every option, within 80 columns', async () => {
  const top = await akamu(['--help']);
  assert.is(top.code, 0);
  assert.match(top.out, '\nGet started:\n  init ');
  for (const command of COMMANDS) {
    assert.match(top.out, new RegExp(`^  ${command.words.join(' [^:]*?\\b')}\\b`, 'm'));
    const help = await akamu(['help', ...command.words]);
    assert.match(help.out, `Usage: ${calledAs(command)}\n`);
    if (command.argument !== undefined)
      assert.match(help.out.replace(/\s+/g, ' '), command.argument.doc);
    for (const { name } of command.options) assert.match(help.out, `--${name}`);
    assert.ok(help.out.split('\n').every((line) => line.length <= 80));
  }
  assert.match(
    (await akamu(['config', '--help'])).out,
    'Usage: akamu config [options] <command>\n',
  );
});

test('help lists `ca create` among the first steps, and first among the CA commands', async () => {
  assert.match((await akamu(['--help'])).out, /Get started:\n {2}init .*\n {2}ca create /);
  assert.match((await akamu(['ca', '--help'])).out, 'Commands:\n  ca create ');
});

test('the version is that of the build', async () => {
  assert.match(programVersion(), /^\d+\.\d+\.\d+/);
  assert.equal(await akamu(['--version']), { code: 0, out: 'akamu 1.2.3\n', err: '' });
});

test.run();
