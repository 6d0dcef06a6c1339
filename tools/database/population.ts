// Generates records for a large database: copies of a real account, authorization, order and
// certificate, in which everything that is random in a real one (ids, keys, key identifiers, serial
// numbers, tokens, hashes, signatures) is random too, so that they compress as real ones do.
// Invariant: the same seed gives the same records. They match the output of the core's `write`,
// with unique dots and a digest that includes them.

import { createCipheriv } from 'node:crypto';
import type { KeyedHash } from '../../core/crdt/digest.ts';
import type { StoredRecord } from '../../core/crdt/record.ts';
import { type Change, type ReplicaState, write } from '../../core/crdt/replica.ts';
import { IMPORTED } from '../../core/features/ca/imported.ts';
import { fromBase64, fromBase64Url, toBase64, toBase64Url, toHex } from '../../core/lib/bytes.ts';
import type { Json } from '../../core/lib/json.ts';
import { readCertificate } from '../../io/pki/x509/certificate.ts';
import { DerTemplate } from './der-template.ts';

/** One real record of each kind, all from one issuance. */
export interface Models {
  readonly account: StoredRecord;
  readonly authorization: StoredRecord;
  readonly order: StoredRecord;
  readonly certificate: StoredRecord;
}

export interface PopulationOptions {
  readonly models: Models;
  /** How many records; three for an issuance, and an account for each hundred issuances. */
  readonly count: number;
  /** Whether every certificate is revoked, as superseded. */
  readonly isRevoked?: boolean;
  /**
   * In place of recent issuances: valid, revoked and imported certificates in turn, whose expiries are
   * spread over the model's lifetime. Their orders and authorizations have been removed.
   */
  readonly isMixed?: boolean;
  readonly seed: number;
  /** When the last record was created, in Unix ms. The others span the preceding hours. */
  readonly nowMs: number;
}

type Object = { readonly [name: string]: Json };
type Fields = StoredRecord['fields'];
type Variant = (typeof VARIANTS)[number];

const VARIANTS = ['valid', 'revoked', 'imported'] as const;
const ISSUANCES_PER_ACCOUNT = 100;
/** Less than a day, after which orders expire. */
const SPAN_MS = 20 * 3_600_000;
const LIFETIME_MS = 86_400_000;
/** Sequence numbers that an issuance uses up on versions that are later overwritten. */
const EVENTS_PER_ISSUANCE = 7;
const BATCH_ISSUANCES = 1_000;
/** The number of digits in a name, so that all names have the same length. */
const NAME_DIGITS = 9;

/** The DNS name for an issuance. The model records should use one of these. */
export function nameOf(number: number): string {
  return `n${String(number).padStart(NAME_DIGITS, '0')}.bench.test`;
}

export interface Filled {
  readonly state: ReplicaState;
  readonly records: readonly StoredRecord[];
}

/** Batches of records, each with the replica after it. */
export function* populate(
  options: PopulationOptions,
  start: ReplicaState,
  hash: KeyedHash,
): Generator<Filled> {
  const factory = new RecordFactory(options);
  let state = start;
  let left = options.count;
  while (left > 0) {
    const records: StoredRecord[] = [];
    for (let i = 0; i < BATCH_ISSUANCES && left > 0; i++) {
      const changes = factory.next().slice(0, left);
      left -= changes.length;
      const written = write({ ...state, seq: state.seq + EVENTS_PER_ISSUANCE - 3 }, hash, changes);
      state = written.state;
      records.push(...written.put);
    }
    yield { state, records };
  }
}

class RecordFactory {
  readonly #models: Models;
  readonly #random: RandomBytes;
  readonly #firstMs: number;
  readonly #stepMs: number;
  readonly #csr: DerTemplate;
  readonly #der: DerTemplate;
  readonly #isRevoked: boolean;
  readonly #isMixed: boolean;
  #createdCount = 0;
  #account = '';

  constructor({
    models,
    count,
    seed,
    nowMs,
    isRevoked = false,
    isMixed = false,
  }: PopulationOptions) {
    this.#isRevoked = isRevoked;
    this.#isMixed = isMixed;
    this.#models = models;
    this.#random = new RandomBytes(seed);
    const spanMs = isMixed ? lifetimeMsOf(models.certificate) : SPAN_MS;
    const lastMs = isMixed ? Number(valueOf(models.certificate, 'made')['notBeforeMs']) : nowMs;
    this.#firstMs = lastMs - spanMs;
    this.#stepMs = spanMs / Math.max(1, isMixed ? count : count / 3);
    const order = valueOf(models.order, 'made');
    const name = (order['identifiers'] as readonly Object[])[0]!['value'] as string;
    const csr = valueOf(models.order, 'csr')['csr'] as string;
    const der = valueOf(models.certificate, 'made')['der'] as string;
    const serial = models.certificate.id;
    this.#csr = new DerTemplate(fromBase64Url(csr)!, { name });
    this.#der = new DerTemplate(fromBase64(der)!, { name, serial });
  }

  /** The records of one more issuance, in the order in which they are last written. */
  next(): readonly Change[] {
    const createdMs = Math.floor(this.#firstMs + this.#createdCount * this.#stepMs);
    const accounts =
      this.#createdCount % ISSUANCES_PER_ACCOUNT === 0 ? [this.#newAccount(createdMs)] : [];
    const variant = VARIANTS[this.#isMixed ? this.#createdCount % 3 : Number(this.#isRevoked)]!;
    const issuance = this.#issuance(createdMs, nameOf(this.#createdCount++), variant);
    return [
      ...accounts,
      ...issuance.filter(({ kind }) => !this.#isMixed || kind === 'certificate'),
    ];
  }

  #newAccount(createdMs: number): Change {
    const { account } = this.#models;
    this.#account = this.#id(20);
    const jwk = valueOf(account, 'key')['jwk'] as Object;
    const key = {
      thumbprint: this.#id(32),
      spkiHash: this.#id(32),
      jwk: { ...jwk, x: this.#id(32), y: this.#id(32) },
    };
    const at = (field: string): Object => stamped(account, field, createdMs);
    const fields: Fields = {
      ...account.fields,
      made: { ...at('made'), value: { createdMs } },
      key: { ...at('key'), value: key },
      contact: at('contact'),
      terms: at('terms'),
    };
    return { kind: 'account', id: this.#account, before: undefined, fields };
  }

  #issuance(createdMs: number, name: string, variant: Variant): readonly Change[] {
    const { authorization, order, certificate } = this.#models;
    const authorizationId = this.#id(16);
    const orderId = this.#id(16);
    const serial = this.#random.take(this.#der.serialBytes);
    // A positive INTEGER of exactly this many bytes.
    serial[0] = (serial[0]! & 0x7f) | 0x40;
    const serialHex = toHex(serial);
    const point = this.#random.take(64);
    const identifier = { type: 'dns', value: name };
    const times = { createdMs, expiresMs: createdMs + LIFETIME_MS };
    const account = this.#account;
    const provedMs = createdMs + 15;
    const issuedMs = createdMs + 22;
    const notBeforeMs = 1000 * Math.floor(createdMs / 1000);
    const notAfterMs = notBeforeMs + lifetimeMsOf(certificate);
    const parts = { name, point, random: (length: number) => this.#random.take(length) };
    const der = this.#der.fill({ ...parts, serial, times: [notBeforeMs, notAfterMs] });
    const csr = this.#csr.fill(parts);
    const first = (record: StoredRecord, field: string, ms: number, value: Object): Object => ({
      ...stamped(record, field, ms),
      value: { ...valueOf(record, field), ...value },
    });
    const token = this.#id(33);
    const identifiers = [identifier];
    return [
      change('authorization', authorizationId, authorization, {
        made: first(authorization, 'made', createdMs, { account, identifier, token, ...times }),
        owner: owner(authorization, createdMs + 8),
        validated: first(authorization, 'validated', provedMs, { atMs: provedMs }),
      }),
      change('certificate', serialHex, certificate, {
        made: first(certificate, 'made', issuedMs, {
          order: orderId,
          account,
          identifiers,
          der: toBase64(der),
          notBeforeMs,
          notAfterMs,
          spkiHash: spkiHashOf(der),
          ...(variant === 'imported' && { order: IMPORTED, account: IMPORTED, operator: 'bench' }),
        }),
        ...(variant === 'revoked' && {
          status: 'revoked',
          revocation: {
            ...stamped(certificate, 'made', issuedMs),
            value: { atMs: issuedMs, reason: 4 },
          },
        }),
      }),
      change('order', orderId, order, {
        certificate: first(order, 'certificate', issuedMs, { serial: serialHex }),
        csr: first(order, 'csr', issuedMs, { csr: toBase64Url(csr), atMs: issuedMs }),
        made: first(order, 'made', createdMs, {
          account,
          identifiers,
          authorizations: [authorizationId],
          ...times,
        }),
        owner: owner(order, issuedMs),
      }),
    ];
  }

  #id(bytes: number): string {
    return toBase64Url(this.#random.take(bytes));
  }
}

function lifetimeMsOf(certificate: StoredRecord): number {
  const { notBeforeMs, notAfterMs } = valueOf(certificate, 'made');
  return Number(notAfterMs) - Number(notBeforeMs);
}

/** The key hash, which nodes check in a replicated certificate. */
function spkiHashOf(der: Uint8Array): string {
  const reading = readCertificate(der);
  if (!reading.ok) throw new Error(`a generated certificate must be readable: ${reading.reason}`);
  return reading.value.spkiHash;
}

function change(kind: string, id: string, model: StoredRecord, fields: Fields): Change {
  return { kind, id, before: undefined, fields: { ...model.fields, ...fields } };
}

function objectOf(record: StoredRecord, field: string): Object {
  const value = record.fields[field];
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Object;
  throw new Error(`the model ${record.kind} record must have an object in ${field}`);
}

function valueOf(record: StoredRecord, field: string): Object {
  return objectOf(record, field)['value'] as Object;
}

/** The model's field, stamped by the same node at a different time. */
function stamped(record: StoredRecord, field: string, ms: number): Object {
  const object = objectOf(record, field);
  return { ...object, at: stampAt(object['at'] as string, ms) };
}

function owner(record: StoredRecord, ms: number): Object {
  const lease = objectOf(record, 'owner');
  return { ...lease, claimedAt: stampAt(lease['claimedAt'] as string, ms) };
}

/** A stamp of the same node at this moment (core/crdt/hlc.ts). */
function stampAt(model: string, ms: number): string {
  return ms.toString(16).padStart(12, '0') + model.slice(12);
}

/** Incompressible bytes, determined by the seed. */
class RandomBytes {
  static readonly #BLOCK: Uint8Array = new Uint8Array(65_536);
  readonly #cipher: ReturnType<typeof createCipheriv>;
  #block: Uint8Array = new Uint8Array(0);
  #at = 0;

  constructor(seed: number) {
    const key = Buffer.alloc(16);
    key.writeUInt32BE(seed >>> 0);
    this.#cipher = createCipheriv('aes-128-ctr', key, Buffer.alloc(16));
  }

  take(length: number): Uint8Array {
    if (this.#at + length > this.#block.length) {
      this.#block = this.#cipher.update(RandomBytes.#BLOCK);
      this.#at = 0;
    }
    this.#at += length;
    return this.#block.slice(this.#at - length, this.#at);
  }
}
