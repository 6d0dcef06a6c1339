// Declares the events that the audit log and the metrics are built from, and how each is logged.
// Invariant: audit names and field names are stored and searched for, so they never change. Log
// messages are prose and may be reworded.

import type { LogLevel } from './log.ts';

/** Each node has two audit chains, so that busy clients cannot push out what operators did. */
export type AuditChain = 'operators' | 'clients';

/** The operator who caused an event; undefined for a caller on this host. */
export type MaybeBy = { by: string | undefined };
export type By = { by: string };

/** An event as the log and the audit log show it. */
export interface AuditEvent<Kind extends string = string> {
  readonly kind: Kind;
  readonly level: LogLevel;
  readonly target: string;
  readonly message: string;
  /** Its name in the audit log. */
  readonly name: string;
  readonly chain: AuditChain;
  readonly fields: { readonly [name: string]: string | number };
}

/** Logs an event that changes no record, and adds it to the audit log. */
export type Report = (event: AuditEvent) => void;

export interface EventSpec<Fields = unknown> extends Omit<AuditEvent, 'kind' | 'fields'> {
  /** Never set: it only carries the type. */
  readonly fields?: Fields;
}

type EventOf<T extends { readonly [kind: string]: EventSpec }> = {
  [K in keyof T]: Readonly<{ kind: K } & NonNullable<T[K]['fields']>>;
}[keyof T];

/** `name` is `target: text`. The log shows that text, unless `message` replaces it. */
export function event<Fields>(level: LogLevel, name: string, message?: string): EventSpec<Fields> {
  const [target, text] = name.split(': ') as [string, string];
  return { level, target, message: message ?? text, name, chain: 'operators' };
}

/** An event that can occur any number of times, so it goes into the chain of clients. */
export function clientEvent<Fields>(...spec: Parameters<typeof event>): EventSpec<Fields> {
  return { ...event<Fields>(...spec), chain: 'clients' };
}

/** Returns the constructor of these events. It leaves out the fields that are undefined. */
export function defineEvents<T extends { readonly [kind: string]: EventSpec }>(specs: T) {
  return (given: EventOf<T>): AuditEvent<keyof T & string> => {
    const { kind, ...values } = given as { kind: keyof T & string };
    const spec: EventSpec = specs[kind]!;
    const defined = Object.entries(values).filter(([, value]) => value !== undefined);
    const fields = Object.fromEntries(defined) as AuditEvent['fields'];
    // `via` marks what no operator did directly. A recall may revoke more than a chain can hold.
    return { ...spec, kind, fields, chain: fields['via'] === undefined ? spec.chain : 'clients' };
  };
}
