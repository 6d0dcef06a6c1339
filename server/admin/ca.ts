// Admin routes for the certificates and root CRLs added to a CA after it was created. Invariant:
// private keys are only sent encrypted. Never here: signing with the root key (server/cli).

import { type Route, route } from './route.ts';
import { ADDED_CA_FILE, CA_FILES } from './schemas/ca.ts';

export const CA_ROUTES: readonly Route[] = [
  route({
    method: 'GET',
    path: '/admin/ca/{ca}/files',
    least: 'ca_operations',
    does: 'List the certificates and root CRLs added to a CA since it was created.',
    returns: CA_FILES,
    run: ({ node, params }) => node.command({ kind: 'ca-files', ca: params.ca }),
  }),
  route({
    method: 'POST',
    path: '/admin/ca/{ca}/files',
    least: 'administrator',
    does: 'Distribute a certificate or CRL signed by the root CA to every node.',
    returns: ADDED_CA_FILE,
    body: {
      pem: {
        type: 'text',
        maxLength: 65_536,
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
    // The issuer's signature is verified later, when the CA is opened with this file.
    run: ({ node, params, body }) => node.command({ kind: 'add-ca-file', ...params, ...body }),
  }),
];
