// Admin routes that check and record a subordinate CA for `akamu ca sign`.
// Invariant: they sign nothing, and record only a CA certificate that the CA's parent has signed.

import { toUtf8 } from '../../../../core/lib/bytes.ts';
import { done, type Refusal, refusal } from '../../../../core/runtime/result.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { nameText } from '../../../../io/pki/x509/summary.ts';
import { route, type ServerSide } from '../../../api/route.ts';
import * as s from '../../../api/schema.ts';
import { unknownCa } from '../api/files.ts';
import { readableCertificates } from '../authority/history/chain-record.ts';
import { keyHash } from '../authority/history/derive.ts';
import { isSubordinateOf } from '../authority/history/subordinates.ts';
import { readRequest, requestError, type SubordinateRequest } from './request.ts';

declare module '../../../api/route.ts' {
  interface RouteLists {
    subordinate: typeof SUBORDINATE_ROUTES;
  }
}

const MAX_PEM_LENGTH = 65_536;

const CHECKED = s.object('CheckedSubordinateCa', 'The subject and the key may be certified.', {
  subject: s.text('Subject distinguished name.'),
});

const ADDED = s.object('AddedSubordinateCa', 'The subordinate CA is recorded.', {
  changed: s.flag('False if it was already recorded.'),
});

export const SUBORDINATE_ROUTES = [
  route({
    method: 'POST',
    path: '/admin/ca/{ca}/subordinates/preview',
    syncsFirst: true,
    minRole: 'administrator',
    description: 'Check the CSR of a subordinate CA. Changes nothing.',
    returns: CHECKED,
    maxBytes: 2 * MAX_PEM_LENGTH,
    body: {
      csr: {
        type: 'text',
        maxLength: MAX_PEM_LENGTH,
        example: '-----BEGIN CERTIFICATE REQUEST-----…',
        doc: 'The CSR in PEM format.',
      },
    },
    run: async ({ node, server, params: { ca }, body }) => {
      if (!server.authorities.has(ca)) return unknownCa(ca, server);
      const request = readRequest(toUtf8(body.csr));
      if (!request.ok) return refusal('invalid_request', request.reason, 'create a new CSR');
      await server.caWatch.refresh(true);
      const refused = refusalOf(request.value, server);
      if (refused !== undefined) return refused;
      const checked = await node.command({
        kind: 'check-subordinate-ca',
        key: keyHash(request.value),
      });
      return checked?.ok ? done({ subject: nameText(request.value.subject) }) : checked;
    },
  }),
  route({
    method: 'POST',
    path: '/admin/ca/{ca}/subordinates',
    minRole: 'administrator',
    tokenless: 'never',
    description: 'Record a subordinate CA that the root has signed, on every node.',
    returns: ADDED,
    maxBytes: 2 * MAX_PEM_LENGTH,
    body: {
      pem: {
        type: 'text',
        maxLength: MAX_PEM_LENGTH,
        example: '-----BEGIN CERTIFICATE-----…',
        doc: 'The certificate in PEM format, from `akamu ca sign`.',
      },
    },
    run: async ({ node, server, params: { ca }, body }) => {
      await server.caWatch.refresh(true);
      const history = server.authorities.get(ca)?.history;
      if (history === undefined) return unknownCa(ca, server);
      const [certificate] = readableCertificates(body);
      const parents = [...history.chains.values()].flatMap((chain) => chain.slice(1));
      const parent = certificate && parents.find((each) => isSubordinateOf(certificate, each));
      if (certificate === undefined || parent === undefined) {
        const error = `this is not a CA certificate from the root of CA ${ca}`;
        return refusal('invalid_request', error, 'use akamu ca sign');
      }
      const refused = refusalOf(certificate, server);
      if (refused !== undefined) return refused;
      const { serial, subject, notAfterMs, der } = certificate;
      const subordinate = {
        parent: keyHash(parent),
        serial,
        key: keyHash(certificate),
        subject: nameText(subject),
        notAfterMs,
        pem: toPem('CERTIFICATE', der),
      };
      const result = await node.command({ kind: 'add-subordinate-ca', ca, subordinate });
      await server.caWatch.refresh();
      return result;
    },
  }),
];

function refusalOf(request: SubordinateRequest, server: ServerSide): Refusal | undefined {
  const { authorities, caWatch } = server;
  const found = requestError(request, authorities, caWatch.source);
  return found && refusal('invalid_request', found.error, found.fix);
}
