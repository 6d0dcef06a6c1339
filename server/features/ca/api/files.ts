// Admin routes for the certificates and root CRLs added to a CA after it was created. Invariant:
// private keys are only sent encrypted. Never here: signing with the root key (server/cli).

import { notReady } from '../../../../core/admin/errors.ts';
import { done, type Refusal, refusal } from '../../../../core/runtime/result.ts';
import { fromPem, toPem } from '../../../../io/pki/pem.ts';
import { route, type ServerSide } from '../../../api/route.ts';
import type { Infer } from '../../../api/schema.ts';
import type { OpenedCa } from '../../../ca/ca.ts';
import { readParentCrl } from '../../../ca/chain/parent-crl.ts';
import { CRL_LABEL, newestFirst } from '../../../ca/chain/root-crl.ts';
import { certificateId } from '../../../ca/history/chain-record.ts';
import { MAX_PARENT_CRL_BYTES } from '../../../ca/history/crl-files.ts';
import { keyHash } from '../../../ca/history/derive.ts';
import { type KeyHistory, latestGeneration } from '../../../ca/history/key-history.ts';
import { possibleSigners, uploadError } from '../../../ca/history/upload.ts';
import { idFiles } from '../former-ids.ts';
import { storeCrl } from '../parent-crls.ts';
import { filesUnder } from '../stored.ts';
import { decodeOwner } from '../stored-format.ts';
import type { CaWatch } from '../watch.ts';
import { ADDED_CA_FILE, CA_FILES, CA_STATE, CA_WITHDRAWAL } from './schemas.ts';

/** Enough for the largest CRL. */
const MAX_PEM_LENGTH = 1.5 * MAX_PARENT_CRL_BYTES;

export const CA_ROUTES = [
  route({
    method: 'GET',
    path: '/admin/ca/{ca}/files',
    minRole: 'ca_operations',
    description: 'List the certificates and root CRLs added to a CA since it was created.',
    returns: CA_FILES,
    query: {
      after: {
        type: 'text',
        optional: true,
        maxLength: 200,
        example: 'default/kJ3…',
        doc: 'Pagination cursor: the `next` value of the previous page.',
      },
    },
    run: async ({ node, server, params: { ca }, query }) => {
      const ids = [...server.authorities.values()].flatMap(({ id, formerIds }) => [
        id,
        ...formerIds,
      ]);
      if (!ids.includes(ca)) return unknownCa(ca, server);
      return node.command({ kind: 'ca-files', ca, ...query });
    },
  }),
  route({
    method: 'POST',
    path: '/admin/ca/{ca}/files',
    minRole: 'administrator',
    description: 'Distribute a certificate or CRL signed by the root CA to every node.',
    returns: ADDED_CA_FILE,
    maxBytes: MAX_PEM_LENGTH,
    body: {
      pem: {
        type: 'text',
        maxLength: MAX_PEM_LENGTH,
        example: '-----BEGIN CERTIFICATE-----…',
        doc: 'The certificate or CRL in PEM format, from `akamu ca renew` or `akamu ca root-list`.',
      },
      key: {
        type: 'text',
        maxLength: 65_536,
        optional: true,
        example: 'kJ3…',
        doc: 'The encrypted private key, if the intermediate CA has a new key.',
      },
    },
    run: async ({ node, server, params: { ca }, body }) => {
      const { authorities, caWatch } = server;
      if (!authorities.has(ca)) return unknownCa(ca, server);
      // The command that signed the file usually runs on this host.
      const clockError = node.cluster?.calls.clockError;
      if (clockError !== undefined) return notReady(clockError);
      if (body.key !== undefined && server.config().server.forbidKeyReplication) {
        const fix = 'add the key to next_key_files on every node instead';
        return refusal('conflict', 'forbid_key_replication is set, so no key is accepted', fix);
      }
      await caWatch.refresh(true);
      const { files, secret, nextKeys } = caWatch.source;
      const opened = authorities.get(ca)!;
      const stored = filesUnder([ca, ...opened.formerIds], files);
      const error = uploadError(body, opened, stored, secret, nextKeys.of(ca));
      if (error !== undefined) {
        const fix = 'use akamu ca renew, akamu ca import or akamu ca root-list';
        return refusal('invalid_request', `cannot add the file to CA ${ca}: ${error}`, fix);
      }
      const [block, ...others] = fromPem(body.pem);
      if (
        block?.label === CRL_LABEL &&
        others.length === 0 &&
        block.der.length <= MAX_PARENT_CRL_BYTES
      ) {
        const received = { der: block.der, receivedMs: Date.now() };
        const crl = readParentCrl(received, possibleSigners(opened, stored))!;
        return storeCrl({ node, server }, ca, crl);
      }
      const records = caWatch.changesBy({ ...body, ca, atMs: Date.now() });
      return node.command({ kind: 'add-ca-file', ca, ...body, records });
    },
  }),
  route({
    method: 'GET',
    path: '/admin/ca/{ca}/state',
    minRole: 'ca_operations',
    description:
      "Get a CA's replicated keys, chains and revocations, as this node has applied them.",
    returns: CA_STATE,
    run: async ({ server, params: { ca } }) => {
      await server.caWatch.refresh(true);
      const opened = server.authorities.get(ca);
      return opened?.history
        ? done(describeState(opened, opened.history, server.caWatch))
        : unknownCa(ca, server);
    },
  }),
  route({
    method: 'POST',
    path: '/admin/ca-withdrawals',
    minRole: 'administrator',
    description: 'Permanently withdraw a key, chain or file that was added to a CA.',
    returns: CA_WITHDRAWAL,
    body: {
      type: {
        type: 'text',
        choices: ['key', 'chain', 'file'],
        example: 'chain',
        doc: 'What to withdraw.',
      },
      id: {
        type: 'text',
        maxLength: 512,
        example: 'default/kJ3…',
        doc: 'Its ID, from `GET /admin/changes`.',
      },
    },
    run: async ({ node, server, body }) => {
      if (!/^[\x21-\x7e]+$/.test(body.id)) {
        return refusal('invalid_request', 'invalid ID', 'use one from GET /admin/changes');
      }
      const result = await node.command({ kind: 'withdraw-from-ca', ...body });
      await server.caWatch.refresh();
      return result;
    },
  }),
];

function describeState(
  ca: OpenedCa,
  history: KeyHistory,
  { source, waitsFor, waitsForNames }: CaWatch,
): Infer<typeof CA_STATE> {
  const { issuer, parents, revocation } = latestGeneration(history);
  const shared = source.files.filter((file) => {
    const { id, role } = decodeOwner(file.ca);
    return role !== 'added' && [ca.id, ...ca.formerIds].includes(id);
  });
  const newestCrls = [...history.crls.values()].flatMap((crls) => {
    const sorted = newestFirst(crls);
    const newest = [sorted[0], sorted.find(({ isFull }) => isFull)];
    return [...new Set(newest)].filter((crl) => crl !== undefined);
  });
  return {
    records: history.records,
    crls: newestCrls.map(({ der }) => toPem(CRL_LABEL, der)),
    certificates: history.certificates.map(({ der }) => toPem('CERTIFICATE', der)),
    subordinates: history.subordinates.map(({ record }) => record),
    sharedFiles: [...shared, ...idFiles(ca)],
    nextKeys: source.nextKeys.of(ca.id).map(({ publicKey }) => publicKey.spkiHash),
    newest: {
      certificate: certificateId(issuer.certificate),
      root: keyHash(parents.at(-1) ?? issuer.certificate),
      isRevoked: revocation !== undefined,
      waitsFor: waitsFor.get(keyHash(issuer.certificate)) ?? [],
      waitsForNames: waitsForNames.get(keyHash(issuer.certificate)) ?? [],
    },
  };
}

export function unknownCa(id: string, { authorities }: ServerSide): Refusal {
  const ids = [...authorities.keys()].join(', ');
  return refusal('not_found', `CA not found: ${id}`, `use one of these CA IDs: ${ids}`);
}
