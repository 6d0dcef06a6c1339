// Has external cosigners sign this node's checkpoints (c2sp.org/tlog-witness). They detect a log
// that was forked using its own key. Invariant: the log never waits for them; a checkpoint is
// served without the cosignatures that it does not have yet. Never here: the protocol messages
// (server/features/issuance-log/witness.ts).

import { errorMessage } from '../../../core/lib/errors.ts';
import { withContext } from '../../../core/lib/explanation.ts';
import { trimEnd } from '../../../core/lib/text.ts';
import { decodeText, readFileBytes } from '../../../io/files/operator-file.ts';
import type { Log } from '../../../io/log.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { PeerClient, type PeerResponse } from '../../../io/peer/https-client.ts';
import type { ClientTls } from '../../../io/pki/client-tls.ts';
import { explainReading } from '../../../io/pki/x509/refusal.ts';
import { printable } from '../../../io/printable.ts';
import type { Infer } from '../../api/schema.ts';
import type { Config } from '../../config/config.ts';
import type { Cosigner } from './cosignature.ts';
import type { LogReader } from './log-reader.ts';
import { readCheckpoint, readNote } from './note.ts';
import type { COSIGNER } from './schemas.ts';
import { parseTrustAnchorId } from './settings.ts';
import { addCheckpointBody, growthProof, readCosigner, validCosignatures } from './witness.ts';

interface Witness {
  readonly url: string;
  readonly cosigner: Cosigner;
  /** The log size that it last reported having seen. */
  seen: number;
  /** Its latest cosignature. */
  signed: { readonly size: number; readonly lines: string };
  /** Why the last cosigning request failed. */
  lastError?: string | undefined;
  /** It failed only because the cosigner has seen more of the log than this node. */
  isAhead: boolean;
}

export type CosignerStatus = Infer<typeof COSIGNER>;

const CHECK_INTERVAL_MS = 10_000;
const TIMEOUT_MS = 15_000;
const MAX_BYTES = 65_536;
const AHEAD: unique symbol = Symbol('the cosigner has seen more of the log than this node');

export class Cosigners {
  readonly #witnesses: readonly Witness[];
  readonly #logId: string;
  readonly #reader: () => LogReader | undefined;
  readonly #log: Log;
  readonly #client: PeerClient;
  readonly #timer: NodeJS.Timeout;
  #isRequesting = false;

  /** `logId`: the log's trust anchor ID. Throws an OperatorError for an unusable cosigner key. */
  constructor(
    { mtc }: Pick<Config, 'mtc'>,
    logId: string,
    reader: () => LogReader | undefined,
    log: Log,
    tls?: ClientTls,
  ) {
    this.#witnesses = mtc.cosigners.flatMap(({ url, cosignerIdCertPem: file, trustAnchorId }) => {
      if (file === undefined) return [];
      const cosigner = loadCosigner(file, trustAnchorId);
      return { url, cosigner, seen: 0, signed: { size: 0, lines: '' }, isAhead: false };
    });
    this.#client = new PeerClient(tls);
    this.#logId = logId;
    this.#reader = reader;
    this.#log = log;
    this.#timer = setInterval(() => void this.requestCosignatures(), CHECK_INTERVAL_MS).unref();
  }

  /** The cosignature lines, if any, for the checkpoint of this size. */
  linesFor(size: number): string {
    const signed = this.#witnesses.filter((witness) => witness.signed.size === size);
    return signed.map((witness) => witness.signed.lines).join('');
  }

  get status(): readonly CosignerStatus[] {
    return this.#witnesses.map(({ url, signed: { size }, lastError = null, isAhead }) => {
      return { url, size, reason: lastError, isAhead };
    });
  }

  /** Sends the latest checkpoint to every cosigner that has not signed it yet. */
  async requestCosignatures(): Promise<void> {
    if (this.#isRequesting || this.#witnesses.length === 0) return;
    this.#isRequesting = true;
    try {
      const reader = this.#reader();
      const checkpoint = await reader?.checkpoint();
      if (reader === undefined || checkpoint === undefined) return;
      const lacking = this.#witnesses.filter(({ signed }) => signed.size < checkpoint.size);
      await Promise.all(
        lacking.map((witness) => this.#requestCosignature(witness, reader, checkpoint.note)),
      );
    } catch {
      // Database outages are reported elsewhere.
    } finally {
      this.#isRequesting = false;
    }
  }

  close(): void {
    clearInterval(this.#timer);
    this.#client.close();
  }

  async #requestCosignature(witness: Witness, reader: LogReader, note: string): Promise<void> {
    const failure = await this.#tryCosign(witness, reader, note).catch(errorMessage);
    witness.isAhead = failure === AHEAD;
    const error = failure === AHEAD ? AHEAD.description : failure;
    const { url } = witness;
    if (error !== undefined && error !== witness.lastError && !witness.isAhead) {
      this.#log.warn('mtc', 'cosigner did not sign the log', { url, reason: error });
    }
    if (error === undefined && witness.lastError !== undefined) {
      this.#log.info('mtc', 'cosigner is signing the log again', { url });
    }
    witness.lastError = error;
  }

  async #tryCosign(
    witness: Witness,
    reader: LogReader,
    note: string,
  ): Promise<string | typeof AHEAD | undefined> {
    const read = readNote(note);
    const checkpoint = read.ok ? readCheckpoint(read.value.text) : read;
    if (!checkpoint.ok) return checkpoint.reason;
    const { size } = checkpoint.value;
    let answer = await this.#send(witness, reader, size, note);
    if (answer.status === 409) {
      witness.seen = sizeIn(answer) ?? witness.seen;
      if (witness.seen > size) return AHEAD;
      answer = await this.#send(witness, reader, size, note);
    }
    const text = answer.body.toString();
    if (answer.status !== 200) {
      return `it returned HTTP ${answer.status}: ${printable(text.slice(0, 200).split('\n', 1)[0]!)}`;
    }
    const lines = validCosignatures(text, witness.cosigner, this.#logId, checkpoint.value);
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
    // `seen` may be wrong, or the cosigner may have lost its state. If so, it responds with 409.
    const before = Math.min(seen, size);
    const proof = await growthProof(reader, before, size);
    const body = Buffer.from(addCheckpointBody(before, proof, note));
    return this.#client.post({
      url: trimEnd(url, '/'),
      path: '/add-checkpoint',
      headers: { 'Content-Type': 'text/plain; charset=utf-8' },
      body,
      timeoutMs: TIMEOUT_MS,
      maxBytes: MAX_BYTES,
    });
  }
}

/** Loads a cosigner's key. Throws an OperatorError if the file cannot verify its signatures. */
export function loadCosigner(file: string, trustAnchorId: string | undefined): Cosigner {
  const text = decodeText(readFileBytes(file));
  const reading = readCosigner(text, trustAnchorId && parseTrustAnchorId(trustAnchorId));
  if (reading.ok) return reading.value;
  throw new OperatorError(withContext(`cosigner_id_cert_pem ${file}`, explainReading(reading)));
}

/** tlog-witness: the body of a 409 is the log size that the cosigner has seen. */
function sizeIn({ body }: PeerResponse): number | undefined {
  const text = body.toString().trim();
  return /^\d{1,15}$/.test(text) ? Number(text) : undefined;
}
