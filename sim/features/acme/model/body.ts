// The reference model for what a successful response implies about the node's records, and for the
// form of every response, also a 503: RFC 8555 §6.5 (nonces) and §6.7 (problems).
// Read-only. model.ts decides the status, and documents.ts the rest of a response.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { CERTIFICATE, ORDER } from '../../../../core/features/acme/records/kinds.ts';
import { orderSpec } from '../../../../core/features/acme/records/records.ts';
import type { WebRequest, WebResponse } from '../../../../core/lib/web.ts';
import { readField } from '../../../check/read-field.ts';
import { bodyOf } from '../../../check/response-body.ts';
import { headerOf, type RequestMetadata } from '../client/exchange-metadata.ts';
import { isCertifiable } from './model.ts';
import { wrongCurrent } from './renewal.ts';
import type { ModelStore } from './types.ts';

/** Describes a defect in the form of any response; undefined if there is none. */
export function wrongForm(web: WebRequest, response: WebResponse): string | undefined {
  const isBusy = response.status === 503;
  const nonce = headerOf(response, 'Replay-Nonce');
  if (web.method === 'POST' && nonce === undefined && !isBusy) return 'a POST without Replay-Nonce';
  if (nonce !== undefined && headerOf(response, 'Cache-Control') !== 'no-store') {
    return 'a nonce that caches may keep';
  }
  return response.status >= 400 ? wrongProblem(response) : undefined;
}

/** Describes what a successful response should not have granted; undefined if there is nothing. */
export function wrongBody(
  { route, ids: [id = ''], inner }: RequestMetadata,
  response: WebResponse,
  model: ModelStore,
  nowMs: number,
): string | undefined {
  if (route === 'star-certificate') return wrongCurrent(String(response.body), id, model, nowMs);
  const order = route === 'order' || route === 'finalize' ? model.get('order', id) : undefined;
  if (order === undefined) return undefined;
  // The CSR may have been accepted long before this response.
  if (route === 'finalize' && !isCertifiable(inner, order, model))
    return 'a CSR with other names than the order, or the key of an account';
  return ORDER.read(order, 'status') === 'valid' ? wrongCertificate(order, model) : undefined;
}

/** RFC 7807 §3, RFC 8555 §6.7. */
function wrongProblem(response: WebResponse): string | undefined {
  const { type, status, detail } = bodyOf(response);
  if (headerOf(response, 'Content-Type') !== 'application/problem+json') return 'no problem type';
  if (typeof type !== 'string' || !type.startsWith('urn:ietf:params:acme:error:')) return 'no URN';
  if (status !== response.status) return `status ${status} in the body`;
  return typeof detail === 'string' && detail !== '' ? undefined : 'no detail';
}

/** A certificate has the validity that its profile had at order time, or one second less. */
function wrongCertificate(order: StoredRecord, model: ModelStore): string | undefined {
  const { terms, profile, autoRenewal } = orderSpec(order);
  const serial = ORDER.read(order, 'certificate')?.serial;
  if (serial === undefined) return 'valid without certificate';
  const spec = readField(CERTIFICATE, model.get('certificate', serial), 'made');
  // Email orders have terms too, but no profile, and expire at the requested time.
  if (profile === undefined || autoRenewal !== undefined || spec === undefined) return undefined;
  const missingMs = terms!.validityMs - (spec.notAfterMs - spec.notBeforeMs);
  return missingMs === 0 || missingMs === 1000 ? undefined : 'a certificate of other terms';
}
