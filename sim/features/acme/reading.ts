// What an answer reveals about the version of a record that its node has read, as a client sees it.

import { sameJson } from '../../../core/crdt/canonical.ts';
import type { RecordKey, StoredRecord } from '../../../core/crdt/record.ts';
import { ACCOUNT } from '../../../core/features/acme/records/kinds.ts';
import type { JsonObject } from '../../../core/lib/json.ts';
import type { WebRequest } from '../../../core/lib/web.ts';
import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import { includes } from '../../check/content.ts';
import { bodyOf } from '../../check/response-body.ts';
import type { Answer } from '../../invariant/history.ts';
import type { WorldView } from '../../world/world.ts';
import { headerOf, idOf, metadataOf, problemOf } from './client/exchange-metadata.ts';
import { type CaCommand, isAct, targetRecord } from './commands.ts';
import { hasLostKey } from './model/status.ts';

export interface Reading {
  /** The ID is empty for an account that the request does not name. */
  readonly key: RecordKey;
  /** The status that the answer shows, or `missing`. */
  readonly status: string;
  /** Whether a node that knew this version could not have given the answer. */
  predates(version: StoredRecord): boolean;
}

/** The kind of record that each route is about. */
const KINDS: { readonly [route: string]: string } = {
  'new-account': 'account',
  account: 'account',
  order: 'order',
  finalize: 'order',
  authz: 'authorization',
  challenge: 'authorization',
  cert: 'certificate',
  'cert-full': 'certificate',
};

/** Statuses in order. One that is derived comes after the stored ones that it can stand for. */
const STATUSES: { readonly [kind: string]: readonly unknown[] } = {
  account: ['valid', 'deactivated', 'revoked'],
  order: ['pending', 'ready', 'processing', 'invalid', 'valid', 'canceled'],
  authorization: ['pending', 'valid', 'expired', 'invalid', 'deactivated', 'revoked'],
};

export function readingOf(answer: Answer, world: WorldView): Reading | undefined {
  const { input, response, server } = answer;
  const body = bodyOf(response);
  if (input.kind === 'command')
    return isAct(input.command.kind) ? change(input.command as CaCommand, body, answer) : undefined;
  if (response.status >= 300) return denial(input.web, answer, world);
  const { route, ids } = metadataOf(input.web);
  const kind = KINDS[route];
  const status = body['status'];
  if (kind === undefined || typeof status !== 'string' || route === 'challenge') return undefined;
  const key = { kind, id: ids[0] ?? idOf(headerOf(response, 'Location')) };
  const hasContacts = (account: StoredRecord): boolean => {
    return sameJson(ACCOUNT.read(account, 'contact') ?? [], body['contact'] ?? []);
  };
  const predates = (version: StoredRecord): boolean => {
    const stored = 'canceled' in version.fields ? 'canceled' : version.fields['status'];
    if (STATUSES[kind]!.indexOf(status) < STATUSES[kind]!.indexOf(stored)) return true;
    if (kind !== 'account' || hasContacts(version)) return false;
    const latest = server.held(key);
    return !(includes(world.schema, latest, version) && hasContacts(latest!));
  };
  return { key, status, predates };
}

function denial(
  web: WebRequest,
  { response, server }: Answer,
  { schema }: WorldView,
): Reading | undefined {
  const { route, ids, account = '', defect, refusal } = metadataOf(web);
  if (refusal !== undefined) return undefined;
  if (problemOf(response) === 'accountDoesNotExist') {
    const key = { kind: 'account', id: defect === undefined ? account : '' };
    // An account whose latest key was lost stays unknown until the node gets that key.
    const predates = (version: StoredRecord): boolean => {
      const held = server.held(key);
      return !(held && hasLostKey(held) && includes(schema, held, version));
    };
    return { key, status: 'missing', predates };
  }
  const kind = KINDS[route];
  const id = ids[0];
  if (response.status !== 404 || !kind || !id || defect !== undefined) return undefined;
  // A 404 for a challenge can just mean that the authorization does not offer it.
  if (route === 'challenge' && server.held({ kind, id })) return undefined;
  // The note that a certificate was replaced can arrive before the certificate.
  const predates = ({ fields }: StoredRecord): boolean =>
    kind !== 'certificate' || 'made' in fields;
  return { key: { kind, id }, status: 'missing', predates };
}

/** A command that reports a change has found its record unchanged. */
function change(command: CaCommand, body: JsonObject, { server }: Answer): Reading | undefined {
  const key = targetRecord({ get: (kind, id) => server.held({ kind, id }) }, command);
  if (key === undefined || body['changed'] !== true) return undefined;
  // A certificate that was revoked for another reason can still be marked as compromised, once.
  const isCompromise =
    command.kind === 'revoke' && command.reason === REVOCATION_REASONS.keyCompromise;
  return {
    key,
    status: `newly ${body['status']}`,
    predates: ({ fields }) =>
      isCompromise ? 'compromise' in fields : fields['status'] === body['status'],
  };
}
