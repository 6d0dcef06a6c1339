// Who sent a request, as it is stored with accounts, orders, certificates and audit entries.
// Invariant: it is only recorded. No decision depends on it, because clients choose their user agent.

import { isJsonObject, type Json } from './json.ts';

/** `from` is the IP address, and `agent` the User-Agent header. */
export type Sender = { readonly from?: string; readonly agent?: string };

/** Enough for a client's name, version and platform. Every certificate stores it. */
const MAX_LENGTH = 100;

/** Keeps the members that are text, and shortens long ones. Undefined if there are none. */
export function readSender(json: unknown): Sender | undefined {
  if (!isJsonObject(json as Json)) return undefined;
  const given = json as { readonly from?: unknown; readonly agent?: unknown };
  const from = shorten(given.from);
  const agent = shorten(given.agent);
  return from || agent ? { ...(from && { from }), ...(agent && { agent }) } : undefined;
}

/** To spread into an object: `{ sender }`, or nothing. */
export function senderMember(json: unknown): { readonly sender?: Sender } {
  const sender = readSender(json);
  return sender === undefined ? {} : { sender };
}

function shorten(value: unknown): string {
  if (typeof value !== 'string') return '';
  return value.length > MAX_LENGTH ? `${value.slice(0, MAX_LENGTH - 3)}...` : value;
}
