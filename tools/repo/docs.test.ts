// Checks the docs against the code: links, log lines, file names, scripts, dependencies.

import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { BENCHMARKS, parseInvocation } from '../benchmark/command-line.ts';
import { filesUnder, ROOT, SHIPPED, SOURCES } from './testing/sources.ts';

const PAGES: readonly string[] = [
  'README.md',
  '.github/CONTRIBUTING.md',
  '.github/SECURITY.md',
  'scenarios/README.md',
  ...readdirSync(join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name}`),
];

/** The pages for operators. */
const MANUAL = PAGES.filter((page) => /^docs\/(guide|topics|reference)\//.test(page));

const INDEXES = PAGES.filter((page) => /^docs\/.*README\.md$/.test(page));

test('links between pages resolve', () => {
  const dead = PAGES.flatMap((page) => {
    return linksOf(page).flatMap((link) => (exists(page, link) ? [] : [`${page}: ${link}`]));
  });
  assert.equal(dead, []);
});

test('the README lists the guide, and the indexes list every page', () => {
  const unlisted = (folder: string, lists: readonly string[]) => {
    const listed = lists.flatMap((page) => linksOf(page).map((link) => join(dirname(page), link)));
    const known = new Set([...listed, ...lists]);
    return PAGES.filter((page) => page.startsWith(folder) && !known.has(page));
  };
  assert.equal(unlisted('docs/guide/', ['README.md']), []);
  assert.equal(unlisted('docs/', INDEXES), []);
});

test("the manual's examples reach the CA on ports 443 and 80", () => {
  const others = MANUAL.filter((page) => {
    return /ca\.example\.com\D(8443|8080)/.test(readFileSync(join(ROOT, page), 'utf8'));
  });
  assert.equal(others, []);
});

test('the manual does not link to the pages for contributors', () => {
  assert.ok(MANUAL.length > 20, 'the pages must be found');
  const links = MANUAL.flatMap((page) => {
    const inward = linksOf(page).filter((link) => isForContributors(join(dirname(page), link)));
    return inward.map((link) => `${page}: ${link}`);
  });
  assert.equal(links, []);
});

test('no command in the README or the manual is followed by a comment, which zsh would pass to it', () => {
  const blocks = ['README.md', ...MANUAL].flatMap((page) => {
    const text = readFileSync(join(ROOT, page), 'utf8');
    return [...text.matchAll(/^ *```sh\n([\s\S]*?)^ *```/gm)].map(([, code]) => ({ page, code }));
  });
  assert.ok(blocks.length > 50, 'the blocks must be found');
  const comments = blocks.flatMap(({ page, code }) => {
    return trailingComments(code!).map((comment) => `${page}: ${comment}`);
  });
  assert.equal(comments, []);
});

test('a # is a trailing comment only after a command, and outside quotes and here-documents', () => {
  const code = [
    "# The CA's files:",
    'ls \'a #1\' "b #2" https://example.com/#3 # first',
    "cat >file <<'EOF'",
    'key = 1 # TOML',
    'EOF',
    "akamu status   # it's second",
  ];
  assert.equal(trailingComments(code.join('\n')), ['# first', "# it's second"]);
});

const textsUnder = (...folders: string[]) =>
  folders
    .flatMap((folder) => filesUnder(join(ROOT, folder), ''))
    .filter((path) => statSync(path).isFile())
    .map((path) => ({ path, text: readFileSync(path, 'utf8') }));

test('files of .ci/ that its scripts and the docs name exist', () => {
  const named = textsUnder('.ci', 'docs').flatMap(({ text }) => {
    return text.match(/\.ci\/[\w/.-]*\w/g) ?? [];
  });
  assert.ok(named.length > 20, 'they were found');
  assert.equal(
    named.filter((path) => !existsSync(join(ROOT, path))),
    [],
  );
});

test('pages and anchors named in the source, deploy/ and .ci/ exist', () => {
  const named = [...SOURCES, ...textsUnder('deploy', '.ci')].flatMap(({ path, text }) => {
    return [...text.matchAll(/\bdocs\/[\w/-]+\.md(?:#[\w-]+)?/g)].map(([link]) => ({ path, link }));
  });
  assert.ok(named.length > 20, 'they were found');
  assert.equal(
    named.filter(({ link }) => !exists('README.md', link)),
    [],
  );
});

test('the README is at most 120 lines long', () => {
  const lines = readFileSync(join(ROOT, 'README.md'), 'utf8').trimEnd().split('\n');
  assert.ok(lines.length <= 120, `${lines.length} lines`);
});

test('log lines in the troubleshooting tables exist in the code', () => {
  const page = readFileSync(join(ROOT, 'docs/topics/troubleshooting.md'), 'utf8');
  const log = readFileSync(join(ROOT, 'docs/topics/issuance-log.md'), 'utf8');
  const own = page.slice(page.indexOf('## `/readyz`')) + log.slice(log.indexOf('## Log messages'));
  const lines = [...own.matchAll(/^\| `([^`]+)` \|/gm)].map((match) => match[1]!);
  assert.ok(lines.length > 10, 'the tables were found');
  const code = SHIPPED.map(({ text }) => text).join('\n');
  assert.equal(
    lines.filter((line) => !code.includes(line)),
    [],
  );
});

test('files mentioned in the contributor docs exist', () => {
  const lost = PAGES.filter(isForContributors).flatMap((page) => {
    const named = readFileSync(join(ROOT, page), 'utf8').matchAll(/`([\w./-]+\.ts)[`,]/g);
    const found = [...named].map((match) => match[1]!);
    return found.filter((file) => !isSource(file)).map((file) => `${page}: ${file}`);
  });
  assert.equal(lost, []);
});

test('npm scripts mentioned in the docs exist', () => {
  const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  const lost = PAGES.flatMap((page) => {
    const named = readFileSync(join(ROOT, page), 'utf8').matchAll(/npm run (?:--\S+ )*([\w:-]+)/g);
    return [...named].filter(([, name]) => !Object.hasOwn(scripts, name!)).map(([it]) => it);
  });
  assert.equal(lost, []);
});

test('the contributor docs justify every dependency', () => {
  const { dependencies, optionalDependencies, devDependencies } = JSON.parse(
    readFileSync(join(ROOT, 'package.json'), 'utf8'),
  );
  const reasons = readFileSync(join(ROOT, 'docs/internals/reference/dependencies.md'), 'utf8');
  const names = Object.keys({ ...dependencies, ...optionalDependencies, ...devDependencies });
  assert.ok(names.length > 5, 'there are some');
  assert.equal(
    names.filter((name) => !new RegExp(`^\\| [^|]*${name}\\b`, 'm').test(reasons)),
    [],
  );
});

test('every benchmark is named beside a figure, and the commands in tables of figures are valid', () => {
  const pages = ['docs/reference/performance.md', 'docs/internals/topics/benchmarks.md'];
  const lines = pages.flatMap((page) => readFileSync(join(ROOT, page), 'utf8').split('\n'));
  const figures = lines.filter((line) => /\d/.test(line.replace(/`[^`]*`/g, ''))).join('\n');
  const unused = BENCHMARKS.map(({ name }) => name).filter((name) => {
    return !figures.includes(`\`${name}\``) && !figures.includes(`\`${name} --`);
  });
  assert.equal(unused, []);
  const commands = [...figures.matchAll(/\| `([a-z]+(?: --[^`]+)?)` \|$/gm)];
  assert.ok(commands.length > 10, 'the tables must be found');
  for (const [, command] of commands) assert.ok(parseInvocation(command!.split(' ')));
});

test('the example of the state machines prints what its page shows', () => {
  const page = readFileSync(join(ROOT, 'docs/internals/reference/state-machines.md'), 'utf8');
  const [input, shown] = ['js', 'text'].map((language) => {
    return page.split(`\`\`\`${language}\n`)[1]!.split('```')[0]!;
  });
  const options = { cwd: ROOT, input, encoding: 'utf8' } as const;
  assert.is(execFileSync(process.execPath, ['--input-type=module'], options), shown);
});

function isForContributors(path: string): boolean {
  return path.startsWith('docs/internals');
}

/** The comments in shell code that share a line with a command. */
function trailingComments(code: string): string[] {
  // Matching whole-line comments, here-documents and quoted text first skips any # inside them.
  const tokens =
    /^ *#.*|<<-?['"]?(\w+)[^#\n]*\n[\s\S]*?^\s*\1$|'[^']*'|"(?:\\[\s\S]|[^"\\])*"|\\.|[ \t](#.*)/gm;
  return [...code.matchAll(tokens)].flatMap(([, , comment]) => comment ?? []);
}

/** Whether a source file has this name, with or without the folders above it. */
function isSource(name: string): boolean {
  const isHere = SOURCES.some(({ path }) => path === name || path.endsWith(`/${name}`));
  return isHere || existsSync(join(ROOT, name));
}

/** The targets of a page's links, excluding external ones. */
function linksOf(page: string): string[] {
  const text = readFileSync(join(ROOT, page), 'utf8').replace(/^```[\s\S]*?^```/gm, '');
  const links = [...text.matchAll(/\]\(([^)\s]+)\)/g)].map((match) => match[1]!);
  return links.filter((link) => !/^[a-z]+:/.test(link));
}

/** Whether the file exists and, if the link has an anchor, contains that heading. */
function exists(page: string, link: string): boolean {
  const [path = '', section] = link.split('#');
  const file = path === '' ? join(ROOT, page) : resolve(ROOT, dirname(page), path);
  if (!existsSync(file)) return false;
  if (section === undefined) return true;
  return [...readFileSync(file, 'utf8').matchAll(/^#+ (.+)$/gm)].some((heading) => {
    const plain = heading[1]!.toLowerCase().replace(/[^\p{L}\p{N}\s_-]/gu, '');
    return plain.replaceAll(' ', '-') === section;
  });
}

test.run();
