// Admin routes that check and record a subordinate CA for `akamu ca sign`, and name its successor.
// Invariant: they sign nothing, and record only a CA certificate that the CA's parent has signed.

import {
  identityOf,
  NO_SUCCESSOR,
  subordinateId,
} from '../../../../core/features/ca/subordinates.ts';
import { toUtf8 } from '../../../../core/lib/bytes.ts';
import { done, type Refusal, refusal } from '../../../../core/runtime/result.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { nameText } from '../../../../io/pki/x509/summary.ts';
import { route, type ServerSide } from '../../../api/route.ts';
import * as s from '../../../api/schema.ts';
import { optionalText } from '../../../api/shape.ts';
import { readableCertificates } from '../../../ca/history/chain-record.ts';
import { keyHash } from '../../../ca/history/derive.ts';
import { isSubordinateOf, type SubordinateCa } from '../../../ca/history/subordinates.ts';
import { unknownCa } from '../api/files.ts';
import { readRequest, requestError, type SubordinateRequest } from './request.ts';
import { findSubordinate, successionOf } from './succession.ts';

const MAX_PEM_LENGTH = 65_536;
const EXAMPLE_SERIAL = '5f3a9c0e71b2';
const REPLACES = optionalText(
  EXAMPLE_SERIAL,
  'Serial number of the subordinate CA that it replaces. Needed if the key or subject is new.',
);

const CHECKED = s.object('CheckedSubordinateCa', 'The subject and the key may be certified.', {
  subject: s.text('Subject distinguished name.'),
  predecessors: s.texts('Serial numbers of the subordinate CAs that it would replace.'),
  namesakes: s.texts(
    'If it replaces no current CA: serial numbers of those with its subject and another key.',
  ),
});

const ADDED = s.object('AddedSubordinateCa', 'The subordinate CA is recorded.', {
  changed: s.flag('False if it was already recorded.'),
});

const MARKED = s.object('MarkedSubordinateCa', 'The successor is recorded.', {
  serial: s.text('Serial number of the earlier subordinate CA.'),
  successor: s.nullable(s.text('Serial number of its successor.')),
  changed: s.flag('False if that was already recorded.'),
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
      replaces: REPLACES,
    },
    run: async ({ node, server, params: { ca }, body }) => {
      if (!server.authorities.has(ca)) return unknownCa(ca, server);
      const request = readRequest(toUtf8(body.csr));
      if (!request.ok) return refusal('invalid_request', request.reason, 'create a new CSR');
      await server.caWatch.refresh(true);
      const refused = refusalOf(request.value, server);
      if (refused !== undefined) return refused;
      const all = server.authorities.get(ca)?.history?.subordinates ?? [];
      const named =
        body.replaces === undefined ? undefined : findSubordinate(all, body.replaces, ca);
      if (named?.ok === false) return named;
      const key = keyHash(request.value);
      const checked = await node.command({ kind: 'check-subordinate-ca', key });
      if (!checked?.ok) return checked;
      const subject = nameText(request.value.subject);
      const { predecessors, namesakes } = successionOf(
        all,
        { subject, key },
        named?.value,
        Date.now(),
      );
      return done({
        subject,
        predecessors: serialsOf(predecessors),
        namesakes: serialsOf(namesakes),
      });
    },
  }),
  route({
    method: 'POST',
    path: '/admin/ca/{ca}/subordinates',
    syncsFirst: true,
    minRole: 'administrator',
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
      replaces: REPLACES,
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
      const named =
        body.replaces === undefined
          ? undefined
          : findSubordinate(history.subordinates, body.replaces, ca);
      if (named?.ok === false) return named;
      const { serial, subject, notAfterMs, der } = certificate;
      const subordinate = {
        parent: keyHash(parent),
        serial,
        key: keyHash(certificate),
        subject: nameText(subject),
        notAfterMs,
        pem: toPem('CERTIFICATE', der),
      };
      const result = await node.command({
        kind: 'add-subordinate-ca',
        ca,
        subordinate,
        ...(named && { replaces: subordinateId(named.value.record) }),
      });
      await server.caWatch.refresh();
      return result;
    },
  }),
  route({
    method: 'PUT',
    path: '/admin/ca/{ca}/subordinates/{serial}',
    syncsFirst: true,
    minRole: 'administrator',
    description: 'Record which subordinate CA has replaced this one. Revokes nothing.',
    returns: MARKED,
    body: {
      replacedBy: {
        type: 'text',
        example: EXAMPLE_SERIAL,
        doc: 'Serial number of a later subordinate CA, or `none`.',
      },
    },
    run: async ({ node, server, params: { ca, serial }, body: { replacedBy } }) => {
      await server.caWatch.refresh(true);
      const all = server.authorities.get(ca)?.history?.subordinates;
      if (all === undefined) return unknownCa(ca, server);
      const old = findSubordinate(all, serial, ca);
      if (!old.ok) return old;
      const next = replacedBy === NO_SUCCESSOR ? undefined : findSubordinate(all, replacedBy, ca);
      if (next?.ok === false) return next;
      const refused = next ? refuseRevoked(next.value) : refuseRenewed(old.value, all);
      if (refused !== undefined) return refused;
      const result = await node.command({
        kind: 'replace-subordinate-ca',
        ca,
        id: subordinateId(old.value.record),
        successor: next ? subordinateId(next.value.record) : NO_SUCCESSOR,
      });
      if (!result?.ok) return result;
      await server.caWatch.refresh();
      const successor = next?.value.record.serial ?? null;
      return done({ serial: old.value.record.serial, successor, ...result.value });
    },
  }),
];

function serialsOf(subordinates: readonly SubordinateCa[]): readonly string[] {
  return subordinates.map(({ record }) => record.serial);
}

function refuseRevoked({ record, state }: SubordinateCa): Refusal | undefined {
  if (state(Date.now()) !== 'revoked') return undefined;
  const error = `${record.serial} is revoked, so it replaces nothing`;
  return refusal('invalid_request', error, 'choose the subordinate CA that is now in use');
}

/** A later certificate for the same subject and key replaces it, whatever the operator says. */
function refuseRenewed(old: SubordinateCa, all: readonly SubordinateCa[]): Refusal | undefined {
  const renewal = all.slice(all.indexOf(old) + 1).findLast(({ record, state }) => {
    return identityOf(record) === identityOf(old.record) && state(Date.now()) !== 'revoked';
  });
  if (renewal === undefined) return undefined;
  const error = `${renewal.record.serial} has the same subject and key, so it replaces ${old.record.serial}`;
  return refusal('invalid_request', error, 'use that certificate, or revoke it as superseded');
}

function refusalOf(request: SubordinateRequest, server: ServerSide): Refusal | undefined {
  const { authorities, caWatch } = server;
  const found = requestError(request, authorities, caWatch.source);
  return found && refusal('invalid_request', found.error, found.fix);
}
