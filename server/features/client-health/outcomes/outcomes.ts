// Turns connections, responses and stored records into the outcomes that the tallies count. Records
// include those from peers, whose timestamps name the node that wrote them.
// Invariant: it stores only audit entries, so it starts empty after a restart.

import { isDeepStrictEqual } from 'node:util';
import { timestampMs, timestampNode } from '../../../../core/crdt/hlc.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { OFFERED_TYPES } from '../../../../core/features/acme/contract/validation.ts';
import { AUTHORIZATION, ORDER } from '../../../../core/features/acme/records/kinds.ts';
import {
  activeChallenge,
  authorizationSpec,
  challengeStatus,
  orderSpec,
  storedSender,
} from '../../../../core/features/acme/records/records.ts';
import type { Report } from '../../../../core/lib/event.ts';
import type { Config } from '../../../config/config.ts';
import { parseFailure } from '../../certificates/queries/problems.ts';
import { RefusedClients } from '../refused-clients.ts';
import { Attempts, type Caller, isEnrollment, type Step, type Stop } from './attempts.ts';
import type { Exchange } from './exchange.ts';
import { RequestOutcomes } from './requests.ts';
import { type ClientFailure, isRecent, shorten } from './tally.ts';
import { ValidationOutcomes } from './validations.ts';

declare module '../../../health/check.ts' {
  interface CheckContext {
    readonly outcomes: ClientOutcomes;
  }
}

/** The stops that have no error, by cause. */
const SILENT_STOPS = {
  ordered: ['challenge', 'the client placed an order, but tried none of the offered challenges'],
  validating: ['challenge', 'the validation has not finished'],
  deactivated: ['challenge', 'the client gave up without passing an offered challenge'],
  validated: ['certificate', 'the client passed a challenge, but did not finalize its order'],
  finalized: ['certificate', 'the order was finalized, but is still being processed'],
} as const satisfies Record<string, readonly [Step, string]>;

/** Nonces go wrong at a proxy, which may hide its clients' addresses. */
const ANY_PROXY: Caller = { address: '', kind: 'load-balancer' };

export class ClientOutcomes {
  readonly attempts: Attempts = new Attempts();
  readonly validations: ValidationOutcomes = new ValidationOutcomes();
  readonly requests: RequestOutcomes = new RequestOutcomes();
  readonly refused: RefusedClients;
  readonly #isReady: () => boolean;
  #settings: unknown;

  constructor(isReady: () => boolean, report: Report) {
    this.#isReady = isReady;
    this.refused = new RefusedClients(report);
  }

  /** Many reloads change nothing, such as those that reopen a log file. */
  noteSettings(config: Config, tlsCertificate: string | undefined): void {
    const settings = { config, tlsCertificate };
    if (!isDeepStrictEqual(settings, this.#settings)) this.attempts.noteChange();
    this.#settings = settings;
  }

  noteHandshakeFailure(caller: Caller, failure: ClientFailure): void {
    if (this.#isReady()) this.attempts.noteRefusal(caller, { ...failure, step: 'handshake' });
  }

  noteExchange(exchange: Exchange): void {
    const { isSigned, client, error, stop } = exchange;
    this.refused.note(exchange);
    if (isSigned) this.attempts.noteSignedRequest(stop?.cause);
    // A node that is not ready is expected to refuse clients, and has a finding of its own.
    if (error !== undefined && !this.#isReady()) return;
    if (!exchange.isForgeable) this.requests.noteExchange(exchange);
    // Only ACME counts in the attempts, so that no protocol can hide an outage of another.
    if (stop === undefined || isEnrollment(stop)) return;
    const { id, account, address } = client();
    const caller: Caller = { address, kind: isSigned ? 'acme-client' : 'unknown' };
    // An ordinary badNonce must not replace an account's real error, so it has its own entry.
    const from = stop.step !== 'nonce' ? (account ?? caller) : isSigned ? id : ANY_PROXY;
    const names = shorten(client().names.join(' '));
    this.attempts.noteRefusal(from, { ...stop, ...(names && { names, address }) });
  }

  noteRecord(record: StoredRecord, self: string, nowMs: number): void {
    if (record.kind === ORDER.name) this.#noteOrder(record, self, nowMs);
    else if (record.kind === AUTHORIZATION.name) this.#noteAuthorization(record, self, nowMs);
  }

  /** An order can fail after its request has ended, so its record is the only evidence. */
  #noteOrder(order: StoredRecord, self: string, atMs: number): void {
    const { account, identifiers, renewalOf } = orderSpec(order);
    const createdAt = ORDER.stored(order, 'made')!.at;
    const finalizedAt = ORDER.stored(order, 'csr')?.at;
    if (!isRecent(timestampMs(finalizedAt ?? createdAt), atMs)) return;
    // A nonce from this node may have been used on a peer, which says nothing about bad ones here.
    this.attempts.noteSignedRequest('badNonce');
    const status = ORDER.read(order, 'status');
    const error = status === 'invalid' ? parseFailure(ORDER.read(order, 'error')) : null;
    // A single node takes no leases.
    const signer = ORDER.read(order, 'owner')?.node ?? (finalizedAt && timestampNode(finalizedAt));
    if (signer === self && status === 'valid') this.requests.noteOrder(account, undefined, atMs);
    if (signer === self && error?.type === 'serverInternal')
      this.requests.noteOrder(account, error.detail, atMs);

    // STAR orders renew without their clients.
    if (renewalOf !== undefined) return;
    const isLocal = timestampNode(createdAt) === self;
    if (status === 'valid') this.attempts.noteCertificate(account, isLocal, atMs);
    else if (status === 'pending') {
      const values = identifiers.map(({ value }) => value);
      this.refused.noteOrder(order.id, values);
      const names = shorten(values.join(' '));
      const stop = { ...silentStop('ordered', atMs), names, address: storedSender(order)?.from };
      this.attempts.noteOrder(account, stop, isLocal);
    } else if (status === 'processing') {
      this.attempts.noteProgress(account, silentStop('finalized', atMs));
    } else if (error !== null && finalizedAt !== undefined) {
      const text = shorten(error.detail);
      this.attempts.noteFailure(account, { step: 'certificate', atMs, cause: error.type, text });
    }
  }

  #noteAuthorization(record: StoredRecord, self: string, nowMs: number): void {
    const { account, identifier } = authorizationSpec(record);
    const status = AUTHORIZATION.read(record, 'status');
    if (activeChallenge(record) !== undefined)
      this.attempts.noteProgress(account, silentStop('validating', nowMs));
    // `certbot renew --dry-run` deactivates valid authorizations, and then orders again.
    if (status === 'deactivated' && !AUTHORIZATION.read(record, 'validated'))
      this.attempts.noteProgress(account, silentStop('deactivated', nowMs), 0);
    if (status !== 'valid' && status !== 'invalid') return;
    const stamp = AUTHORIZATION.stored(record, status === 'valid' ? 'validated' : 'error')?.at;
    const type = OFFERED_TYPES.find((each) => challengeStatus(record, each) === status);
    if (stamp === undefined || type === undefined) return;
    const atMs = timestampMs(stamp);
    if (!isRecent(atMs, nowMs)) return;
    const node = timestampNode(stamp);
    const validation = { account, type, atMs, peer: node === self ? undefined : node };
    const error = status === 'invalid' ? parseFailure(AUTHORIZATION.read(record, 'error')) : null;
    if (error === null) {
      this.validations.note(validation);
      this.attempts.noteProgress(account, silentStop('validated', nowMs));
      return;
    }
    const text = shorten(`${identifier.value}: ${error.detail}`);
    const failure = { atMs, cause: error.type, text };
    this.validations.note(validation, { ...failure, names: identifier.value });
    this.attempts.noteFailure(account, { ...failure, step: 'challenge' });
  }
}

function silentStop(cause: keyof typeof SILENT_STOPS, atMs: number): Stop {
  const [step, text] = SILENT_STOPS[cause];
  return { step, atMs, cause, text };
}
