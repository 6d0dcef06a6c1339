import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json, JsonObject } from '../../lib/json.ts';
import { runs } from '../../testing/property-runs.ts';
import { fillTemplate, type NameTemplate, readTemplate } from './name-template.ts';

function template(text: string): NameTemplate {
  const reading = readTemplate(text);
  if (!reading.ok) throw new Error(`${text} must be valid: ${reading.reason}`);
  return reading.value;
}

function filled(text: string, claims: JsonObject, isPerson = false): string {
  const reading = fillTemplate(template(text), claims, isPerson);
  return reading.ok ? reading.value.value : `refused: ${reading.claim} ${reading.reason}`;
}

test('a template must fix the domain, and keep its claims apart', () => {
  const invalid = {
    'start with': [
      '{a}.example.test',
      'ip:10.0.0.{a}',
      'cn:{a}',
      'upn:{a}@example.test',
      'DNS:a.b',
    ],
    'lower-case domain': [
      ...['dns:{a}example.test', 'dns:{a}-example.test'],
      ...['dns:{a}', 'dns:web.{a}', 'dns:web.x{a}', 'dns:*.{a}.test', 'dns:{a}.Example.test'],
      ...['dns:{}.test', 'dns:{a.test', 'dns:a}.test', 'dns:{{a}}.test', 'dns:{ a }.test'],
      ...['uri:{a}', 'uri:spiffe://{a}/x', 'uri:spiffe://a.test{a}', 'uri:spiffe://{a}.test/x'],
      ...['uri:{a}://a.test/x', 'uri:https://a.test/?q={a}', 'uri:urn:x:{a}', 'uri:a://u@b/{a}'],
      ...['email:{a}', 'email:x@{a}', 'email:x@{a}.test', 'email:{a:user}'],
    ],
    'only a URI': [
      ...[
        'dns:{a:path}.test',
        'email:{a:path}@a.test',
        'uri:a://b/{a:user}',
        'uri:a://b/{a:lower}',
      ],
      'uri:a://b/{a:path}/x/{b:path}',
    ],
    'two claims': [
      'dns:{a}-{b}.test',
      'dns:{a}{b}.test',
      'uri:a://b/{a}.{b}',
      'email:{a}.{b}@a.test',
    ],
    '"': ['dns:{a}..test', 'dns:{a}.1', 'uri:spiffe://a.test/{a}/', 'uri:a://b/../{a}'],
  };
  for (const [reason, texts] of Object.entries(invalid)) {
    for (const text of texts) {
      const reading = readTemplate(text);
      assert.ok(
        !reading.ok && reading.reason.includes(reason),
        `${text}: ${JSON.stringify(reading)}`,
      );
    }
  }
});

test('a value that does not fit is refused, and never repaired', () => {
  const unfit: { [text: string]: Json[] } = {
    'dns:{a}.example.test': ['a.b', 'Web', '*', 'a_b', 'a b', 'a\n', 'ü', '\u212a', '{a}'],
    'uri:spiffe://example.test/{a}': ['a/b', '.', '..', '...', '%2f', 'a?b', 'a#b', 'a:b', 'a\n'],
    'uri:spiffe://example.test/{a:path}': ['/a', 'a/', 'a//b', 'a/../b', 'a/./b', 'a\\b'],
    'email:{a}@example.test': ['a@evil.test', 'a+b', '"a"', 'a,b'],
    'email:{a:user}@example.test': [
      ...['a', 'a@evil.test', 'a@x.example.test', 'a+b@example.test', 'a@example.test.evil.test'],
      ...['a@evil.test@example.test', '@example.test'],
    ],
  };
  for (const [text, values] of Object.entries(unfit)) {
    for (const a of [...values, '', null, true, 1.5, 2 ** 53, {}, [], ['a', 'b'], ['a', null]]) {
      assert.match(filled(text, { a }), /^refused: a must /, `${text} with ${JSON.stringify(a)}`);
    }
    assert.match(filled(text, {}), 'must have exactly one value');
  }
  assert.match(filled('dns:{a}.test', { a: 'a'.repeat(64) }), 'not a valid DNS name');
  assert.match(filled('dns:{constructor}.test', {}), 'must have exactly one value');
});

test('a value is copied as it is, also from a number or a nested claim', () => {
  const claims = {
    id: 42,
    repo: 'Acme/web.app',
    'k8s.io': { ns: 'prod' },
    'https://a.test/t': 'x',
  };
  assert.is(filled('dns:p{id}.{k8s.io.ns}.svc', claims), 'p42.prod.svc');
  assert.is(filled('uri:a://b/{repo:path}/{https://a.test/t}', claims), 'a://b/Acme/web.app/x');
});

test("a claim's name can have a colon, but a mistaken modifier is no such name", () => {
  const claims = { 'cognito:username': 'jane', 'custom:mail': 'jane@a.test' };
  assert.is(filled('email:{cognito:username}@a.test', claims), 'jane@a.test');
  assert.is(filled('email:{custom:mail:user}@a.test', claims), 'jane@a.test');
  assert.not.ok(readTemplate('email:{email:usr}@a.test').ok);
});

test('an email address counts only if it is verified', () => {
  const name = (more: JsonObject) =>
    filled('email:{email:user}@example.test', { email: 'A.b@example.test', ...more });
  assert.is(name({ email_verified: true }), 'A.b@example.test');
  for (const more of [{}, { email_verified: false }, { email_verified: 'false' }]) {
    assert.match(name(more), 'must be one verified address');
  }
});

const AT_WORK = 'email:{a:user}@work.test';

test("only the ASCII case of an address's domain is ignored", () => {
  for (const isPerson of [false, true]) {
    assert.is(filled(AT_WORK, { a: 'Jane@WORK.Test' }, isPerson), 'Jane@work.test');
    // The Kelvin sign and the long s become ASCII letters when their case changes.
    for (const a of ['jane@wor\u212a.test', 'jane@work.te\u017ft', 'jane@work.test.']) {
      assert.match(filled(AT_WORK, { a }, isPerson), 'must be an address at the configured domain');
    }
  }
});

test("a person's mailbox may also have ' and +, and no other name may", () => {
  const ascii = Array.from({ length: 128 }, (_, code) => String.fromCharCode(code));
  const others = [...ascii.filter((each) => !/[a-z\d]/i.test(each)), ...'\u212a\u2019ü'];
  const admitted = (text: string, ending: string, isPerson: boolean) =>
    others
      .filter((each) => fillTemplate(template(text), { a: `x${each}y${ending}` }, isPerson).ok)
      .join('');
  for (const [text, ending, forWorkloads, forPeople] of [
    [AT_WORK, '@work.test', '-._', "'+-._"],
    ['email:{a}@work.test', '', '-._', "'+-._"],
    ['dns:{a}.work.test', '', '-', '-'],
    ['uri:spiffe://work.test/{a}', '', '-._', '-._'],
  ] as const) {
    assert.is(admitted(text, ending, false), forWorkloads, text);
    assert.is(admitted(text, ending, true), forPeople, text);
  }
});

test("a person's mailbox that could pass for structure, or is invalid, is refused", () => {
  for (const user of ['a/b', 'cn=a', '<a>', '"a"', '"a b"', 'a b', ' a', 'a\n', 'a@b', '']) {
    assert.match(
      filled(AT_WORK, { a: `${user}@work.test` }, true),
      /^refused: a must be a name of/,
    );
  }
  for (const user of ['.', '.a', 'a.', 'a..b']) {
    assert.match(filled(AT_WORK, { a: `${user}@work.test` }, true), 'not a valid email address');
  }
});

// With few characters, values often imitate the separators and each other.
const text = (characters: string, minLength = 0) =>
  fc.string({ unit: fc.constantFrom(...characters), minLength, maxLength: 4 });

/** Any valid template with the claims a, b and c. */
const templates = fc
  .oneof(
    shape('dns:', 'x-.', ['', '', ''], '.example.test'),
    shape('uri:spiffe://example.test/', 'x-./', ['', '', ':path'], ''),
    shape('email:', 'x-.', ['', ':user'], '@example.test'),
  )
  .filter((written) => readTemplate(written).ok);

function shape(start: string, characters: string, modifiers: readonly string[], end: string) {
  const part = fc.tuple(text(characters), fc.constantFrom(...modifiers));
  return fc
    .tuple(fc.array(part, { minLength: 1, maxLength: 3 }), text(characters))
    .map(([parts, last]) => {
      const inner = parts.map(([before, modifier], at) => `${before}{${'abc'[at]}${modifier}}`);
      return start + inner.join('') + last + end;
    });
}

const value = fc.oneof(
  { arbitrary: text('xy', 1), weight: 6 },
  { arbitrary: text('x-./', 1), weight: 3 },
  fc
    .tuple(text('x.@', 1), fc.constantFrom('@example.test', '@evil.test'))
    .map((each) => each.join('')),
  text('xX./@:?#%*\\\n\u0000\u212a{}'),
  fc.jsonValue({ maxDepth: 1 }) as fc.Arbitrary<Json>,
);

test('whatever the claims, a name has the structure of its template', async () => {
  let issued = 0;
  const claims = fc.record({ a: value, b: value, c: value });
  const law = fc.property(templates, claims, (written, sent) => {
    const name = fillTemplate(template(written), sent);
    if (!name.ok) return;
    issued++;
    const outline = written.slice(written.indexOf(':') + 1);
    const pattern = outline
      .replace(/\./g, '\\.')
      .replace(/\{\w:path\}/, '[\\w./-]+')
      .replace(/\{\w(?::user)?\}/g, written.startsWith('dns:') ? '[a-z0-9-]+' : '[\\w.-]+');
    assert.ok(written.startsWith(`${name.value.type}:`));
    assert.match(name.value.value, new RegExp(`^${pattern}$`));
    assert.not.match(name.value.value, /\/\.{1,2}(?:\/|$)|[^:]\/\//);
  });
  await fc.assert(law, runs(2_000));
  assert.ok(issued > 0, 'some claims must fit');
});

test('within one template, different values never give the same name', async () => {
  const plain = ['x', 'X', '-', '.', 'x.x', 'x-x', 'x/x', 'x/', 'x/x/x', 'x@example.test'];
  const law = fc.property(
    templates,
    fc.array(text('x-./', 1), { maxLength: 2 }),
    (written, more) => {
      const parsed = template(written);
      const values = [...new Set([...plain, ...more])];
      const combinations = parsed.placeholders.reduce<readonly JsonObject[]>(
        (all, { claim }) =>
          all.flatMap((some) => values.map((each) => ({ ...some, [claim]: each }))),
        [{}],
      );
      const names = combinations.flatMap((claims) => {
        const name = fillTemplate(parsed, claims);
        return name.ok ? name.value.value : [];
      });
      assert.is(new Set(names).size, names.length);
    },
  );
  await fc.assert(law, runs(150));
});

test('different mailboxes never share a name', async () => {
  const domains = ['work.test', 'WORK.test', 'wor\u212a.test', 'x.work.test', 'work.test.'];
  const users = fc.array(text("kK\u212a'+. @", 1), { minLength: 1, maxLength: 30 });
  const written = fc.constantFrom(AT_WORK, 'email:x.{a:user}-x@work.test');
  let issued = 0;
  const law = fc.property(written, users, (each, more) => {
    /** The local part by name. Only the first two domains are the configured one. */
    const owners = new Map<string, string>();
    for (const user of ['k', 'K', 'k+k', "k'k", 'k.k', 'kk', ...more]) {
      for (const domain of domains) {
        const name = fillTemplate(template(each), { a: `${user}@${domain}` }, true);
        if (!name.ok) continue;
        issued++;
        assert.ok(domains.indexOf(domain) < 2, `${domain} must be refused`);
        assert.is(owners.get(name.value.value) ?? user, user);
        owners.set(name.value.value, user);
      }
    }
  });
  await fc.assert(law, runs(200));
  assert.ok(issued > 0, 'some addresses must fit');
});

test.run();
