// Has outside cosigners sign the checkpoints of this node (c2sp.org/tlog-witness). They are what finds a
// log that was forked with its own key.
// Invariant: the log never waits for them; a checkpoint that they have yet to sign is served without
// their lines. Never here: what is said to them (server/issuance-log/witness.ts).

import type { Config } from '../../io/config/index.ts';
import { trustAnchorIdOf } from '../../io/config/log-settings.ts';
import { decodeText, readFileBytes } from '../../io/files/operator-file.ts';
import type { Log } from '../../io/log.ts';
import { OperatorError } from '../../io/operator-error.ts';
import { printable } from '../../io/printable.ts';
import type { LogReader } from '../../io/store/log-reader.ts';
import { readCheckpoint } from '../issuance-log/checkpoint.ts';
import type { Cosigner } from '../issuance-log/cosignature.ts';
import { readNote } from '../issuance-log/note.ts';
import {
  addCheckpointBody,
  cosignaturesIn,
  growthProof,
  readCosigner,
} from '../issuance-log/witness.ts';
import { PeerClient, type PeerResponse } from '../peer/https-client.ts';

interface Witness {
  readonly url: string;
  readonly cosigner: Cosigner;
  /** How many entries it has seen, as far as it has told. */
  seen: number;
  /** What it has signed last. */
  signed: { readonly size: number; readonly lines: string };
  /** Why it has not signed the next one. */
  fault: string | undefined;
}

/** How far a cosigner has signed, as operators see it. */
export interface CosignerStatus {
  readonly url: string;
  /** Entries of the log that it has signed for, since this node has started. */
  readonly size: number;
  readonly reason: string | null;
}

const LOOK_MS = 10_000;
const TIMEOUT_MS = 15_000;
const MAX_BYTES = 65_536;
const BEHIND = 'the cosigner has seen more of the log than this node';

export class Cosigners {
  readonly #witnesses: readonly Witness[];
  readonly #logId: string;
  readonly #reader: () => LogReader | undefined;
  readonly #log: Log;
  readonly #client = new PeerClient();
  readonly #timer: NodeJS.Timeout;
  #isAsking = false;

  /** `logId`: trust anchor id of the log. Throws an OperatorError for a cosigner nobody can know. */
  constructor(
    { mtc }: Pick<Config, 'mtc'>,
    logId: string,
    reader: () => LogReader | undefined,
    log: Log,
  ) {
    this.#witnesses = mtc.cosigners.flatMap(({ url, cosignerIdCertPem: file, trustAnchorId }) => {
      if (file === undefined) return [];
      const cosigner = cosignerIn(file, trustAnchorId);
      return [{ url, cosigner, seen: 0, signed: { size: 0, lines: '' }, fault: undefined }];
    });
    this.#logId = logId;
    this.#reader = reader;
    this.#log = log;
    this.#timer = setInterval(() => void this.ask(), LOOK_MS).unref();
  }

  /** The lines below a checkpoint of this size, as far as there are any. */
  linesFor(size: number): string {
    const signed = this.#witnesses.filter((witness) => witness.signed.size === size);
    return signed.map((witness) => witness.signed.lines).join('');
  }

  get status(): readonly CosignerStatus[] {
    return this.#witnesses.map(({ url, signed: { size }, fault = null }) => {
      return { url, size, reason: fault };
    });
  }

  /** Has all who have yet to sign it sign the newest checkpoint. */
  async ask(): Promise<void> {
    if (this.#isAsking || this.#witnesses.length === 0) return;
    this.#isAsking = true;
    try {
      const reader = this.#reader();
      const checkpoint = await reader?.checkpoint();
      if (reader === undefined || checkpoint === undefined) return;
      const lacking = this.#witnesses.filter(({ signed }) => signed.size < checkpoint.size);
      await Promise.all(lacking.map((witness) => this.#askOne(witness, reader, checkpoint.note)));
    } catch {
      // The database is away, which others tell of.
    } finally {
      this.#isAsking = false;
    }
  }

  close(): void {
    clearInterval(this.#timer);
    this.#client.close();
  }

  async #askOne(witness: Witness, reader: LogReader, note: string): Promise<void> {
    const fault = await this.#faultOf(witness, reader, note).catch(({ message }) => message);
    const { url } = witness;
    if (fault !== undefined && fault !== witness.fault && fault !== BEHIND) {
      this.#log.warn('mtc', 'cosigner did not sign the log', { url, reason: fault });
    }
    if (fault === undefined && witness.fault !== undefined) {
      this.#log.info('mtc', 'cosigner is signing the log again', { url });
    }
    witness.fault = fault;
  }

  async #faultOf(witness: Witness, reader: LogReader, note: string): Promise<string | undefined> {
    const read = readNote(note);
    const checkpoint = read.ok ? readCheckpoint(read.value.text) : read;
    if (!checkpoint.ok) return checkpoint.reason;
    const { size } = checkpoint.value;
    let answer = await this.#send(witness, reader, size, note);
    if (answer.status === 409) {
      witness.seen = sizeIn(answer) ?? witness.seen;
      if (witness.seen > size) return BEHIND;
      answer = await this.#send(witness, reader, size, note);
    }
    const text = answer.body.toString();
    if (answer.status !== 200) {
      return `it returned HTTP ${answer.status}: ${printable(text.slice(0, 200).split('\n', 1)[0]!)}`;
    }
    const lines = cosignaturesIn(text, witness.cosigner, this.#logId, checkpoint.value);
    if (lines === '') return 'its response is not signed by the key in cosigner_id_cert_pem';
    witness.seen = size;
    witness.signed = { size, lines };
    return undefined;
  }

  async #send(
    { url, seen }: Witness,
    reader: LogReader,
    size: number,
    note: string,
  ): Promise<PeerResponse> {
    // It may have been wrong, or have lost what it had seen: then it says so now.
    const before = Math.min(seen, size);
    const proof = await growthProof(reader, before, size);
    const body = Buffer.from(addCheckpointBody(before, proof, note));
    return this.#client.post({
      url: url.replace(/\/+$/, ''),
      path: '/add-checkpoint',
      headers: { 'Content-Type': 'text/plain; charset=utf-8' },
      body,
      timeoutMs: TIMEOUT_MS,
      maxBytes: MAX_BYTES,
    });
  }
}

/** Throws an OperatorError for a file that lets nobody tell its signatures from others. */
export function cosignerIn(file: string, trustAnchorId: string | undefined): Cosigner {
  const text = decodeText(readFileBytes(file)) ?? '';
  const reading = readCosigner(text, trustAnchorId && trustAnchorIdOf(trustAnchorId));
  if (reading.ok) return reading.value;
  throw new OperatorError(`cosigner_id_cert_pem ${file}: ${reading.reason}`);
}

/** tlog-witness: a 409 says how many entries it has seen. */
function sizeIn({ body }: PeerResponse): number | undefined {
  const text = body.toString().trim();
  return /^\d{1,15}$/.test(text) ? Number(text) : undefined;
}
