// What the manual shows: each `akamu` command line is one that the parser takes, and each piece of a
// configuration one that the server takes. Never here: running them (.ci/pages does, for some pages).

import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { COMMANDS } from '../commands.ts';
import { readConfig } from '../testing/config.ts';
import { parseCommandLine } from './command-line.ts';

const ROOT = new URL('../../../', import.meta.url);
const DOCS = readdirSync(new URL('docs', ROOT)).filter((name) => name.endsWith('.md'));
const PAGES = ['README.md', ...DOCS.map((name) => `docs/${name}`)];
const TEXTS = PAGES.map((page) => [page, readFileSync(new URL(page, ROOT), 'utf8')] as const);
/** Words for what readers have to fill in. */
const PLACES = /COMMAND|…/;

function blocksOf(text: string, language: string): readonly string[] {
  const blocks = text.matchAll(new RegExp(`^\`\`\`${language}\\n([\\s\\S]*?)^\`\`\``, 'gm'));
  return [...blocks].map((match) => match[1]!);
}

/** What a shell makes of a line, as far as pages go: up to a comment, a pipe or the next command. */
function argumentsOf(line: string): readonly string[] {
  const words = line.match(/(?:"[^"]*"|'[^']*'|\$\([^)]*\)|[^\s"'$]|\$)+/g) ?? [];
  const end = words.findIndex((word) => /^(?:#|[|&>]|\d?>)/.test(word));
  const own = end < 0 ? words : words.slice(0, end);
  return own.map((word) => word.replaceAll(/["']/g, ''));
}

test('each command that a page shows is one', () => {
  const shown = TEXTS.flatMap(([page, text]) => {
    const lines = blocksOf(text, 'sh').flatMap((block) => {
      return block.replaceAll(/\\\n\s*/g, '').split('\n');
    });
    const inline = [...text.matchAll(/`(akamu [^`]+)`/g)].map((match) => match[1]!);
    return [...lines, ...inline].flatMap((line) => {
      return line.startsWith('akamu ') && !PLACES.test(line.replace(/#.*/, ''))
        ? [[page, line]]
        : [];
    });
  });
  assert.ok(shown.length > 100, 'they were found');
  const wrong = shown.flatMap(([page, line]) => {
    const parsed = parseCommandLine(argumentsOf(line!).slice(1), COMMANDS);
    // In a sentence a command may stand for itself, without what it is about.
    const isWrong = parsed.kind === 'mistake' && !/ needs /.test(parsed.message);
    return isWrong ? [`${page}: ${line}: ${parsed.message}`] : [];
  });
  assert.equal(wrong, []);
});

test('each piece of a configuration that a page shows is taken', () => {
  const shown = TEXTS.flatMap(([page, text]) => {
    return blocksOf(text, 'toml').map((block) => [page, block] as const);
  });
  assert.ok(shown.length > 15, 'they were found');
  const wrong = shown.flatMap(([page, block]) => {
    // Nobody is to copy a key from a page.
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
