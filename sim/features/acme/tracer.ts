// How ACME's inputs, effects and commands appear in a trace.

import type { StoredRecord } from '../../../core/crdt/record.ts';
import { CERTIFICATE, ORDER } from '../../../core/features/acme/records/kinds.ts';
import type { IssueAnswer } from '../../../core/features/ca/issuance.ts';
import type { Json } from '../../../core/lib/json.ts';
import type { RunningHash } from '../../lib/hash.ts';
import type { OrderPart, Tracer } from '../../trace/tracer.ts';
import type { Effect, Input } from '../../world/types.ts';
import { metadataOf } from './client/exchange-metadata.ts';
import { type CaCommand, idOf, isAct } from './commands.ts';

/** The kind of record that the first id in a route's URL refers to. */
const RECORD_KINDS: { readonly [route: string]: string } = {
  account: 'account',
  orders: 'account',
  order: 'order',
  finalize: 'order',
  authz: 'authorization',
  challenge: 'authorization',
  certificate: 'certificate',
};

export const TRACER: Tracer = {
  details,
  commandDetails: (command) => (isAct(command.kind) ? idOf(command as CaCommand) : undefined),
  fold,
  record: recordOf,
  partOfOrder,
};

function partOfOrder(record: StoredRecord): OrderPart | undefined {
  const order = record.kind === ORDER.name ? ORDER.read(record, 'made') : undefined;
  const issued = record.kind === CERTIFICATE.name ? CERTIFICATE.read(record, 'made') : undefined;
  const name = (order ?? issued)?.identifiers.map(({ value }) => value).join(', ') ?? '';
  if (order) return { order: record.id, name, uses: order.authorizations, isResult: false };
  return issued && { order: issued.order, name, uses: [], isResult: true };
}

function details(event: Input | Effect): string | undefined {
  switch (event.kind) {
    case 'validate':
      return `${event.authorization} ${event.request.type} after ${event.request.afterMs}`;
    case 'validated':
      return `${event.authorization} ${event.attempt.type} ${event.result.ok ? 'ok' : event.result.problem}`;
    case 'issue':
      return event.request.order;
    case 'issued':
      return `${event.order} ${event.result.ok ? 'ok' : event.result.problem}`;
    case 'unsigned':
      return event.order;
    case 'build-crl':
      return String(event.number);
    case 'crl-unsigned':
    case 'crl-built':
      return `${event.ca} ${event.number}`;
    default:
      return undefined;
  }
}

function fold(hash: RunningHash, event: Input | Effect): void {
  switch (event.kind) {
    case 'validated':
      hash.text(event.authorization);
      hash.text(event.attempt.type);
      hash.json(event.result as unknown as Json);
      return;
    case 'issued':
      hash.text(event.order);
      hash.text(outcomeOf(event.result));
      return;
    case 'crl-built':
      hash.number(event.number);
      hash.bytes(event.der);
      return;
    case 'validate':
      hash.text(event.request.token);
      hash.number(event.request.afterMs);
      return;
    case 'issue':
      hash.text(event.request.order);
      hash.number(event.request.notBeforeMs);
      return;
    case 'build-crl':
      hash.number(event.number);
      return;
    default:
  }
}

function outcomeOf(result: IssueAnswer): string {
  if (!result.ok) return result.detail;
  return 'entry' in result ? result.entry : result.certificate.serial;
}

function recordOf(input: Input): string | undefined {
  if (input.kind === 'validated') return `authorization/${input.authorization}`;
  if (input.kind === 'issued') return `order/${input.order}`;
  if (input.kind !== 'request') return undefined;
  const { route, ids } = metadataOf(input.web);
  const kind = RECORD_KINDS[route];
  return kind === undefined || ids[0] === undefined ? undefined : `${kind}/${ids[0]}`;
}
