// Feeds made-up responses and records to the tallies, on a clock that the test moves.

import { timestampBound } from '../../../../../core/crdt/hlc.ts';
import type { StoredRecord } from '../../../../../core/crdt/record.ts';
import type { AuditEvent } from '../../../../../core/lib/event.ts';
import type { Config } from '../../../../config/config.ts';
import type { ObservedRequest } from '../../../../http/server.ts';
import { runChecks } from '../../../../testing/checks.ts';
import { FAILURE_CHECK } from '../../checks/failures.ts';
import { readExchange } from '../exchange.ts';
import { ClientOutcomes } from '../outcomes.ts';

export const SELF = 'self';
export const CONFIG = {
  baseUrl: 'https://ca.test',
  formerBaseUrls: ['https://former.test'],
  server: { trustedProxies: [], recordClients: true },
} as unknown as Config;

type Accounts = readonly string[];

export function clients(count: number, prefix = 'c'): Accounts {
  return Array.from({ length: count }, (_, at) => `${prefix}${at}`);
}

function encode(part: object): string {
  return Buffer.from(JSON.stringify(part)).toString('base64url');
}

export function fixture() {
  const state = {
    nowMs: Date.UTC(2027, 0, 31, 12),
    isReady: true,
    target: '/acme/path',
    url: CONFIG.baseUrl,
    payload: {},
    headers: { 'content-type': 'application/jose+json' },
    address: '10.0.0.1',
    nameOf: (account: string) => `${account}.test`,
  };
  const events: AuditEvent[] = [];
  const outcomes = new ClientOutcomes(
    () => state.isReady,
    (event) => events.push(event),
  );
  const register = (node: string, value: object) => {
    return { at: `${timestampBound(state.nowMs)}-${node}`, value };
  };
  const problem = (node: string, type: string, detail: string) =>
    register(node, { type: `urn:ietf:params:acme:error:${type}`, detail });
  const store = (kind: string, accounts: Accounts, creator: string, fields: object): void => {
    for (const account of accounts) {
      const identifier = { value: state.nameOf(account) };
      const sender = { from: state.address };
      const made = register(creator, { account, sender, identifier, identifiers: [identifier] });
      const record: object = { kind, id: 'id', fields: { made, ...fields } };
      outcomes.noteRecord(record as StoredRecord, SELF, state.nowMs);
    }
  };
  /** `detail` is also the problem type. */
  const respond = (kids: Accounts, status: number, route = 'new-order', detail = 'no') => {
    for (const kid of kids) {
      const header = { kid, url: state.url + state.target };
      const body = JSON.stringify({ protected: encode(header), payload: encode(state.payload) });
      const message = {
        method: 'POST',
        headers: state.headers,
        socket: { remoteAddress: state.address },
      };
      const request = { message, target: state.target, body } as ObservedRequest;
      const response = { status, route, headers: [], body: JSON.stringify({ detail }) };
      outcomes.noteExchange(
        readExchange(request, { ...response, problem: detail }, CONFIG, state.nowMs),
      );
    }
  };
  const fetchNonces = (count: number, agent: string) => {
    const message = {
      method: 'HEAD',
      headers: { 'user-agent': agent },
      socket: { remoteAddress: state.address },
    };
    const request = { message, target: '/acme/new-nonce' } as ObservedRequest;
    const response = { status: 200, route: 'new-nonce', headers: [], body: '' };
    for (let at = 0; at < count; at++)
      outcomes.noteExchange(readExchange(request, response, CONFIG, state.nowMs));
  };
  const order = (accounts: Accounts, node = SELF) =>
    store('order', accounts, node, { status: 'pending' });
  const finalize = (accounts: Accounts, node: string, error?: string) =>
    store('order', accounts, node, {
      csr: register(node, {}),
      status: error ? 'invalid' : 'valid',
      ...(error && { error: problem(node, error, 'lint failed') }),
    });
  const authorize = (accounts: Accounts, fields: object) =>
    store('authorization', accounts, 'creator', fields);
  const validate = (accounts: Accounts, node: string, error = '', type = 'http-01') => {
    const status = error ? 'invalid' : 'valid';
    const result = error
      ? { error: problem(node, error, 'a\nb') }
      : { validated: register(node, {}) };
    authorize(accounts, { status, [type]: status, ...result });
  };
  const findings = () =>
    runChecks([FAILURE_CHECK], { outcomes, config: CONFIG, nowMs: state.nowMs });
  const message = async () => (await findings())[0]?.message;
  return {
    state,
    outcomes,
    events,
    respond,
    fetchNonces,
    order,
    finalize,
    authorize,
    validate,
    findings,
    message,
  };
}
