// `akamu reload` and `akamu config show`: make the running server reread its configuration, and show it.
// Invariant: only the server says what was applied, and no secret is printed.
// Never here: which settings can change at run time (server/config/reload.ts).

import { plainJson, printableData } from '../../../io/printable.ts';
import { problemText } from '../../../io/problem-text.ts';
import { AdminFailure, callRoute } from '../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  textOption,
} from '../../cli/command.ts';
import { definitions, WIDTH } from '../../cli/layout.ts';
import { readRemoteOptions } from '../../cli/remote.ts';
import { reportFailure } from '../../cli/run.ts';
import { findServer, localServer, show } from '../../cli/server-command.ts';
import { type ConfigError, renderErrors } from '../../config/error.ts';
import { loadConfig } from '../../config/load.ts';
import { withCaId } from '../../config/reload.ts';
import { collectWarnings, withoutSettings } from '../../config/warnings.ts';
import type { Reloaded } from '../../node/live-config.ts';
import { DRIFT_FIX } from '../cluster/console/health.ts';

type Success = Extract<Reloaded, { ok: true }>;

/** For a longer value, only the setting's name is shown. */
const MAX_VALUE_CHARACTERS = 48;

export async function reloadServer(values: OptionValues, context: Context): Promise<ExitCode> {
  const own = loadConfig(await context.schema(), textOption(values, 'config'), 'none');
  // The server would find the same errors. Only it can check its external secrets.
  if (!own.ok) return refuse(own.errors, values, context);
  // An empty file has lost the server's address, so we might call a different server.
  const emptied = own.text.trim() === '' ? withoutSettings(own) : undefined;
  if (emptied !== undefined) return refuse([emptied], values, context);
  const config = await findServer(values, context);
  try {
    const response = await callRoute(config, 'POST /admin/reload', {}, 'needRestart');
    const warnings = values.has('json') ? [] : collectWarnings(own);
    const breakage = await breakageOnThisHost(values, context);
    context.stderr(renderErrors([...warnings, ...breakage], 'warning', context.widths?.stderr));
    const nameOf = withCaId(config.remote?.url === undefined ? config.ca : []);
    show(values, context, response, (reloaded) => pageOf(reloaded, nameOf));
    return EXIT.ok;
  } catch (error) {
    const errors = error instanceof AdminFailure ? parseConfigErrors(error.answer) : undefined;
    if (errors === undefined) throw error;
    return refuse(errors, values, context);
  }
}

/** Nothing for another node, whose files and database are not here. */
async function breakageOnThisHost(
  values: OptionValues,
  context: Context,
): Promise<readonly ConfigError[]> {
  if (readRemoteOptions(values, context.env).url !== undefined) return [];
  const loaded = loadConfig(await context.schema(), textOption(values, 'config'), 'database');
  if (!loaded.ok) return [];
  return (await import('./breakage.ts')).reloadWarnings(loaded, localServer(loaded, context));
}

function refuse(errors: readonly ConfigError[], values: OptionValues, context: Context): ExitCode {
  if (values.has('json')) {
    // The source excerpt is left out of JSON output.
    const data = errors.map(({ excerpt: _, ...error }) => error);
    context.print(`${plainJson({ ok: false, mistakes: data })}\n`);
  } else {
    context.stderr(renderErrors(printableData(errors), 'error', context.widths?.stderr));
    reportFailure(['reload'], 'reload failed; the server keeps its current config', context);
  }
  return EXIT.failure;
}

function pageOf(reloaded: Success, nameOf: (key: string) => string): string {
  const { file, changed, needRestart, settingsDrift = [] } = reloaded;
  const now = Object.keys(changed).map((key) => ['applied', setting(nameOf(key), changed[key])]);
  const later = needRestart.map((key) => ['needs a restart', nameOf(key)]);
  const nothing = now.length + later.length === 0 ? [['applied', 'no changes']] : [];
  const drift = settingsDrift.map(({ setting: key, nodes }, index) => {
    const problem = `${key} differs between this node and ${nodes.map(({ url }) => url).join(', ')}`;
    const fix = index === settingsDrift.length - 1 ? DRIFT_FIX : undefined;
    return problemText({ severity: 'warning', problem, fix }, WIDTH);
  });
  const loaded = ['loaded', file ?? 'the built-in defaults'];
  const rows = [loaded, ...now, ...later, ...nothing] as [string, string][];
  return `${definitions(rows, 0).join('\n')}\n${drift.join('')}`;
}

function setting(key: string, value: unknown): string {
  const text = JSON.stringify(value);
  if (value === null) return `${key}: reset to default`;
  return text.length > MAX_VALUE_CHARACTERS ? key : `${key} = ${text}`;
}

function parseConfigErrors(answer: unknown): readonly ConfigError[] | undefined {
  const isRefusal = typeof answer === 'object' && answer !== null && 'mistakes' in answer;
  return isRefusal ? (answer.mistakes as readonly ConfigError[]) : undefined;
}

export async function showConfig(values: OptionValues, context: Context): Promise<void> {
  const server = await findServer(values, context);
  const { config } = await callRoute(server, 'GET /admin/config', {}, 'config');
  const { stringify } = await import('smol-toml');
  show(values, context, config, (settings) => `${stringify(withoutNulls(settings))}`);
}

/** TOML has no null. */
function withoutNulls(value: object): object {
  return JSON.parse(JSON.stringify(value), (_, each) => (each === null ? undefined : each));
}
