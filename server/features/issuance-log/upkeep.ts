// Keeps a node's issuance log open. If the directory of its key is unreadable or unwritable, the
// log pauses and is retried until that is fixed, while everything else keeps running. Invariant:
// signed data is still served during a pause. Never here: problems that need an operator's
// decision, such as which key is right; those abort startup.

import { dirname } from 'node:path';
import type { LogPolicy } from '../../../core/features/issuance-log/contract.ts';
import { assert } from '../../../core/lib/assert.ts';
import type { Failure } from '../../../io/failure.ts';
import type { Log } from '../../../io/log.ts';
import type { ClientTls } from '../../../io/pki/client-tls.ts';
import type { Store } from '../../../io/store/store.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import type { Config } from '../../config/config.ts';
import { FolderError, folderError } from './folder-error.ts';
import type { LogReader } from './log-reader.ts';
import type { LogSigner } from './log-signer.ts';
import { bootstrapLog, type NodeLog, openNodeLog, requireLogKey } from './open.ts';
import { logKeyFile } from './settings.ts';

export interface LogHost {
  readonly config: Config;
  readonly authorities: Map<string, OpenedCa>;
  readonly reader: (log: string) => LogReader | undefined;
  readonly log: Log;
  /** For connections to cosigners. */
  readonly tls?: ClientTls;
}

const AGAIN_MS = 5_000;
const FIX =
  "give the server's user read and write access and the log resumes; or move log-key.pem " +
  'and log-votes to a writable directory, update [mtc.signing_key] key_file, and restart';

export class LogUpkeep {
  readonly #host: LogHost;
  readonly #file: string;
  #opened: NodeLog | undefined;
  #error: FolderError | undefined;
  /** There is no key yet, and this node may create it. */
  #isNew = false;
  #timer: NodeJS.Timeout | undefined;

  /** Opens the log. Throws an OperatorError for problems that abort startup. */
  constructor(host: LogHost) {
    const { config } = host;
    this.#host = host;
    this.#file = logKeyFile(config);
    try {
      requireLogKey(config);
      this.#isNew = !this.#open() && config.mtc.enabled;
    } catch (error) {
      this.#pause(foreseen(error));
    }
  }

  /** The log to serve, even while it is paused. */
  get opened(): NodeLog | undefined {
    return this.#opened;
  }

  /** Those of the cosigners. A pause has its own finding. */
  get failures(): readonly Failure[] {
    return (this.#opened?.cosigners() ?? []).flatMap(({ url, reason, isAhead }) => {
      if (reason === null || isAhead) return [];
      const fix = 'check that cosigner, or remove it from [mtc] cosigners and restart the node';
      return { action: `get the issuance log cosigned by ${url}`, reason, fix };
    });
  }

  /** Undefined while the log is disabled or paused on this node. */
  get policy(): LogPolicy | undefined {
    return this.#error === undefined ? this.#opened?.policy : undefined;
  }

  /**
   * Call once the node has an ID. Creates the key of a new log, and from then on pauses and resumes
   * the log as needed. `changed` applies the new policy.
   */
  async begin(
    signer: LogSigner,
    store: Pick<Store, 'meta'>,
    changed: () => void,
    everyMs: number = AGAIN_MS,
  ): Promise<void> {
    const report = (): void => {
      signer.error = this.#error?.message;
      if (this.#error === undefined) signer.opened = this.#opened;
      changed();
    };
    signer.onError = (error) => {
      this.#pause(folderError(`cannot write to ${dirname(this.#file)}`, error));
      report();
    };
    // Read once, because the engine replaces the store after a failure.
    const node = (await store.meta()).get('node');
    assert(node !== undefined, 'a started node must have an id in its database');
    if (this.#isNew && this.#tryAgain(node, foreseen)) report();
    signer.error = this.#error?.message;
    const check = (): void => {
      if (this.#error === undefined) return;
      if (!this.#tryAgain(node, (error) => folderError('cannot open it', error))) return;
      this.#host.log.info('mtc', 'issuance log resumed', { file: this.#file });
      report();
    };
    this.#timer = setInterval(check, everyMs).unref();
  }

  close(): void {
    clearInterval(this.#timer);
    this.#opened?.close();
  }

  /** `toFolderError` converts an error into a reason to pause, or rethrows it. */
  #tryAgain(node: string, toFolderError: (error: unknown) => FolderError): boolean {
    const { config, log } = this.#host;
    try {
      if (this.#isNew) bootstrapLog(config, node, log);
      this.#isNew = false;
      if (!this.#open()) throw new FolderError(`${this.#file} is missing`);
      this.#error = undefined;
      return true;
    } catch (error) {
      this.#pause(toFolderError(error));
      return false;
    }
  }

  /** False if there is no key. The log is still served if the vote file is unwritable. */
  #open(): boolean {
    const { config, authorities, reader, log, tls } = this.#host;
    this.#opened ??= openNodeLog(config, authorities, reader, log, tls);
    this.#opened?.requireVotes();
    return this.#opened !== undefined;
  }

  /** Pauses the log. Each new reason is logged once. */
  #pause(error: FolderError): void {
    const { message: reason } = error;
    if (reason !== this.#error?.message) {
      const fields = { file: this.#file, reason, fix: FIX };
      this.#host.log.error('mtc', 'issuance log paused on this node', fields);
    }
    this.#error = error;
  }
}

/** Any other error aborts startup. */
function foreseen(error: unknown): FolderError {
  if (error instanceof FolderError) return error;
  throw error;
}
