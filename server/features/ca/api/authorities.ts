// The routes that describe the CAs of this node. They need no running node and no database.
// Invariant: to an operator who is limited to some CAs, the others look as if they did not exist.

import { done, refusal } from '../../../../core/runtime/result.ts';
import { type Caller, route, type ServerSide } from '../../../api/route.ts';
import type { Infer } from '../../../api/schema.ts';
import { type CaDetails, describeCas } from '../queries.ts';
import { CA, CAS } from './schemas.ts';

export type CaList = Infer<typeof CAS>;

export const AUTHORITY_ROUTES = [
  route({
    method: 'GET',
    path: '/admin/ca',
    syncsFirst: false,
    minRole: 'auditor',
    isByCa: true,
    description: 'List the CAs, the default CA first.',
    returns: CAS,
    run: async ({ server, caller }) => done({ items: visibleTo(caller, server) } satisfies CaList),
  }),
  route({
    method: 'GET',
    path: '/admin/ca/{ca}',
    syncsFirst: false,
    minRole: 'auditor',
    isByCa: true,
    description:
      'Get a CA with its chain, fingerprints, expiry, and its directory, CRL and OCSP URLs.',
    returns: CA,
    run: async ({ server, caller, params }) => {
      const ca = visibleTo(caller, server).find(({ id }) => id === params.ca);
      return ca
        ? done(ca)
        : refusal('not_found', 'CA not found', {
            fix: 'list the CAs with',
            command: 'akamu status',
          });
    },
  }),
];

function visibleTo({ cas }: Caller, server: ServerSide): readonly CaDetails[] {
  const { config, authorities, version, secret } = server;
  const waitsFor = server.caWatch.waitsForNames;
  return describeCas(
    { config: config(), authorities, version, secret: secret(), waitsFor },
    Date.now(),
    cas,
  );
}
