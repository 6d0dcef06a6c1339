// What a response means to a client, in a few words, such as "503 serverInternal Retry-After".

import { fromPem } from '../../../io/pki/pem.ts';
import type { Reply } from './site.ts';

/** The serial numbers in the clients' requests, in hex. */
type Serials = Readonly<Record<'good' | 'revoked' | 'unknown', string>>;

/** RFC 6960 §4.2.1. */
const OCSP_FAILURES = ['', 'malformedRequest', 'internalError', 'tryLater', '', '', 'unauthorized'];
const OCSP_STATUSES = ['good', 'revoked', 'unknown'];

export function summarize(reply: Reply, serials: Serials): string {
  const { status, headers } = reply;
  const mayRetry = status >= 400 && Number(headers['retry-after']) >= 1;
  return [status, ...contentOf(reply, serials), mayRetry && 'Retry-After']
    .filter(Boolean)
    .join(' ');
}

function contentOf({ headers, body }: Reply, serials: Serials): readonly (string | undefined)[] {
  const type = headers['content-type'] ?? '';
  if (type.includes('json')) {
    const json = JSON.parse(body);
    if (type.includes('problem')) return [json.type.split(':').at(-1)];
    if (Array.isArray(json.orders)) return [json.orders.length > 0 ? 'with orders' : 'empty'];
    return [json.status, json.error?.type.split(':').at(-1)];
  }
  if (type.includes('text')) return [/^akamu_ready \d/m.exec(body)?.[0]];
  const der = type.includes('pem')
    ? Buffer.from(fromPem(body)[0]!.der)
    : Buffer.from(body, 'latin1');
  if (!type.includes('ocsp'))
    return der.includes(serials.revoked, 'hex') ? ['with the revocation'] : [];
  if (der.length === 5) return [OCSP_FAILURES[der[4]!]];
  // The status follows the serial number, and is in the low bits of its tag.
  const serial = Object.values(serials).find((each) => der.includes(each, 'hex'))!;
  return [OCSP_STATUSES[der[der.indexOf(serial, 'hex') + serial.length / 2]! & 3]];
}
