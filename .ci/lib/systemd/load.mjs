// The load during a power cut. Four clients register, get certificates and revoke them.
// It prints each change once the CA has acknowledged it.

import { X509Certificate } from 'node:crypto';
import { createServer } from 'node:http';
import { basename } from 'node:path';
import { AcmeClient, http01Solver } from '../../../tools/rig/acme-client.ts';
import { makeCsr } from '../../../tools/rig/csr.ts';

const CLIENTS = 4;
const MAX_ROUNDS = 100;
const [directoryUrl] = process.argv.slice(2);
const responses = new Map();

async function issueAndRevoke(name) {
  const client = new AcmeClient(directoryUrl, { solver: http01Solver(responses) });
  await client.register();
  console.log(`registered ${basename(client.kid)}`);
  const order = { identifiers: [{ type: 'dns', value: name }] };
  const csr = Buffer.from(makeCsr(name)).toString('base64url');
  const { serialNumber, raw } = new X509Certificate((await client.issue({ order, csr })).pem);
  console.log(`issued ${serialNumber}`);
  const { revokeCert } = await client.session.directory();
  await client.step('revoke', revokeCert, { certificate: raw.toString('base64url') });
  console.log(`revoked ${serialNumber}`);
  client.close();
}

createServer(({ url }, response) => response.end(responses.get(basename(url))))
  .listen(80)
  .unref();
await Promise.all(
  Array.from({ length: CLIENTS }, async (_, client) => {
    for (let round = 0; round < MAX_ROUNDS; round += 1) {
      await issueAndRevoke(`load-${client}-${round}.www.example.com`);
    }
  }),
);
