// The records that an ACME response or the result of an operator's command acknowledges. They
// follow from the request and the response alone, as a client would see it.
// This does not use the core's own list of answers that wait.

import type { RecordKey } from '../../../core/crdt/record.ts';
import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { fromBase64Url } from '../../../core/lib/bytes.ts';
import type { WebRequest, WebResponse } from '../../../core/lib/web.ts';
import type { Command } from '../../../core/modules.ts';
import { readField } from '../../check/read-field.ts';
import { bodyOf } from '../../check/response-body.ts';
import type { Acknowledges } from '../../invariant/history.ts';
import { headerOf, idOf, metadataOf, problemOf } from './client/exchange-metadata.ts';
import type { SimCrypto } from './crypto.ts';

export const acknowledgedRecords: Acknowledges = ({ input, response, server }, { crypto }) => {
  if (input.kind === 'request') return acknowledgedByResponse(input.web, response, crypto);
  const keys = acknowledgedByResult(input.command, response);
  if (input.command.kind !== 'enroll') return keys;
  // A device needs its account to renew, although the response does not name it.
  const accounts = keys.map((key) => readField(CERTIFICATE, server.held(key), 'made')?.account);
  return [...keys, ...keysOf('account', accounts[0])];
};

function acknowledgedByResponse(
  web: WebRequest,
  response: WebResponse,
  { primitives }: SimCrypto,
): readonly RecordKey[] {
  const { ids, payload, account } = metadataOf(web);
  const problem = problemOf(response);
  if (problem === 'unauthorized' && response.status === 401) return keysOf('account', account);
  if (String(bodyOf(response)['detail']) === 'the order was canceled')
    return keysOf('order', ids[0]);
  if (problem !== undefined && problem !== 'alreadyRevoked') return [];
  const body = bodyOf(response);
  switch (response.route) {
    case 'new-account':
    case 'account':
    case 'key-change':
      return keysOf('account', idOf(headerOf(response, 'Location')));
    case 'new-order':
    case 'order':
    case 'finalize': {
      const proofs = body['status'] === 'ready' ? (body['authorizations'] as string[]) : [];
      return [
        ...keysOf('order', idOf(headerOf(response, 'Location'))),
        ...keysOf('certificate', idOf(body['certificate'])),
        ...proofs.flatMap((url) => keysOf('authorization', idOf(url))),
      ];
    }
    case 'new-authz':
    case 'authz':
    case 'challenge':
      // `expired` is the clock's doing, not a write.
      if (body['status'] === 'expired') return [];
      return keysOf('authorization', ids[0] ?? idOf(headerOf(response, 'Location')));
    case 'cert':
    case 'cert-full':
      return keysOf('certificate', ids[0]);
    case 'revoke-cert': {
      const der = fromBase64Url(String(payload?.['certificate']));
      const reading = der && primitives.readCertificate(der);
      return reading?.ok ? keysOf('certificate', reading.value.serial) : [];
    }
    default:
      return [];
  }
}

function acknowledgedByResult(command: Command, response: WebResponse): readonly RecordKey[] {
  if (response.status !== 200) return [];
  switch (command.kind) {
    case 'revoke':
      return keysOf('certificate', command.serial);
    case 'revoke-serial': {
      const kind = bodyOf(response)['withoutCertificate'] ? 'revoked-serial' : 'certificate';
      return keysOf(kind, command.serial);
    }
    case 'issue-manually':
    case 'enroll':
      return keysOf('certificate', String(bodyOf(response)['serial']));
    case 'deactivate':
      return keysOf('account', command.account);
    case 'create-eab':
    case 'revoke-eab':
      return keysOf('eab', command.kid);
    case 'create-operator':
    case 'change-operator':
    case 'disable-operator':
    case 'delete-operator':
      return keysOf('operator', command.operator);
    case 'remove':
      return keysOf('node', command.node);
    default:
      return [];
  }
}

function keysOf(kind: string, id: string | undefined): readonly RecordKey[] {
  return id ? [{ kind, id }] : [];
}
