// A running node's marker: remembers revocations, operators and CA keys outside the database, so
// that the node notices an older or empty one.
// Invariant: the marker follows commits, so a crash never leaves it ahead of the database. It has
// no timer while nothing changes. Accepting a loss forgets neither a CA revocation nor that an
// operator has existed.

import { keyText, NO_EVENT, type StoredRecord } from '../../../../core/crdt/record.ts';
import {
  CA_CHAIN,
  CA_ISSUER,
  CA_REVOCATION,
  type CaRevocation,
  revocationId,
} from '../../../../core/features/ca/records.ts';
import { HAD_OPERATOR } from '../../../../core/features/operators/journal-rule.ts';
import { OPERATOR } from '../../../../core/features/operators/operator.ts';
import { RevokedScan } from '../../../../core/features/revocation/crl-entries.ts';
import { errorMessage } from '../../../../core/lib/errors.ts';
import { CRL_LABEL } from '../../../../core/lib/pem.ts';
import type { Failure } from '../../../../io/failure.ts';
import type { Log } from '../../../../io/log.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { type Batch, type Store, StoreError } from '../../../../io/store/store.ts';
import { scanRecords } from '../../../node/scan-records.ts';
import { keyHash } from '../../ca/authority/history/derive.ts';
import type { Authorities } from '../../ca/issuers.ts';
import type { CaMarker } from '../../ca/marker.ts';
import { MAKE_WRITABLE } from '../../cluster/node-secret.ts';
import { type KeptCrl, keepCrls, saveCrl } from './crl-files.ts';
import {
  entryFor,
  findMissing,
  holds,
  isCurrent,
  MAX_REVOCATIONS,
  type MarkerEntry,
  recordKey,
} from './entries.ts';
import { readMarker, writeMarker } from './file.ts';

const SAVE_EVERY_MS = 1_000;
const RETRY_MS = 10_000;
const ACTION = 'update the marker, so a restore could undo revocations unnoticed';

export class Marker implements CaMarker {
  readonly #file: string | undefined;
  readonly #log: Log;
  /** By record key. */
  readonly #entries: Map<string, MarkerEntry>;
  readonly #caRevocations: Map<string, CaRevocation>;
  #retirements: CaMarker['retirements'];
  #caKeyIds: readonly string[];
  #hadOperator: boolean;
  /** The entries that the database lacks. */
  #missing = new Set<MarkerEntry>();
  /** By issuer ID. */
  readonly #unsavedCrls = new Map<string, Uint8Array>();
  #keptCrls: readonly KeptCrl[] = [];
  #isDirty = false;
  #timer: NodeJS.Timeout | undefined;
  #savedMs = -SAVE_EVERY_MS;
  /** The error of the latest write, if it failed. */
  #error: string | undefined;
  #saving: Promise<unknown> = Promise.resolve();

  /** Without a file, the marker lasts as long as the process. */
  constructor(file: string | undefined, log: Log) {
    const saved = readMarker(file, (message) => log.warn('node', message));
    this.#file = file;
    this.#log = log;
    this.#entries = new Map(saved.entries.map((entry) => [keyOf(entry), entry]));
    this.#caRevocations = new Map(saved.caRevocations.map((each) => [revocationId(each), each]));
    this.#retirements = saved.retirements;
    this.#caKeyIds = saved.caKeyIds;
    this.#hadOperator = saved.hadOperator;
  }

  get failures(): readonly Failure[] {
    if (this.#error === undefined) return [];
    return [{ action: ACTION, reason: this.#error, fix: MAKE_WRITABLE }];
  }

  get caRevocations(): readonly CaRevocation[] {
    return [...this.#caRevocations.values()];
  }

  get retirements(): CaMarker['retirements'] {
    return this.#retirements;
  }

  missing(nowMs: number): readonly MarkerEntry[] {
    return [...this.#missing].filter((entry) => isCurrent(entry, nowMs));
  }

  /** The files of the CRLs that list missing revocations. */
  repairFiles(nowMs: number): readonly string[] {
    const missing = new Set(this.missing(nowMs).map(({ id }) => id));
    return this.#keptCrls
      .filter(({ serials }) => serials.some((serial) => missing.has(serial)))
      .map(({ file }) => file);
  }

  /** Call once the CAs are open. What a deleted CA has left behind is dropped. */
  bind(caKeyIds: readonly string[]): void {
    if (!caKeyIds.some((id) => this.#caKeyIds.includes(id))) {
      this.#entries.clear();
      this.#hadOperator = false;
    }
    this.#caKeyIds = caKeyIds;
  }

  /** Call before every boot of the core: a database server may fail over to an older replica. */
  async compare(store: Store): Promise<void> {
    // Expiry is judged when the result is read, since the clock may be wrong now.
    this.#missing = new Set(await findMissing([...this.#entries.values()], store, 0));
    await this.#keepCrls();
    if (this.#hadOperator && (await store.load([HAD_OPERATOR]))[0] === undefined) {
      const records = [{ ...HAD_OPERATOR, dot: NO_EVENT }];
      await store.commit({ records, forget: [], meta: new Map() });
    }
  }

  /** Adds what was committed just before a crash, or before there was a marker. Never rejects. */
  async catchUp(store: Store): Promise<void> {
    try {
      for (const { name } of [OPERATOR, CA_ISSUER, CA_CHAIN, CA_REVOCATION]) {
        for await (const record of scanRecords(store, name)) this.#note(record);
      }
      const scan = new RevokedScan(Date.now());
      while (scan.query) {
        const page = await store.select(scan.query);
        for (const record of page) this.#note(record);
        scan.advance(page);
      }
    } catch (error) {
      // The node reports a failed database itself, and then boots again.
      if (!(error instanceof StoreError)) this.#warn(errorMessage(error));
    }
  }

  noteCommit({ records, forget }: Batch): void {
    for (const record of records) this.#note(record);
    for (const key of forget) {
      // A node that was away for long drops a deleted operator without ever seeing its tombstone.
      const entry = key.kind === OPERATOR.name ? this.#entries.get(keyText(key)) : undefined;
      if (entry === undefined) continue;
      this.#missing.delete(entry);
      if (!holds(entry, undefined)) this.#drop(entry);
    }
  }

  /** Call with every CRL that this node signs. */
  noteCrl(ca: string, der: Uint8Array): void {
    if (![...this.#entries.values()].some(isRevocation)) return;
    this.#unsavedCrls.set(ca, der);
    this.#scheduleSave();
  }

  /** Keeps one CRL for each retired root. Call whenever the CAs have changed. */
  noteRetirements(authorities: Authorities): void {
    const histories = [...authorities.values()].flatMap(({ history }) => history ?? []);
    for (const { retiredRoots, crls } of histories) {
      for (const root of retiredRoots) {
        const pems = (crls.get(keyHash(root)) ?? [])
          .filter(({ revoked }) => revoked.some(({ serial }) => serial === root.serial))
          .map(({ der }) => toPem(CRL_LABEL, der));
        if (pems[0] === undefined || this.#retirements.some(({ pem }) => pems.includes(pem)))
          continue;
        this.#retirements = [...this.#retirements, { pem: pems[0] }];
        this.#scheduleSave();
      }
    }
  }

  /** Forgets the missing entries. If that cannot be saved, keeps them and resolves to the error. */
  async acceptLoss(): Promise<string | undefined> {
    const lost = [...this.#missing];
    for (const entry of lost) this.#drop(entry);
    const error = await this.flush();
    for (const entry of lost) {
      if (error === undefined) this.#missing.delete(entry);
      else this.#entries.set(keyOf(entry), entry);
    }
    return error;
  }

  /** Saves any changes now. Resolves to the error if that fails. */
  flush(): Promise<string | undefined> {
    const saving = this.#saving.then(async () => {
      clearTimeout(this.#timer);
      this.#timer = undefined;
      if (!this.#isDirty && this.#error === undefined) return undefined;
      const error = await this.#save().then(() => undefined, errorMessage);
      if (error !== undefined && error !== this.#error) this.#warn(error, MAKE_WRITABLE);
      if (error !== undefined) this.#flushIn(RETRY_MS);
      this.#error = error;
      return error;
    });
    this.#saving = saving;
    return saving;
  }

  async #keepCrls(): Promise<void> {
    const lost = new Set([...this.#missing].filter(isRevocation).map(({ id }) => id));
    if (this.#file === undefined || lost.size === 0) return;
    await this.flush();
    try {
      this.#keptCrls = await keepCrls(this.#file, lost);
    } catch (error) {
      this.#warn(errorMessage(error), MAKE_WRITABLE);
    }
  }

  #note(record: StoredRecord): void {
    const entry = entryFor(record);
    if (entry === undefined) return;
    const known = this.#entries.get(keyOf(entry));
    if (known !== undefined) {
      if (!holds(known, record)) {
        this.#missing.add(known);
        return;
      }
      this.#missing.delete(known);
      if (known.type === entry.type) return;
    }
    // A tombstone has no name.
    this.#entries.set(keyOf(entry), { ...entry, label: known?.label ?? entry.label });
    if (record.kind === OPERATOR.name) this.#hadOperator = true;
    if (record.kind === CA_REVOCATION.name) {
      this.#caRevocations.set(record.id, CA_REVOCATION.read(record, 'made'));
    }
    this.#scheduleSave();
  }

  #drop(entry: MarkerEntry): void {
    this.#entries.delete(keyOf(entry));
    this.#scheduleSave();
  }

  #scheduleSave(): void {
    this.#isDirty = true;
    this.#flushIn(Math.max(0, this.#savedMs + SAVE_EVERY_MS - performance.now()));
  }

  #flushIn(delayMs: number): void {
    this.#timer ??= setTimeout(() => void this.flush(), delayMs).unref();
  }

  async #save(): Promise<void> {
    this.#isDirty = false;
    this.#savedMs = performance.now();
    this.#trim(Date.now());
    if (this.#file === undefined) return;
    await writeMarker(this.#file, {
      caKeyIds: this.#caKeyIds,
      hadOperator: this.#hadOperator,
      caRevocations: this.caRevocations,
      retirements: this.#retirements,
      entries: [...this.#entries.values()],
    });
    for (const [ca, der] of [...this.#unsavedCrls]) {
      await saveCrl(this.#file, ca, der);
      if (this.#unsavedCrls.get(ca) === der) this.#unsavedCrls.delete(ca);
    }
  }

  /** Expired certificates go first, and then the oldest revocations. A missing one always stays. */
  #trim(nowMs: number): void {
    const rank = (entry: MarkerEntry) => (isCurrent(entry, nowMs) ? (entry.atMs ?? 0) : -1);
    const surplus = [...this.#entries.values()]
      .filter((entry) => isRevocation(entry) && !this.#missing.has(entry))
      .sort((a, b) => rank(b) - rank(a))
      .slice(MAX_REVOCATIONS);
    for (const entry of surplus) this.#entries.delete(keyOf(entry));
  }

  #warn(reason: string, fix?: string): void {
    this.#log.warn('node', `cannot ${ACTION}`, { file: this.#file, reason, fix });
  }
}

function isRevocation({ type }: MarkerEntry): boolean {
  return type === 'revocation';
}

function keyOf(entry: MarkerEntry): string {
  return keyText(recordKey(entry));
}
