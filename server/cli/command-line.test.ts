import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { COMMANDS } from '../commands.ts';
import type { Command } from './command.ts';
import { type CommandLine, parseCommandLine } from './command-line.ts';

const parse = (...args: string[]): Promise<CommandLine> => parseCommandLine(args, COMMANDS);

/** The error for a command line, and the help that it points to. */
async function usageError(...args: string[]): Promise<string> {
  const parsed = await parse(...args);
  return parsed.kind === 'mistake'
    ? `${parsed.error.message} [${parsed.words.join(' ')}]`
    : parsed.kind;
}

async function run(...args: string[]): Promise<readonly unknown[]> {
  const parsed = await parse(...args);
  return parsed.kind === 'run' ? [parsed.command.words.join(' '), ...parsed.values] : [parsed];
}

test('an unknown command is reported with the closest match', async () => {
  assert.is(await usageError('sevre'), 'unknown command "sevre"; did you mean "serve"? []');
  assert.is(
    await usageError('-c', 'x', 'config', 'chekc'),
    'unknown command "chekc"; did you mean "check"? [config]',
  );
  assert.is(await usageError('frobnicate', '--help'), 'unknown command "frobnicate" []');
  assert.is(await usageError('help', 'initt'), 'unknown command "initt"; did you mean "init"? []');
  assert.is(await usageError('ca create'), 'unknown command "ca create" []');
});

test('a long form, plural, abbreviation or synonym suggests its command', async () => {
  for (const [typed, intended] of [
    ['certificate list', 'cert'],
    ['Certificates', 'cert'],
    ['configuration check', 'config'],
    ['conf', 'config'],
    ['eab-keys', 'eab'],
    ['cas', 'ca'],
    ['authorities', 'ca'],
    ['statistics', 'stats'],
    ['simulate', 'sim'],
    ['cert ls', 'list'],
    ['node delete', 'remove'],
    ['operator remove', 'delete'],
    ['cert list --token=x', '--token-file'],
  ] as const) {
    assert.match(await usageError(...typed.split(' ')), `did you mean "${intended}"?`);
  }
  assert.is(await usageError('cancel'), 'unknown command "cancel" []');
});

test('every argument and option takes an account ID that begins with dashes', async () => {
  for (const id of ['-cJx0Z3kq8Lw_1uYtR5nVgh3AcJ', '--Jx0Z3kq8Lw_1uYtR5nVgh3AcJ']) {
    for (const { words, argument, options } of COMMANDS.filter((each) => !each.readsItself)) {
      const line = [...words, ...(argument === undefined ? [] : [id])];
      assert.is(await usageError(...line), 'run', line.join(' '));
      for (const { name, value } of options) {
        const option = value === undefined ? [`--${name}`] : [`--${name}`, id];
        const parsed = await parse(...line, ...option);
        assert.is(parsed.kind === 'run' && parsed.values.get(name), option[1] ?? true, name);
      }
    }
  }
});

test('an unknown option is reported with the closest match', async () => {
  assert.is(
    await usageError('serve', '--confg', 'x'),
    'unknown option "--confg"; did you mean "--config"? [serve]',
  );
  assert.is(
    await usageError('init', '--forse=1'),
    'unknown option "--forse"; did you mean "--force"? [init]',
  );
  assert.is(
    await usageError('--verson'),
    'unknown option "--verson"; did you mean "--version"? []',
  );
  assert.is(await usageError('serve', '-x'), 'unknown option "-x" [serve]');
  assert.is(await usageError('serve', '--reason', 'x'), 'unknown option "--reason" [serve]');
  assert.is(await usageError('--json', 'serve'), "unknown option '--json' [serve]");
  assert.match(await usageError('--conf', 'x', 'serve'), 'did you mean "--config"?');
});

test('an option spelled as in other tools is accepted, or the right spelling is suggested', async () => {
  for (const args of [['-c=a=b'], ['-c', 'a=b'], ['--config', 'a=b'], ['--config=a=b']]) {
    assert.equal(await run('serve', ...args), ['serve', ['config', 'a=b']]);
    assert.equal(await run(...args, 'serve'), ['serve', ['config', 'a=b']]);
  }
  const suggestion: [typed: string, right: string][] = [
    ['-config', '--config'],
    ['--conf', '--config'],
    ['--CONFIG', '--config'],
  ];
  for (const [typed, right] of suggestion) {
    assert.match(await usageError('serve', typed), `did you mean "${right}"? [serve]`, typed);
  }
  // What word processors turn two hyphens into.
  assert.match(await usageError('\u2014config', 'x', 'serve'), 'did you mean "--config"?');
  assert.match(await usageError('serve', '\u2013config', 'x'), 'did you mean "--config"?');
  assert.match(
    await usageError('cert', 'create', 'a', '\u2014dry-run'),
    'did you mean "--dry-run"?',
  );
});

test('a short option is never joined to its value or to another option', async () => {
  for (const joined of ['-out', '-oa.crt', '-hV']) {
    assert.match(
      await usageError('cert', 'create', 'a', joined, 'b'),
      `unknown option "${joined}"`,
    );
  }
});

test('an option is never taken for the value of the one before it', async () => {
  for (const { words, options } of COMMANDS) {
    for (const { name } of options.filter(({ value }) => value !== undefined)) {
      for (const next of ['--dry-run', '--dry-rnu', '--config=x', '-c', '-V', '--', '']) {
        assert.match(await usageError(...words, `--${name}`, next), `--${name} needs a value`);
      }
    }
  }
  const inline = await run('cert', 'create', '--out=--dry-run');
  assert.equal(inline, ['cert create', ['out', '--dry-run']]);
});

test('a list keeps its order, however long it is', async () => {
  const names = Array.from({ length: 200_000 }, (_, index) => `${index}.pem`);
  const parsed = await parseCommandLine(['cert', 'import', ...names], COMMANDS);
  assert.ok(parsed.kind === 'run' && parsed.values.get('PATH') === names.join('\0'));
  const repeated = await run('cert', 'sign', '--name', 'b', '--name=a', 'x');
  assert.equal(repeated, ['cert sign', ['name', 'b\0a'], ['CSR', 'x']]);
});

test('an incomplete command is reported', async () => {
  assert.is(await usageError(), 'missing command []');
  assert.is(await usageError('config'), 'missing command [config]');
  assert.is(await usageError('config', '--json'), 'missing command [config]');
});

test('an incomplete option is reported', async () => {
  assert.is(await usageError('serve', '--config'), '--config needs a value: FILE [serve]');
  assert.is(await usageError('serve', '--config='), '--config needs a value: FILE [serve]');
  for (const next of ['--json', '-h']) {
    assert.is(
      await usageError('config', 'check', '-c', next),
      `--config needs a value: FILE; if "${next}" is the value, use "--config=${next}" [config check]`,
    );
  }
  assert.match(await usageError('init', '--force=no'), '--force does not take a value');
  assert.is(
    await usageError('serve', '-c', 'a', '--config', 'b'),
    '--config was given more than once [serve]',
  );
  assert.match(await usageError('serve', 'akamu.toml'), /^unexpected argument "akamu.toml"/);
});

test('arguments cannot inject terminal escape sequences', async () => {
  const text = '\u001b[31m\u009b\u202e\n';
  for (const args of [
    [text],
    ['serve', text],
    ['serve', `--${text}`],
    ['init', `--force=${text}`],
  ]) {
    assert.equal((await usageError(...args)).match(/[\p{Cc}\p{Cf}]/gu), null);
  }
});

test('options may come before, between and after the words of a command', async () => {
  const expected = ['config check', ['json', true], ['config', 'x']];
  assert.equal(await run('config', 'check', '--json', '--config', 'x'), expected);
  assert.equal(await run('config', '--json', 'check', '--config', 'x'), expected);
  assert.equal(await run('--json', '-c', 'x', 'config', 'check'), expected);
});

test('help and version are available at every level', async () => {
  assert.equal(await parse('--help'), { kind: 'help', words: [] });
  assert.equal(await parse('config', '-h'), { kind: 'help', words: ['config'] });
  assert.equal(await parse('config', 'check', '--json', '--help'), {
    kind: 'help',
    words: ['config', 'check'],
  });
  assert.equal(await parse('help', 'config'), { kind: 'help', words: ['config'] });
  assert.equal(await parse('help'), { kind: 'help', words: [] });
  assert.equal(await parse('-V'), { kind: 'version' });
  assert.equal(await parse('serve', '--version'), { kind: 'version' });
  assert.equal(await parse('version'), { kind: 'version' });
  assert.equal(await parse('sim', '--version'), { kind: 'version' });
  for (const args of [
    ['help', 'revoke'],
    ['revoke', '--help'],
    ['--help', 'revoke', 'ab'],
  ]) {
    assert.equal(await parse(...args), { kind: 'help', words: ['revoke'] });
  }
  assert.equal(await parse('config', 'help'), { kind: 'help', words: ['config'] });
});

test('the simulator reads its own arguments, and only those', async () => {
  const parsed = await parse('sim', '--seed', '42', '--help');
  assert.equal(parsed.kind === 'run' && parsed.rest, ['--seed', '42', '--help']);
  assert.is(await usageError('-c', 'x', 'sim', '--seed', '42'), "unknown option '-c' [sim]");
  assert.equal(await parse('help', 'sim'), { kind: 'help', words: ['sim'] });
});

test('no command duplicates another or is a prefix of another', () => {
  const starts = (long: Command, short: Command): boolean =>
    short.words.every((word, index) => long.words[index] === word);
  for (const left of COMMANDS) {
    for (const right of COMMANDS) assert.is(left !== right && starts(left, right), false);
  }
});

test('options with the same name agree on whether they take a value', () => {
  const kinds = new Map<string, boolean>();
  for (const { name, value } of COMMANDS.flatMap(({ options }) => options)) {
    assert.is(kinds.get(name) ?? value !== undefined, value !== undefined, name);
    kinds.set(name, value !== undefined);
  }
});

test('a missing positional argument is reported', async () => {
  assert.match(await usageError('node', 'remove'), /^missing argument ID: .* \[node remove\]$/);
  assert.match(await usageError('node', 'remove', '--config', 'x'), 'missing argument ID');
  assert.match(await usageError('node', 'remove', 'a', 'b'), 'unexpected argument "b"');
  assert.match(await usageError('node', 'remove', '-x'), 'unknown option "-x"');
  assert.match(await usageError('revoke', ''), 'SERIAL is empty: Serial number in hex');
  assert.match(await usageError(''), 'unknown command ""');
});

test('a positional argument may come before, between or after the options', async () => {
  const expected = ['node remove', ['config', 'x'], ['ID', 'a']];
  assert.equal(await run('node', 'remove', 'a', '--config', 'x'), expected);
  assert.equal(await run('node', 'remove', '--config', 'x', 'a'), expected);
});

test('an ID that looks like an option is parsed as an ID', async () => {
  const id = `-${'a'.repeat(26)}`;
  assert.equal(await run('node', 'remove', id), ['node remove', ['ID', id]]);
  assert.equal(await run('node', 'remove', '--', '--config'), ['node remove', ['ID', '--config']]);
  const long = `--${'a'.repeat(25)}`;
  assert.equal(await run('account', 'deactivate', long), ['account deactivate', ['ID', long]]);
  for (const order of ['-cJx0Z3kq8Lw_1uYtR5nVg', '-h3AcJx0Z3kq8Lw_1uYtR5nVgQ']) {
    assert.equal(await run('order', 'show', order), ['order show', ['ID', order]]);
  }
  assert.equal(await run('cert', 'list', '--account', long), ['cert list', ['account', long]]);
  for (const typo of ['--token-fiel', '--token_file', '--Token-file']) {
    assert.match(await usageError('eab', 'revoke', typo), /did you mean "--token-file"/);
    assert.match(await usageError('cert', 'list', typo), /did you mean "--token-file"/);
  }
  for (const kid of ['-cJx0Z3kq8Lw', '-VJx0Z3kq8Lw', '--Jx0Z3kq8Lw']) {
    assert.match(await usageError('eab', 'revoke', kid), 'if it is an argument, put -- before it');
    assert.equal(await run('eab', 'revoke', '--', kid), ['eab revoke', ['KID', kid]]);
  }
});

test.run();
