// Collects what `akamu config check` finds, and decides which of it is an error.

import { adviceText } from '../../../core/lib/explanation.ts';
import { FileError } from '../../../io/files/operator-file.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import type { FileCheck, FileWarning } from '../../config/file-settings.ts';
import type { Violation } from '../../config/violation.ts';
import { isCredential } from './systemd/system.ts';

type Settings = FileCheck['settings'];

export interface ReportOptions {
  /** Only what prevents a start is an error. */
  readonly isStartOnly?: boolean;
  /** Whether systemd passes credentials to the server; undefined if it is not a known service. */
  readonly hasCredentials?: boolean | undefined;
}

export class CheckReport {
  readonly errors: Violation[] = [];
  readonly warnings: Violation[] = [];
  readonly #options: ReportOptions;

  constructor(options: ReportOptions) {
    this.#options = options;
  }

  get isStartOnly(): boolean {
    return this.#options.isStartOnly === true;
  }

  add(settings: Settings, warning: FileWarning): void {
    const isError = warning.blocksClients && !this.isStartOnly;
    (isError ? this.errors : this.warnings).push(blame(settings, warning));
  }

  /** Runs a step of the start. If that fails, reports why and returns `fallback`. */
  attempt<T, const F>(settings: Settings, step: () => T, fallback: F): T | F {
    try {
      return step();
    } catch (error) {
      if (!(error instanceof OperatorError)) throw error;
      this.fail(settings, error);
      return fallback;
    }
  }

  /** Reports why the start would fail. */
  fail(settings: Settings, error: OperatorError): void {
    const found = blame(settings, { message: error.problem, fix: adviceText(error) }, error.file);
    const { hasCredentials } = this.#options;
    if (!needsCredential(error) || hasCredentials === false) this.errors.push(found);
    else if (hasCredentials === undefined) this.warnings.push(found);
  }
}

/** Prefers the settings that name `file`, which defaults to the file of the first. */
function blame(
  settings: Settings,
  { message, fix }: FileWarning,
  file = settings[0]?.[1],
): Violation {
  const named = settings.filter(([, each]) => each === file);
  return { message, fix, paths: [...named, ...settings].map(([path]) => path) };
}

/** Credentials exist only for the running service. */
function needsCredential(error: unknown): boolean {
  if (!(error instanceof FileError)) return error instanceof Error && needsCredential(error.cause);
  return error.code === 'ENOKEY' || (error.code !== undefined && isCredential(error.file));
}
