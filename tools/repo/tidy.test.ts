// Rules for the code: purity of core/ and sim/, the direction of imports, file names and headers.
// Each failure names the file that breaks the rule.

import { readFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readSource } from '../../sim/cli/scenarios/broken-build.ts';
import { readScenario } from '../../sim/scenario/scenario.ts';
import { applyEdits } from '../../sim/scenario/undo.ts';
import { filesUnder, ROOT, SHIPPED, SOURCES } from './testing/sources.ts';

/** `sim/cli` is the shell of the simulator: files and arguments, but no logic. */
const FOLDERS = ['core', 'io', 'sim/cli', 'sim/play/browser', 'sim', 'server', 'tools'] as const;
type Folder = (typeof FOLDERS)[number];

/** Which folders a folder's shipped code may import. */
const MAY_IMPORT: { readonly [F in Folder]: readonly Folder[] } = {
  core: [],
  io: ['core'],
  sim: ['core'],
  'sim/cli': ['core', 'io', 'sim', 'server'],
  'sim/play/browser': ['sim'],
  server: ['core', 'io'],
  tools: ['core', 'io', 'server', 'sim'],
};

/** The server's only import of the simulator, which `akamu sim` loads on demand. */
const SIM_ENTRY = { path: 'server/program.ts', specifier: '../sim/cli/simulator.ts' } as const;

/** These folders must not depend on the host, so that a seed always gives the same trace. */
const PURE: readonly Folder[] = ['core', 'sim'];
const BANNED =
  /\b(Date\.now|new Date(?!\(\w)|Date(?=\(\))|Temporal|get(?:FullYear|Month|Date|Day|Hours|Minutes|TimezoneOffset)|Math\.random|Math\.(?:sin|cos|tan|exp|log|pow)\b|async|await|Promise|setTimeout|setInterval|setImmediate|queueMicrotask|performance|process\.|localeCompare|toLocale\w+|Intl|WeakRef|structuredClone)\b|from 'node:/;

const PRODUCT = SHIPPED.filter(({ path }) => /^(?:core|io|server)\//.test(path));
const TESTS = SOURCES.filter(({ path }) => path.endsWith('.test.ts'));

test('the source files were found', () => {
  assert.ok(SHIPPED.length > 50, `${SHIPPED.length} files`);
  assert.ok(TESTS.length > 30, `${TESTS.length} tests`);
});

test('core and sim use no clock, randomness, promise or Node.js API', () => {
  const found = SHIPPED.filter(({ path }) => PURE.includes(folderOf(path))).flatMap(
    ({ path, text }) => {
      return codeLines(text).flatMap(([line, number]) => {
        return BANNED.test(line) ? [`${path}:${number}: ${line.trim()}`] : [];
      });
    },
  );
  assert.equal(found, []);
});

test('imports go down the layers only', () => {
  const found = SHIPPED.flatMap(({ path, text }) => {
    const folder = folderOf(path);
    return importsOf(text).flatMap((specifier) => {
      if (!specifier.startsWith('.')) return [];
      const target = relative(ROOT, resolve(ROOT, dirname(path), specifier)).split(
        '/',
      )[0] as Folder;
      const isSimEntry = path === SIM_ENTRY.path && specifier === SIM_ENTRY.specifier;
      const isAllowed = target === folder || MAY_IMPORT[folder].includes(target) || isSimEntry;
      return isAllowed ? [] : [`${path} imports ${specifier}`];
    });
  });
  assert.equal(found, []);
});

test('the independent verifier of the issuance log imports none of our code', () => {
  const names = ['mtc-certificate', 'tiled-log', 'x509-reader'];
  const paths = names.map((name) => `tools/interop/log-verifier/${name}.ts`);
  const verifier = SHIPPED.filter(({ path }) => paths.includes(path));
  assert.is(verifier.length, paths.length);
  const shared = verifier
    .flatMap(({ text }) => importsOf(text))
    .filter((name) => /^\.\.\//.test(name));
  assert.equal(shared, []);
});

test('the server starts without the simulator', () => {
  const text = readFileSync(join(ROOT, SIM_ENTRY.path), 'utf8');
  assert.ok(text.includes(`await import('${SIM_ENTRY.specifier}')`));
  assert.not.match(text, /from '[^']*sim\//);
});

test('shipped code does not import tests or their tools', () => {
  const found = SHIPPED.filter(({ path }) => folderOf(path) !== 'tools').flatMap(
    ({ path, text }) => {
      const bad = importsOf(text).filter((name) =>
        /\.test\.ts|\.contract\.ts|\/testing\//.test(name),
      );
      return bad.map((name) => `${path} imports ${name}`);
    },
  );
  assert.equal(found, []);
});

test('files are nouns in kebab-case, with a header that says what they are', () => {
  const found = SOURCES.flatMap(({ path, text, isTest }) => {
    const name = basename(path).replace(/\.(?:test|fuzz\.test|contract)?\.?ts$/, '');
    const wrong: string[] = [];
    if (!/^[a-z0-9]+(?:[-.][a-z0-9]+)*$/.test(name)) wrong.push(`${path}: name`);
    const start = text.startsWith('#!') ? text.indexOf('\n') + 1 : 0;
    if (!isTest && !text.startsWith('// ', start)) wrong.push(`${path}: no header`);
    return wrong;
  });
  assert.equal(found, []);
});

test('no line of the product is longer than 160 columns', () => {
  const found = PRODUCT.flatMap(({ path, text }) => {
    return text.split('\n').flatMap((line, at) => (line.length > 160 ? `${path}:${at + 1}` : []));
  });
  assert.equal(found, []);
});

test('every exported value is named in another file', () => {
  const files = new Map<string, number>();
  for (const { text } of SOURCES)
    for (const word of new Set(text.match(/\w+/g))) files.set(word, (files.get(word) ?? 0) + 1);
  const found = SOURCES.flatMap(({ path, text }) => {
    const names = text.match(/(?<=^export (?:const|class|(?:async )?function\*?) )\w+/gm) ?? [];
    return names.filter((name) => files.get(name) === 1).map((name) => `${path}: ${name}`);
  });
  assert.equal(found, []);
});

test('every source file that a comment names exists', () => {
  const paths = SOURCES.map(({ path }) => `/${path}`);
  const found = SOURCES.flatMap(({ path, text }) => {
    const comments = text.match(/(?:^| )\/\/ .*|\/\*\* [\s\S]*?\*\/|^ +\* .*/gm) ?? [];
    const names = comments.flatMap((comment) => comment.match(/\w[\w./-]*\.ts\b/g) ?? []);
    const missing = names.filter((name) => !paths.some((other) => other.endsWith(`/${name}`)));
    return missing.map((name) => `${path} names ${name}`);
  });
  assert.equal(found, []);
});

test('every test file runs its tests, and none is silently skipped', () => {
  const found = TESTS.flatMap(({ path, text }) => {
    const wrong: string[] = [];
    if (!/\.run\(\)|^(?:storeContract|onEveryDatabase)\(/m.test(text))
      wrong.push(`${path}: never runs`);
    if (/\b(?:test|suite)\.(?:only|skip)\b/.test(text)) wrong.push(`${path}: only or skip`);
    if (/assert(?:\.ok)?\(true\)/.test(text)) wrong.push(`${path}: an assertion that cannot fail`);
    return wrong;
  });
  assert.equal(found, []);
});

test('no test expects an error from assert.equal, which ignores its message', () => {
  const comparison = /assert\.equal\([^;]*?,[\s[]*new \w*Error\([^()]*\)[\s,\]]*\);/;
  assert.equal(
    SOURCES.filter(({ text }) => comparison.test(text)).map(({ path }) => path),
    [],
  );
});

test('tests get their temporary directories from io/testing/temp-dir.ts', () => {
  const creators = SOURCES.filter(
    ({ isTest, text }) => isTest && /\bmkdtemp(?:Sync)?\(/.test(text),
  );
  assert.equal(
    creators.map(({ path }) => path),
    ['io/testing/temp-dir.ts'],
  );
});

test('every ACME problem type is provoked by a test', () => {
  const table = readFileSync(join(ROOT, 'core/features/acme/web/problem.ts'), 'utf8');
  const types = [...table.matchAll(/^ {2}(\w+): \d{3},$/gm)].map((match) => match[1]!);
  assert.ok(types.length >= 20, 'the table was found');
  const tests = SOURCES.filter(({ isTest }) => isTest)
    .map(({ text }) => text)
    .join('\n');
  // Reported by clients of later drafts or by features that are not there yet.
  const later = new Set(['alreadyReplaced', 'compound', 'rateLimited']);
  const untested = types.filter((type) => !later.has(type) && !tests.includes(type));
  assert.equal(untested, []);
});

test('every limit of the core is used', () => {
  const tables = SHIPPED.map(({ path }) => path).filter((path) => {
    return /^core\/.*\/limits\.ts$/.test(path);
  });
  const table = tables.map((path) => readFileSync(join(ROOT, path), 'utf8')).join('');
  const names = [...table.matchAll(/^ {2}(\w+): [\d_]+,$/gm)].map((match) => match[1]!);
  const unused = names.filter((name) => {
    return !SHIPPED.some(({ path, text }) => {
      return !tables.includes(path) && text.includes(`LIMITS.${name}`);
    });
  });
  assert.equal(unused, []);
});

test('every kept bug has an undo that matches the source', () => {
  const files = filesUnder(join(ROOT, 'scenarios/bugs'), '.toml');
  assert.ok(files.length > 0);
  const stale = files.flatMap((file) => {
    const { undo } = readScenario(readFileSync(file, 'utf8'), file);
    const result = undo === undefined ? 'no [undo] table' : applyEdits(undo.edits, readSource);
    return typeof result === 'string' ? [`${relative(ROOT, file)}: ${result}`] : [];
  });
  assert.equal(stale, []);
});

test('every scenario says why it exists', () => {
  const scenarios = filesUnder(join(ROOT, 'scenarios'), '.toml');
  const silent = scenarios.filter((file) => !/^why = "/m.test(readFileSync(file, 'utf8')));
  assert.equal(silent, []);
});

function folderOf(path: string): Folder {
  const folder = FOLDERS.find((name) => path.startsWith(`${name}/`));
  assert.ok(folder, `${path} is in no known top-level folder`);
  return folder!;
}

/** Lines of code with their numbers, without comments and the contents of strings. */
function codeLines(text: string): [line: string, number: number][] {
  const withoutBlocks = text.replace(/\/\*[\s\S]*?\*\//g, (block) => block.replace(/[^\n]/g, ' '));
  return withoutBlocks.split('\n').map((line, index) => {
    const code = line.replace(/\/\/.*$/, '');
    const isImport = /^\s*(?:import|export)\b|^} from /.test(code);
    return [
      isImport ? code : code.replace(/'(?:[^'\\]|\\.)*'|`(?:[^`\\]|\\.)*`/g, "''"),
      index + 1,
    ];
  });
}

function importsOf(text: string): string[] {
  return [...text.matchAll(/(?:from |import |import\()'([^']+)'/g)].map((match) => match[1]!);
}

test.run();
