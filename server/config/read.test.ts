import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readConfig, SCHEMA } from '../testing/config.ts';
import { type ConfigError, renderErrors } from './error.ts';
import { fieldName, isSection, type SettingTable } from './setting/setting.ts';
import { parseConfig } from './testing/settings.ts';

const KEY = 'c'.repeat(43).replace(/c$/, 'A');

function errorsOf(text: string): readonly ConfigError[] {
  const result = readConfig(text, 'akamu.toml');
  assert.is(result.ok, false, 'there are no mistakes');
  return result.ok ? [] : result.errors;
}

/** `line:column message → fix`, for all errors of `text`. */
function problems(text: string): readonly string[] {
  return errorsOf(text).map((e) => `${e.line}:${e.column} ${e.message} → ${e.fix}`);
}

test('an unknown key is an error that suggests the intended one', () => {
  assert.equal(problems('[server]\norder_expirey_secs = 1\n'), [
    '2:1 unknown key "order_expirey_secs" in [server] → did you mean "order_expiry_secs"?',
  ]);
  assert.equal(problems('[gosip]\n'), [
    '1:2 unknown key or section "gosip" → did you mean "gossip"?',
  ]);
  assert.equal(problems('[[ca]]\nid = "b"\nkeyfile = "x"\n'), [
    '3:1 unknown key "keyfile" in [[ca]] → did you mean "key_file"?',
  ]);
});

test('a key in the wrong section points to the right one', () => {
  assert.equal(problems('[database]\nbase_url = "https://a"\n'), [
    '2:1 unknown key "base_url" in [database] → move it to the top of the file',
  ]);
  assert.match(problems('interval_secs = 3\n')[0] ?? '', /move it to \[gossip\]$/);
  assert.match(problems('is_default = true\n')[0] ?? '', /move it to \[\[ca\]\]$/);
});

test("a profile's short form gets the whole form, which is valid", () => {
  for (const name of ['web', 'server']) {
    const [error] = errorsOf(`[profiles.${name}]\ndescription = "a"\n`);
    const [, ...form] = error!.fix.split('\n');
    const { profiles } = parseConfig(form.join('\n'));
    assert.ok(profiles.providers.get('local')!.profiles.has(name), error!.fix);
  }
  assert.match(problems('[profiles.provider.a]\n')[0]!, 'did you mean "providers"?');
});

test('a key is not mistaken for a section of the same name', () => {
  assert.match(problems('[oidc.roles]\nadmin = ["a"]\n').join('\n'), /valid here: .*administrator/);
  assert.match(problems('[log]\nadmin.listen_addr = "a"\n')[0]!, 'move it to the top');
});

test('an unknown key with no close match lists the known keys', () => {
  assert.match(
    problems('[log]\nzzzzzz = 1\n')[0] ?? '',
    /→ use one of the keys that are valid here: level, format$/,
  );
});

test('names that JavaScript treats specially are ordinary unknown keys', () => {
  for (const name of ['__proto__', 'constructor', 'toString', 'hasOwnProperty']) {
    assert.match(problems(`[server]\n${name} = 1\n`)[0] ?? '', `2:1 unknown key "${name}"`);
  }
});

test('all errors are reported together, in file order', () => {
  const lines = errorsOf('x = 1\nbase_url = 3\n[log]\nlevel = "inof"\n[tls]\nenabled = "yes"\n');
  assert.equal(
    lines.map(({ line, column }) => [line, column]),
    [
      [1, 1],
      [2, 12],
      [4, 9],
      [6, 11],
    ],
  );
});

test('a wrong type names the right one', () => {
  assert.equal(problems('[server]\norder_expiry_secs = "1d"\n'), [
    '2:21 order_expiry_secs must be a whole number, not a string → use a whole number of seconds from 60 to 2592000',
  ]);
  assert.match(problems('listen_addr = 443\n')[0] ?? '', /must be a quoted string, not a number/);
  assert.match(problems('[tls]\nenabled = 1\n')[0] ?? '', /must be true or false/);
  assert.match(
    problems('[gossip]\npeers = "x"\n')[0] ?? '',
    /must be an array of strings, not a string/,
  );
  assert.match(problems('server = 1\n')[0] ?? '', /1:10 server must be a section, not a number/);
  assert.match(problems('ca = [1]\n')[0] ?? '', /ca must be an array of tables/);
  assert.match(problems('base_url = 1979-05-27\n')[0] ?? '', /not a date/);
  assert.match(problems('[server]\neab_keys = []\n')[0] ?? '', /must be a table/);
});

test('a string given for a list is suggested as a list, if it is a valid element', () => {
  const message = '2:9 peers must be an array of strings, not a string → use';
  const text = '[gossip]\npeers = "http://a.test:1"\n';
  assert.equal(problems(text), [`${message} ["http://a.test:1"]`]);
  for (const unfit of ['nonsense', 'http://u:hunter2@a.test']) {
    assert.equal(problems(`[gossip]\npeers = "${unfit}"\n`), [`${message} an array of strings`]);
  }
});

test('a synonym for true or false suggests the intended boolean', () => {
  const words = ['yes', 'on', 'True', 'no', 'off', 'FALSE'];
  for (const [at, word] of words.entries()) {
    for (const rest of ['', '\n', ' # once\n']) {
      const [problem = ''] = problems(`[tls]\nenabled = ${word}${rest}`);
      assert.match(problem, `→ use ${at < 3}, or "${word}" in quotes if you mean a string`);
    }
  }
  assert.match(problems('[log]\nlevel = nothing\n')[0] ?? '', '→ quote strings');
});

test('numbers must be integers within their bounds', () => {
  for (const value of ['0', '-1', '4294967296', '1.5', 'inf', 'nan']) {
    assert.is(errorsOf(`[gossip]\ninterval_secs = ${value}\n`).length, 1, value);
  }
  assert.is(parseConfig('[gossip]\ninterval_secs = 0x10\n').gossip?.intervalSecs, 16);
});

test('an error in a list points at the invalid element', () => {
  const text = '[gossip]\npeers = [\n  "http://a:1",\n  "http://b:1/x",\n]\n';
  assert.match(
    problems(text)[0] ?? '',
    '4:3 peers is not the base URL of a peer → use "http://b:1"',
  );
  assert.match(
    problems('[tls]\nprotocols = []\n')[0] ?? '',
    /has 0 elements → list 1 to 2 elements/,
  );
  const twice = '[gossip]\npeers = ["http://a:1", "http://a:1"]\n';
  assert.match(problems(twice)[0] ?? '', '2:24 peers has a duplicate element');
});

test('a missing setting points at its section', () => {
  assert.equal(problems('\n[mtc.signing_key]\n'), [
    '2:6 [mtc.signing_key] is missing key_file → add key_file = "data/mtc/key.pem"',
  ]);
});

test('a syntax error has its position, its line and a fix', () => {
  const [error] = errorsOf('a = 1\r\nb = may\r\n');
  assert.equal([error?.line, error?.column], [2, 5]);
  assert.equal(error?.excerpt, ['b = ***', '    ^']);
  assert.match(error?.fix ?? '', /quote strings/);
  assert.match(problems(`a = ${'['.repeat(100)}`)[0] ?? '', /reduce the nesting/);
});

test('a repeated section is to be merged, and a repeated key removed', () => {
  const merge = 'merge the two sections into one';
  for (const [text, fix] of [
    ['[server]\n[server]\n', merge],
    ['[policy.bindings.ca]\n [ policy.bindings.ca ] # again\n', merge],
    ['[ca]\n[ca]\n', `${merge}; for several CAs, use [[ca]]`],
    ['[ca]\n[[ca]]\n', `${merge}; for several CAs, use [[ca]]`],
    ['[gossip]\npeers = []\npeers = []\n', 'remove one of the two definitions'],
  ] as const)
    assert.is(errorsOf(text)[0]?.fix, fix, text);
});

test('characters inserted by a web page or word processor are identified', () => {
  const fixes = [
    ['a\u00a0= 1', 'replace the no-break space (U+00A0) on this line with a regular space'],
    ['a = 1 \u00a0# one', 'replace the no-break space (U+00A0)'],
    ['a = 1\u200b', 'remove the invisible character (U+200B)'],
    ['a = \u201cx\u201d', 'replace the typographic quotation marks (U+201C) on this line with "'],
    ['a = "x\u201d', 'replace the typographic quotation marks (U+201D)'],
    ['a = \u22121', 'replace the typographic dash (U+2212)'],
    ['a = x # \u2013', 'quote strings'],
    ['```toml\na = 1\n```', 'remove the ``` lines'],
  ] as const;
  for (const [text, fix] of fixes) assert.match(errorsOf(text)[0]!.fix, fix);
});

test('an error is drawn with its line and a caret under the value', () => {
  const errors = errorsOf('# é\nbase_url = "https://ca.example/"\n');
  assert.is(
    renderErrors(errors),
    [
      'akamu.toml:2:12: error: base_url ends with a slash',
      ' 2 | base_url = "https://ca.example/"',
      '   |            ^^^^^^^^^^^^^^^^^^^^^',
      '  fix: use "https://ca.example"',
      '',
    ].join('\n'),
  );
});

test('an error excerpt is bounded and cannot inject terminal escape sequences', () => {
  const [colored] = errorsOf('"\\u001b[31m" = 1 # \u202e\u0085\n');
  assert.not.match(renderErrors(errorsOf('x = 1 # \u202e\u0085\n')), /[\u202e\u0085]/);
  assert.not.ok(colored?.message.includes('\u001b'));
  const long = errorsOf(`base_url = "${'x'.repeat(5000)}"\n`);
  assert.ok(
    renderErrors(long)
      .split('\n')
      .every((line) => line.length < 140),
  );
  const many = renderErrors(errorsOf(Array.from({ length: 50 }, (_, i) => `x${i} = 1\n`).join('')));
  assert.match(many, /and 30 more\n$/);
});

test('an empty file gives the defaults, in single-node mode', () => {
  const result = readConfig('', 'akamu.toml');
  assert.ok(result.ok);
  assert.is(result.config.gossip, undefined);
  assert.is(result.config.listenAddr, '127.0.0.1:8443');
  assert.is(result.config.ca.length, 1);
  assert.is(result.config.ca[0]?.isDefault, true);
});

test('the cluster page: [gossip] has its defaults', () => {
  const text =
    '[admin]\nlisten_addr = "0.0.0.0:8081"\n[gossip]\npeers = [\n"http://node2.acme.internal:8081",\n"http://node3.acme.internal:8081",\n]\n';
  assert.equal(parseConfig(text).gossip, {
    peers: ['http://node2.acme.internal:8081', 'http://node3.acme.internal:8081'],
    discovery: false,
    intervalSecs: 15,
    tombstoneTtlSecs: 604800,
    ownershipTtlSecs: 150,
    fanOut: 0,
    durability: 'replicated',
    clockSkewToleranceSecs: 604800,
    gossipEnvelopeMaxAgeSecs: undefined,
    listenAddr: undefined,
    advertiseUrl: undefined,
    nodeName: undefined,
    serveMetrics: false,
    existingCluster: false,
  });
  assert.is(
    parseConfig('[gossip]\ntombstone_ttl_secs = 9000\n').gossip?.clockSkewToleranceSecs,
    9000,
  );
});

test('a derived default follows its source unless it is set explicitly', () => {
  const [ca] = parseConfig('[ca]\nkey_file = "/k/key.pem"\ncert_file = "/c/cert.pem"\n').ca;
  assert.equal([ca?.rootKeyFile, ca?.rootCertFile], ['/k/root-key.pem', '/c/root.pem']);
  assert.is(parseConfig('[ca]\nroot_cert_file = "r"\n').ca[0]?.rootCertFile, 'r');
  assert.is(parseConfig('').database.maxConnections, 1);
  assert.is(parseConfig('[database]\nurl = "postgres://h/d"\n').database.maxConnections, 10);
  const delayOf = (text: string) => parseConfig(text).server.shutdownDelaySecs;
  const delays = ['', '[gossip]', '[gossip]\n[server]\nshutdown_delay_secs = 0'].map(delayOf);
  assert.equal(delays, [0, 5, 0]);
  const text = '[server]\ncaa_identities = ["a.example"]\n';
  assert.equal(parseConfig(text).ca[0]?.caaIdentities, ['a.example']);
  assert.equal(parseConfig(`${text}[ca]\ncaa_identities = []\n`).ca[0]?.caaIdentities, []);
});

test('every setting of a complete configuration has a value or is optional', () => {
  const missing = (table: SettingTable, fields: object): readonly string[] =>
    Object.entries(table).flatMap(([key, setting]) => {
      const value: unknown = Object.entries(fields).find(([name]) => name === fieldName(key))?.[1];
      if (value === undefined) return 'optional' in setting && setting.optional ? [] : [key];
      if (!isSection(setting) || value instanceof Map) return [];
      return [value].flat().flatMap((each) => missing(setting.keys, each as object));
    });
  assert.equal(missing(SCHEMA.keys, parseConfig('[gossip]\n')), []);
});

test('keys of maps are kept as they are', () => {
  const config = parseConfig(`[server.eab_keys]\n"kid.1" = "${KEY}"\n__proto__ = "${KEY}"\n`);
  assert.equal([...config.server.eabKeys.keys()], ['kid.1', '__proto__']);
  const profile =
    '[profiles.providers.local]\ntype = "builtin"\n[profiles.providers.local.profiles.web]\n';
  const { providers } = parseConfig(`${profile}description = "d"\n`).profiles;
  assert.is(providers.get('local')?.profiles.get('web')?.validityDays, undefined);
  assert.equal(providers.get('local')?.profiles.get('web')?.eku, ['server_auth']);
});

test('dns_resolver_addr is one server or a list', () => {
  const servers = (value: string): unknown => {
    const read = readConfig(`[server]\ndns_resolver_addr = ${value}`, 'akamu.toml');
    return read.ok ? read.config.server.dnsResolverAddr : read.errors[0]!.message;
  };
  assert.equal(servers('"10.0.0.1:53"'), ['10.0.0.1:53']);
  assert.equal(servers('["10.0.0.1:53", "[::1]:53"]'), ['10.0.0.1:53', '[::1]:53']);
  assert.match(String(servers('"dns.test:53"')), 'is not a DNS server address');
  assert.match(String(servers('[]')), 'has 0 elements');
});

test.run();
