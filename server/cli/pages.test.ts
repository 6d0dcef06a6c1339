// Every `akamu` command line in the manual must parse, and every config snippet must load.
// Never here: running them (.ci/stages/guide and .ci/stages/pages do, for some pages).

import { readdirSync, readFileSync } from 'node:fs';
import { parse, stringify } from 'smol-toml';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { COMMANDS } from '../commands.ts';
import { isTable } from '../config/check.ts';
import { starterConfig } from '../config/starter.ts';
import { collectWarnings } from '../config/warnings.ts';
import { readConfig } from '../testing/config.ts';
import { parseCommandLine } from './command-line.ts';

const ROOT = new URL('../../', import.meta.url);
const DOCS = readdirSync(new URL('docs', ROOT), { recursive: true, encoding: 'utf8' }).filter(
  (name) => name.endsWith('.md'),
);
const PAGES = ['README.md', ...DOCS.map((name) => `docs/${name}`)];
const TEXTS = PAGES.map((page) => [page, readFileSync(new URL(page, ROOT), 'utf8')] as const);
/** Values for the placeholders that readers fill in. */
const PLACEHOLDERS = /COMMAND|…/;

function blocksOf(text: string, language: string): readonly string[] {
  const blocks = text.matchAll(new RegExp(`^( *)\`\`\`${language}\\n([\\s\\S]*?)^ *\`\`\``, 'gm'));
  return [...blocks].map(([, indent, block]) =>
    block!.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
  );
}

/** Splits a line roughly as a shell would, up to a comment, a pipe or the next command. */
function argumentsOf(line: string): readonly string[] {
  const words = line.match(/(?:"[^"]*"|'[^']*'|\$\([^)]*\)|[^\s"'$]|\$)+/g) ?? [];
  const end = words.findIndex((word) => /^(?:#|[|&>]|\d?>)/.test(word));
  const own = end < 0 ? words : words.slice(0, end);
  return own.map((word) => word.replaceAll(/["']/g, ''));
}

test('every command in the docs is valid', async () => {
  const shown = TEXTS.flatMap(([page, text]) => {
    const lines = blocksOf(text, 'sh').flatMap((block) => {
      const joined = block.replaceAll(/\\\n\s*/g, '');
      return joined.split('\n').map((line) => line.replace(/^\s*(?:sudo )?/, ''));
    });
    const inline = [...text.matchAll(/`(akamu [^`]+)`/g)].map((match) => match[1]!);
    return [...lines, ...inline].flatMap((line) => {
      return line.startsWith('akamu ') && !PLACEHOLDERS.test(line.replace(/#.*/, ''))
        ? [{ page, line, isInline: !lines.includes(line) }]
        : [];
    });
  });
  assert.ok(shown.length > 100, 'they were found');
  const wrong: string[] = [];
  for (const { page, line, isInline } of shown) {
    const parsed = await parseCommandLine(argumentsOf(line).slice(1), COMMANDS);
    if (parsed.kind !== 'mistake') continue;
    // A command mentioned in a sentence may be incomplete.
    if (!isInline || !/^missing | needs a value/.test(parsed.error.message))
      wrong.push(`${page}: ${line}: ${parsed.error.message}`);
  }
  assert.equal(wrong, []);
});

const STARTER = starterConfig({
  host: 'ca.example.com',
  port: 443,
  caName: 'Example CA',
  organization: 'example.com',
  networks: ['10.0.0.0/8'],
  everywhere: '::',
});

/** Merges tables. As in a file, a repeated `[[header]]` adds a table, and `[ca]` edits the first. */
function merge(base: unknown, added: unknown): unknown {
  if (Array.isArray(base) && base.some(isTable)) {
    return Array.isArray(added) ? [...base, ...added] : base.with(0, merge(base[0], added));
  }
  if (!isTable(base) || !isTable(added)) return added;
  const entries = Object.entries(added).map(([key, value]) => [key, merge(base[key], value)]);
  return { ...base, ...Object.fromEntries(entries) };
}

/**
 * The errors and warnings once a reader has added `snippet` to the file that `init` writes. A snippet
 * that starts with a path is a whole file.
 */
function checkSnippet(snippet: string, earlier = ''): readonly string[] {
  const parts = snippet
    .replaceAll(/^# In \[+([\w.]+)\]+:$/gm, '[$1]')
    .split('# At the end of the file:');
  const base = snippet.startsWith('# /') ? '' : STARTER;
  const tables = [base, earlier, ...parts].map((part) => parse(part));
  const text = stringify(tables.reduce<unknown>(merge, {}));
  const read = readConfig(text, 'akamu.toml', 'none');
  const found = read.ok ? collectWarnings({ ...read, text, file: 'akamu.toml' }) : read.errors;
  return found.map(({ message }) => message);
}

test('a snippet fails if it adds a CA by accident, or names a port that init does not use', () => {
  const setting = 'ocsp_url = "http://ca.example.com/ca/ocsp"';
  assert.equal(checkSnippet(`# In [[ca]]:\n${setting}`), []);
  assert.not.equal(checkSnippet(`[[ca]]\n${setting}`), []);
  assert.not.equal(checkSnippet(`# In [[ca]]:\n${setting.replace('.com', '.com:8080')}`), []);
});

test('every config snippet in the docs can be added to the file that init writes', () => {
  const shown = TEXTS.flatMap(([page, text]) => {
    // That page's first snippet has the CA and the section that the others use.
    const [first] = page === 'docs/topics/people.md' ? blocksOf(text, 'toml') : [];
    return blocksOf(text, 'toml').map(
      (block) => [page, block, block === first ? '' : first] as const,
    );
  });
  assert.ok(shown.length > 15, 'they were found');
  const wrong = shown.flatMap(([page, block, earlier]) => {
    return checkSnippet(block, earlier).map((message) => `${page}: ${message}`);
  });
  assert.equal(wrong, []);
});

test.run();
