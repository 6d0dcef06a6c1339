// The replicated state of the CAs: their later keys, the chains of each key, and what each root has
// revoked. The server derives these records from files that it has verified (files.ts).
// Invariant: no record is ever deleted. An issuer or chain can be withdrawn, but a revocation cannot.

import { journaledAs } from '../../crdt/journal-rule.ts';
import { field, kind, type Value } from '../../crdt/kind.ts';
import type { Draft } from '../../crdt/record.ts';
import { count, flag, hash, list, object, optional, text, time } from '../../crdt/shape.ts';

/** A certificate as a CRL names it. `parent` is the hash of the key that signed it. */
const CERTIFICATE = { parent: hash, serial: text };
/** `by` is the operator, and `node` is absent on a single node. */
export const ACTION = object({ atMs: time, by: optional(text), node: optional(text) });
/** `added` is absent if the file was added while an earlier release was a member. */
const HISTORY = { added: field.first(ACTION), withdrawn: field.first(ACTION) };
/** `key` is the hash of the public key. Changes are ordered by `number`, and then by time. */
const CHANGE = { ca: text, key: hash, number: count, atMs: time };

/**
 * A key that follows the one in `key_file`. It is `local` if operators put it on each node. It then
 * also waits until it is `distributed`, which means that all members were among its `holders`.
 */
export const CA_ISSUER = kind('ca-issuer', {
  fields: {
    made: field.first(
      object({ ...CHANGE, delayMs: count, local: optional(object({ secretGeneration: count })) }),
    ),
    holders: field.set,
    distributed: field.first(time),
    ...HISTORY,
  },
  required: ['made'],
  journal: journaledAs('CA key'),
  isUrgent: true,
});

/**
 * A chain for a key. Its ID is that of the file that defines it. `path` is the default chain, and
 * `own` has the certificates of the key itself, of which there may be one for each root.
 */
export const CA_CHAIN = kind('ca-chain', {
  fields: {
    made: field.first(
      object({
        ...CHANGE,
        notAfterMs: time,
        /** False if the key had this certificate before, as in a switch of roots. */
        isRenewal: flag,
        path: list(object(CERTIFICATE)),
        own: list(object(CERTIFICATE)),
      }),
    ),
    ...HISTORY,
  },
  required: ['made'],
  journal: journaledAs('CA chain'),
  isUrgent: true,
});

/** An entry of a parent's CRL. It belongs to no CA, because several may share a root. */
export const CA_REVOCATION = kind('ca-revocation', {
  fields: { made: field.first(object({ ...CERTIFICATE, atMs: time, reason: count })) },
  required: ['made'],
  journal: { ...journaledAs('CA revocation'), permanent: ({ fields }) => fields },
  isUrgent: true,
});

export type IssuerSpec = Value<typeof CA_ISSUER, 'made'>;
export type ChainSpec = Value<typeof CA_CHAIN, 'made'> & { readonly id: string };
export type CaRevocation = Value<typeof CA_REVOCATION, 'made'>;
export type CertificateRef = Pick<CaRevocation, 'parent' | 'serial'>;
export type CaChain = ChainSpec & { readonly isWithdrawn?: boolean; readonly withdrawnMs?: number };
export type CaIssuer = IssuerSpec & {
  readonly isDistributed?: boolean;
  readonly isWithdrawn?: boolean;
};

export type CaRecords = {
  readonly issuers: readonly CaIssuer[];
  readonly chains: readonly CaChain[];
  readonly revocations: readonly CaRevocation[];
};

export const NO_CA_RECORDS: CaRecords = { issuers: [], chains: [], revocations: [] };

export function issuerId({ ca, key }: Pick<CaIssuer, 'ca' | 'key'>): string {
  return `${ca}/${key}`;
}

/** Includes the reason, so that `superseded` cannot hide a compromise of the same certificate. */
export function revocationId({ parent, serial, reason }: CaRevocation): string {
  return `${parent}/${serial}/${reason}`;
}

/** Ignores records of other kinds. */
export function readCaRecords(records: readonly Draft[]): CaRecords {
  const ofKind = ({ name }: { readonly name: string }) =>
    records.filter((record) => record.kind === name);
  return {
    issuers: ofKind(CA_ISSUER).map((record) => ({
      ...CA_ISSUER.read(record, 'made'),
      isDistributed: CA_ISSUER.read(record, 'distributed') !== undefined,
      isWithdrawn: CA_ISSUER.read(record, 'withdrawn') !== undefined,
    })),
    chains: ofKind(CA_CHAIN).map((record) => {
      const withdrawn = CA_CHAIN.read(record, 'withdrawn');
      return {
        ...CA_CHAIN.read(record, 'made'),
        id: record.id,
        isWithdrawn: withdrawn !== undefined,
        ...(withdrawn && { withdrawnMs: withdrawn.atMs }),
      };
    }),
    revocations: ofKind(CA_REVOCATION).map((record) => CA_REVOCATION.read(record, 'made')),
  };
}

/** The records that are not among `known`, each once. */
export function newRecords(records: CaRecords, known: CaRecords): CaRecords {
  return {
    issuers: without(records.issuers, known.issuers, issuerId),
    chains: without(records.chains, known.chains, ({ id }) => id),
    revocations: without(records.revocations, known.revocations, revocationId),
  };
}

/** A stored record wins, so a file cannot bring back what was withdrawn. */
export function mergeRecords(stored: CaRecords, derived: CaRecords): CaRecords {
  const added = newRecords(derived, stored);
  return {
    issuers: [...stored.issuers, ...added.issuers],
    chains: [...stored.chains, ...added.chains],
    revocations: [...stored.revocations, ...added.revocations],
  };
}

function without<T>(items: readonly T[], known: readonly T[], idOf: (item: T) => string): T[] {
  const seen = new Set(known.map(idOf));
  return items.filter((item) => !seen.has(idOf(item)) && seen.add(idOf(item)));
}
