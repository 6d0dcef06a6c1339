// Adds `existing = true` to a config file that a command has written, for each CA that has its files.

import type { Context } from '../../cli/command.ts';
import { note, requireConfig } from '../../cli/server-command.ts';
import { addSettings } from '../../config/rewrite.ts';
import { missingMarks } from '../ca/existing.ts';

export async function markCas(file: string, context: Context): Promise<void> {
  const { config, text } = requireConfig(await context.schema(), file, 'none');
  const report = (line: string): void => note(context, line);
  addSettings({ file, text, changes: missingMarks(config), report }, config.ca);
}
