// Replicates what the cluster needs to know of this node's own CA files.
// Invariant: a file that could not be stored is a failure until a later pass stores or omits it.

import { type CaRecords, NO_CA_RECORDS } from '../../../core/features/ca/records.ts';
import type { Failure, Fallible } from '../../../io/failure.ts';
import type { Log } from '../../../io/log.ts';
import type { KeyCopy } from '../../ca/files/ca-files.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { decodeOwner } from './stored-format.ts';

/** Replicates a file of a CA, unless it is stored already. Returns whether it is stored now. */
export type ShareFile = (name: string, file: KeyCopy, records?: CaRecords) => Promise<boolean>;

const FIX = 'fix the error shown, which the node retries, or put the previous CA files back';

export class FileSharer implements Fallible {
  readonly #log: Log;
  #failures: readonly Failure[] = [];

  constructor(log: Log) {
    this.#log = log;
  }

  get failures(): readonly Failure[] {
    return this.#failures;
  }

  /** `shareAll` must offer every file that is due, including those of earlier passes. */
  async pass(
    { command }: Pick<OperatorSide, 'command'>,
    shareAll: (share: ShareFile) => Promise<void>,
  ): Promise<void> {
    const failures = new Map<string, Failure>();
    await shareAll(async (name, { pem, key }, records = NO_CA_RECORDS) => {
      const result = await command({
        kind: 'add-ca-file',
        ca: name,
        pem,
        records,
        ...(key && { key }),
      });
      if (result?.ok) return true;
      const ca = decodeOwner(name).id;
      const action = `replicate a certificate of CA "${ca}"`;
      const reason = result?.error ?? 'the node has stopped';
      if (this.#failures.every((each) => each.action !== action)) {
        this.#log.warn('ca', 'cannot replicate an intermediate certificate', { ca, reason });
      }
      failures.set(ca, { action, reason, fix: FIX });
      return false;
    });
    this.#failures = [...failures.values()];
  }
}
