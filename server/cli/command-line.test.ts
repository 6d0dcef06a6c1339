import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { COMMANDS } from '../commands.ts';
import type { Command } from './command.ts';
import { type CommandLine, parseCommandLine } from './command-line.ts';

const parse = (...args: string[]): CommandLine => parseCommandLine(args, COMMANDS);

/** The error for a command line, and the help that it points to. */
function usageError(...args: string[]): string {
  const parsed = parse(...args);
  return parsed.kind === 'mistake'
    ? `${parsed.error.message} [${parsed.words.join(' ')}]`
    : parsed.kind;
}

function run(...args: string[]): readonly unknown[] {
  const parsed = parse(...args);
  return parsed.kind === 'run' ? [parsed.command.words.join(' '), ...parsed.values] : [parsed];
}

test('an unknown command is reported with the closest match', () => {
  assert.is(usageError('sevre'), 'unknown command "sevre"; did you mean "serve"? []');
  assert.is(
    usageError('config', 'chekc'),
    'unknown command "chekc" for "config"; did you mean "check"? [config]',
  );
  assert.is(usageError('frobnicate'), 'unknown command "frobnicate" []');
  assert.is(usageError('help', 'initt'), 'unknown command "initt"; did you mean "init"? []');
});

test('a long form, plural, abbreviation or synonym suggests its command', () => {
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
    ['list certificates', 'cert list'],
  ] as const) {
    assert.match(usageError(...typed.split(' ')), `did you mean "${intended}"?`);
  }
  assert.is(usageError('cancel'), 'unknown command "cancel" []');
});

test('every argument and option takes an account ID that begins with dashes', () => {
  for (const id of ['-cJx0Z3kq8Lw_1uYtR5nVgh3AcJ', '--Jx0Z3kq8Lw_1uYtR5nVgh3AcJ']) {
    for (const { words, argument, options } of COMMANDS.filter((each) => !each.readsItself)) {
      const line = [...words, ...(argument === undefined ? [] : [id])];
      assert.is(usageError(...line), 'run', line.join(' '));
      for (const { name, value } of options) {
        const option = value === undefined ? [`--${name}`] : [`--${name}`, id];
        const parsed = parse(...line, ...option);
        assert.is(parsed.kind === 'run' && parsed.values.get(name), option[1] ?? true, name);
      }
    }
  }
});

test('misordered words, or a word unique to one command, suggest that command', () => {
  assert.is(usageError('list', 'cert'), 'unknown command "list"; did you mean "cert list"? []');
  assert.match(usageError('list', 'certs'), 'did you mean "cert list"?');
  assert.match(usageError('show', 'order', 'x'), 'did you mean "order show"?');
  assert.match(usageError('join', 'http://node1:8081'), 'did you mean "cluster join"?');
  assert.is(usageError('list'), 'unknown command "list" []');
});

test('a stray value suggests its option', () => {
  const suggestion: [args: string[], right: string][] = [
    [['cert', 'list', 'www'], '--name www'],
    [['cert', 'list', 'revoked'], '--state revoked'],
    [['cert', 'list', '60e20978a1f4'], '--serial 60e20978a1f4'],
    [['eab', 'create', 'fleet'], '--kid fleet'],
    [['ca', 'renew', 'lab'], '--ca lab'],
    [['config', 'check', 'prod.toml'], '--config prod.toml'],
    [['operator', 'role', 'ci', 'auditor'], '--role auditor'],
    [['revoke', '60e20978a1f4', 'superseded'], '--reason superseded'],
  ];
  for (const [args, right] of suggestion) {
    assert.match(usageError(...args), `"${args.at(-1)}"; did you mean "${right}"?`);
  }
  assert.match(usageError('recall', 'list', 'x'), /does not take the argument "x" \[/);
  assert.match(usageError('node', 'remove', 'a', 'b'), /does not take a second argument "b" \[/);
});

test('an unknown option is reported with the closest match', () => {
  assert.is(
    usageError('serve', '--confg', 'x'),
    'unknown option "--confg"; did you mean "--config"? [serve]',
  );
  assert.is(
    usageError('init', '--forse=1'),
    'unknown option "--forse"; did you mean "--force"? [init]',
  );
  assert.is(usageError('--verson'), 'unknown option "--verson"; did you mean "--version"? []');
  assert.is(usageError('serve', '-x'), 'unknown option "-x" [serve]');
  assert.is(usageError('serve', '--reason', 'x'), 'unknown option "--reason" [serve]');
  assert.is(usageError('--json', 'serve'), '"serve" has no option "--json" [serve]');
});

test('an option spelled as in other tools is accepted, or the right spelling is suggested', () => {
  for (const args of [['-c=a=b'], ['-c', 'a=b'], ['--config', 'a=b'], ['--config=a=b']]) {
    assert.equal(run('serve', ...args), ['serve', ['config', 'a=b']]);
    assert.equal(run(...args, 'serve'), ['serve', ['config', 'a=b']]);
  }
  const suggestion: [typed: string, right: string][] = [
    ['-config', '--config'],
    ['-config=x', '--config'],
    ['--conf', '--config'],
    ['--CONFIG', '--config'],
    ['-cakamu.toml', '-c akamu.toml'],
    ['-v', '--version'],
    ['-H', '--help'],
  ];
  for (const [typed, right] of suggestion) {
    assert.match(usageError('serve', typed), `did you mean "${right}"? [serve]`, typed);
  }
  // What word processors turn two hyphens into.
  assert.match(usageError('\u2014config', 'x', 'serve'), 'did you mean "--config"?');
  assert.match(usageError('serve', '\u2013config', 'x'), 'did you mean "--config"?');
  assert.equal(run('eab', 'revoke', '\u2014x'), ['eab revoke', ['KID', '\u2014x']]);
});

test('an incomplete command is reported', () => {
  assert.is(usageError(), 'no command given []');
  assert.is(usageError('config'), '"config" needs a subcommand [config]');
  assert.is(usageError('config', '--json'), '"config" needs a subcommand [config]');
});

test('an incomplete option is reported', () => {
  assert.is(usageError('serve', '--config'), '--config needs a value: FILE [serve]');
  assert.is(usageError('serve', '--config='), '--config needs a value: FILE [serve]');
  for (const next of ['--json', '-h']) {
    assert.is(
      usageError('config', 'check', '-c', next),
      `--config needs a value: FILE. If "${next}" is the value, use "--config=${next}" [config check]`,
    );
  }
  assert.is(usageError('init', '--force=yes'), '--force does not take a value [init]');
  assert.is(
    usageError('serve', '-c', 'a', '--config', 'b'),
    '--config was given more than once [serve]',
  );
  assert.is(
    usageError('serve', 'akamu.toml'),
    '"serve" does not take the argument "akamu.toml"; did you mean "--config akamu.toml"? [serve]',
  );
});

test('arguments cannot inject terminal escape sequences', () => {
  const output = usageError('\u001b[31m\u009b\u202e');
  assert.equal(output.match(/[\p{Cc}\p{Cf}]/gu), null);
});

test('options may come before, between and after the words of a command', () => {
  const expected = ['config check', ['json', true], ['config', 'x']];
  assert.equal(run('config', 'check', '--json', '--config', 'x'), expected);
  assert.equal(run('config', '--json', 'check', '--config', 'x'), expected);
  assert.equal(run('--json', '-c=x', 'config', 'check'), expected);
});

test('help and version are available at every level', () => {
  assert.equal(parse('--help'), { kind: 'help', words: [] });
  assert.equal(parse('config', '-h'), { kind: 'help', words: ['config'] });
  assert.equal(parse('config', 'check', '--json', '--help'), {
    kind: 'help',
    words: ['config', 'check'],
  });
  assert.equal(parse('help', 'config'), { kind: 'help', words: ['config'] });
  assert.equal(parse('help'), { kind: 'help', words: [] });
  assert.equal(parse('-V'), { kind: 'version' });
  assert.equal(parse('serve', '--version'), { kind: 'version' });
  assert.equal(parse('version'), { kind: 'version' });
  assert.equal(parse('sim', '--version'), { kind: 'version' });
  for (const args of [
    ['help', 'revoke'],
    ['revoke', '--help'],
    ['--help', 'revoke', 'ab'],
  ]) {
    assert.equal(parse(...args), { kind: 'help', words: ['revoke'] });
  }
  assert.equal(parse('config', 'help'), { kind: 'help', words: ['config'] });
});

test('the simulator reads its own arguments, and only those', () => {
  const parsed = parse('sim', '--seed', '42', '--help');
  assert.equal(parsed.kind === 'run' && parsed.rest, ['--seed', '42', '--help']);
  assert.is(usageError('-c', 'x', 'sim', '--seed', '42'), '"sim" has no option "--config" [sim]');
  assert.equal(parse('help', 'sim'), { kind: 'help', words: ['sim'] });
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

test('a missing positional argument is reported', () => {
  assert.match(usageError('node', 'remove'), /^"node remove" needs ID: .* \[node remove\]$/);
  assert.match(usageError('node', 'remove', '--config', 'x'), '"node remove" needs ID');
  assert.match(usageError('node', 'remove', 'a', 'b'), 'does not take a second argument "b"');
  assert.match(usageError('node', 'remove', '-x'), 'unknown option "-x"');
  assert.match(usageError('revoke', ''), 'SERIAL is empty: Serial number in hex');
  assert.match(usageError(''), 'unknown command ""');
});

test('a positional argument may come before, between or after the options', () => {
  const expected = ['node remove', ['ID', 'a'], ['config', 'x']];
  assert.equal(run('node', 'remove', 'a', '--config', 'x'), expected);
  const sorted = [expected[0], expected[2], expected[1]];
  assert.equal(run('node', 'remove', '--config', 'x', 'a'), sorted);
});

test('an ID that looks like an option is parsed as an ID', () => {
  const id = `-${'a'.repeat(26)}`;
  assert.equal(run('node', 'remove', id), ['node remove', ['ID', id]]);
  assert.equal(run('node', 'remove', '--', '--config'), ['node remove', ['ID', '--config']]);
  const long = `--${'a'.repeat(25)}`;
  assert.equal(run('account', 'deactivate', long), ['account deactivate', ['ID', long]]);
  for (const order of ['-cJx0Z3kq8Lw_1uYtR5nVg', '-h3AcJx0Z3kq8Lw_1uYtR5nVgQ']) {
    assert.equal(run('order', 'show', order), ['order show', ['ID', order]]);
  }
  assert.equal(run('eab', 'revoke', '-cJx0Z3kq8Lw'), ['eab revoke', ['KID', '-cJx0Z3kq8Lw']]);
  assert.equal(run('cert', 'list', '--account', long), ['cert list', ['account', long]]);
  for (const typo of ['--token-fiel', '--token_file', '--Token-file']) {
    assert.match(usageError('eab', 'revoke', typo), /did you mean "--token-file"/);
    assert.match(usageError('cert', 'list', typo), /did you mean "--token-file"/);
  }
  const other = 'unknown option "-kid1". If this is the KID, put -- before it [eab revoke]';
  assert.is(usageError('eab', 'revoke', '-kid1'), other);
});

test.run();
