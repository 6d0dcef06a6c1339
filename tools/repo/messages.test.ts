// Checks the errors, warnings, findings and help texts in the source. Commands that are put together
// across functions are checked when a test prints them (server/cli/testing/command.ts).

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { commandErrors } from '../../server/cli/testing/printed-commands.ts';
import { findMessages, HOLE, type Message, messagesIn } from './testing/messages.ts';

const MESSAGES = findMessages(/akamu |\{program\}|['"`].*; /);

/** Completion scripts, and labels for key derivation and token objects. */
const NOT_MESSAGES = /^server\/cli\/shells|^io\/(?:peer|pki)\/\S+ (?!command)\w* akamu /;
/** A hole that holds options or a subcommand, and not a single value. */
const PIECE = /(?<=[\w»])«[^»]*»| «[^»]*option[^»]*»|akamu \w+ «[^»]*\.join\([^»]*»/gi;
const COMMAND_LINE =
  /(?:\b(?:akamu|openssl|chown|chmod|scp|mkdir)|«program»|^ --[a-z-]+)(?: (?:«[^»]*»|[\w/=-])+)+/g;
/** The source of a value that may contain spaces or shell syntax. */
const FREE_TEXT = /^[\w.#]*(?:file|path|dir|directory|folder|config|name|subject|kid)$/i;
const PROBLEM_ROLE =
  /^(?:(?:Operator|Ca|Usage|Store|Explained)Error|AdminFailure|warn|printError|problem)$/;
/** Second clauses that describe the problem further. Any other belongs in `fix`. */
const NOT_FIXES = [
  '; no file was written',
  '; «cause»',
  '; a new one is encrypted',
  'from an earlier restore is in the way',
  '; the log contains only leaf certificates',
  '; a new key would start a different log',
  '; --ca default selects',
];

async function parseErrors({ where, role, texts }: Message): Promise<readonly string[]> {
  const lines = texts
    .filter((text) => !NOT_MESSAGES.test(`${where} ${role} ${text}`))
    .map((text) => {
      const filled = text
        .replace(/(?<= )«program»/g, 'akamu')
        .replace(PIECE, '')
        .replace(HOLE, 'VALUE');
      return role === 'command' ? `run: ${filled}` : filled;
    });
  return commandErrors(lines.join('\n'));
}

function unquotedValues({ where, role, texts }: Message): readonly string[] {
  return texts
    .filter((text) => !NOT_MESSAGES.test(`${where} ${role} ${text}`))
    .flatMap((text) => (role === 'command' ? text : (text.match(COMMAND_LINE) ?? [])))
    .filter((command) => [...command.matchAll(HOLE)].some(([, source]) => FREE_TEXT.test(source!)));
}

function punctuatedCommands({ role, texts }: Message): readonly string[] {
  return role === 'command' ? texts.filter((text) => /[,;.:)]$/.test(text)) : [];
}

/** The core's problems are for ACME clients, which get a single string. */
function joinedFixes({ where, role, texts }: Message): readonly string[] {
  if (where.startsWith('core/') || !PROBLEM_ROLE.test(role)) return [];
  return texts
    .map((text) => text.split('\n', 1)[0]!)
    .filter((line) => line.includes('; ') && !NOT_FIXES.some((clause) => line.includes(clause)));
}

for (const [title, check, samples] of [
  [
    'every command in a message parses',
    parseErrors,
    [
      "const fix = 'run akamu cert lst, and try again'",
      "const fix = 'use akamu ca renew --newkey there'",
      "const fix = 'remove it with: akamu node ' + 'remove'",
      "const all = isAll ? ' --al' : ''; const command = 'akamu cert list' + all",
    ],
  ],
  ['paths and names in commands are quoted', unquotedValues, ["f('run: akamu restore ' + file)"]],
  ['no command ends in punctuation', punctuatedCommands, ["f({ command: 'akamu reload)' })"]],
  ['no fix is joined into a problem', joinedFixes, ["new CaError('it is bent; straighten it')"]],
] as const) {
  test(title, async () => {
    const errorsIn = async (messages: readonly Message[]): Promise<readonly string[]> => {
      const found: string[] = [];
      for (const each of messages)
        found.push(...(await check(each)).map((text) => `${each.where}: ${text}`));
      return found;
    };
    for (const sample of samples)
      assert.is((await errorsIn(messagesIn('sample.ts', sample))).length, 1, sample);
    assert.equal([...new Set(await errorsIn(MESSAGES))], []);
  });
}

test.run();
