// Every `akamu` command line in the manual must parse, and every config snippet must load.
// Never here: running them (.ci/pages does, for some pages).

import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { COMMANDS } from '../commands.ts';
import { readConfig } from '../testing/config.ts';
import { parseCommandLine } from './command-line.ts';

const ROOT = new URL('../../../', import.meta.url);
const DOCS = readdirSync(new URL('docs', ROOT), { recursive: true, encoding: 'utf8' }).filter(
  (name) => name.endsWith('.md'),
);
const PAGES = ['README.md', ...DOCS.map((name) => `docs/${name}`)];
const TEXTS = PAGES.map((page) => [page, readFileSync(new URL(page, ROOT), 'utf8')] as const);
/** Values for the placeholders that readers fill in. */
const PLACEHOLDERS = /COMMAND|…/;

function blocksOf(text: string, language: string): readonly string[] {
  const blocks = text.matchAll(new RegExp(`^\`\`\`${language}\\n([\\s\\S]*?)^\`\`\``, 'gm'));
  return [...blocks].map((match) => match[1]!);
}

/** Splits a line roughly as a shell would, up to a comment, a pipe or the next command. */
function argumentsOf(line: string): readonly string[] {
  const words = line.match(/(?:"[^"]*"|'[^']*'|\$\([^)]*\)|[^\s"'$]|\$)+/g) ?? [];
  const end = words.findIndex((word) => /^(?:#|[|&>]|\d?>)/.test(word));
  const own = end < 0 ? words : words.slice(0, end);
  return own.map((word) => word.replaceAll(/["']/g, ''));
}

test('every command in the docs is valid', () => {
  const shown = TEXTS.flatMap(([page, text]) => {
    const lines = blocksOf(text, 'sh').flatMap((block) => {
      return block.replaceAll(/\\\n\s*/g, '').split('\n');
    });
    const inline = [...text.matchAll(/`(akamu [^`]+)`/g)].map((match) => match[1]!);
    return [...lines, ...inline].flatMap((line) => {
      return line.startsWith('akamu ') && !PLACEHOLDERS.test(line.replace(/#.*/, ''))
        ? [[page, line]]
        : [];
    });
  });
  assert.ok(shown.length > 100, 'they were found');
  const wrong = shown.flatMap(([page, line]) => {
    const parsed = parseCommandLine(argumentsOf(line!).slice(1), COMMANDS);
    // A command mentioned in a sentence may omit its argument.
    const isWrong = parsed.kind === 'mistake' && !/ needs /.test(parsed.message);
    return isWrong ? [`${page}: ${line}: ${parsed.message}`] : [];
  });
  assert.equal(wrong, []);
});

test('every config snippet in the docs is accepted', () => {
  const shown = TEXTS.flatMap(([page, text]) => {
    return blocksOf(text, 'toml').map((block) => [page, block] as const);
  });
  assert.ok(shown.length > 15, 'they were found');
  const wrong = shown.flatMap(([page, block]) => {
    // Readers must not be able to copy a working key from the docs.
    const read = readConfig(
      block.replaceAll(/"(?:the|another) key"/g, `"${'A'.repeat(43)}"`),
      page,
      'none',
    );
    return read.ok ? [] : read.errors.map(({ message }) => `${page}: ${message}`);
  });
  assert.equal(wrong, []);
});

test.run();
