// `akamu cert import`: finds the files, and reports the outcome. importer.ts sends them.

import { existsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { withDetails } from '../../../../core/lib/explanation.ts';
import { systemError } from '../../../../io/files/operator-file.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { printableData } from '../../../../io/printable.ts';
import { AdminFailure, requireAllowed } from '../../../cli/admin-client.ts';
import {
  type Context,
  type OptionValues,
  operatorPath,
  repeatedOption,
  textOption,
  UsageError,
} from '../../../cli/command.ts';
import { withStatusLine } from '../../../cli/progress.ts';
import { findServer, printError, report, warn } from '../../../cli/server-command.ts';
import { Importer } from './importer.ts';
import { Summary, summaryText } from './summary.ts';

export async function importPaths(values: OptionValues, context: Context): Promise<void> {
  const paths = repeatedOption(values, 'PATH').map((path) => operatorPath(context, path));
  // A mistyped path fails before anything is imported.
  const directories = new Set(paths.filter(isDirectory));
  const indexIssuer = textOption(values, 'trust-index');
  if (indexIssuer !== undefined && (paths.length > 1 || directories.size > 0)) {
    throw new UsageError({
      problem: '--trust-index needs one index.txt, by itself',
      fix: 'import the rest first',
    });
  }
  const server = await findServer(values, context);
  await requireAllowed(server, 'POST', '/admin/import/certs');
  const summary = new Summary(values.has('dry-run'));
  try {
    await withStatusLine(context, async (draw) => {
      const importer = new Importer(server, summary, draw);
      for (const path of paths) {
        await (directories.has(path) ? importer.addDirectory(path) : importer.addFile(path));
      }
      await importer.finish(paths, indexIssuer);
    });
  } catch (error) {
    if (!(error instanceof AdminFailure) || error.status === 400) throw error;
    throw new AdminFailure(withDetails(error, 'The import did not finish. It is safe to repeat.'));
  }
  warnOfUnreadIndex(summary, paths);
  report(values, context, summary, summaryText);
  if (!values.has('json')) {
    for (const warning of summary.warnings) warn(context, printableData(warning));
    for (const error of summary.errors) printError(context, printableData(error));
  }
  if (summary.failure !== undefined) throw new OperatorError(summary.failure);
}

/** `openssl ca` and easy-rsa keep index.txt one level above the certificates. */
function warnOfUnreadIndex(summary: Summary, paths: readonly string[]): void {
  if (summary.indexFiles.length > 0 || summary.certificates.imported === 0) return;
  const folders = paths.flatMap((path) => {
    if (path === '-') return [];
    return isDirectory(path) ? [join(path, '..')] : [dirname(path), join(path, '../..')];
  });
  const file = [...new Set(folders)].map((each) => join(each, 'index.txt')).find(existsSync);
  if (file === undefined) return;
  summary.warn({
    problem: `${file} may have revocations that no CRL has yet`,
    fix: 'import it too',
  });
}

function isDirectory(path: string): boolean {
  try {
    return path !== '-' && statSync(path).isDirectory();
  } catch (error) {
    throw systemError(path, error as NodeJS.ErrnoException);
  }
}
