// A small wrapper around the acme-client library, run as a separate process so that it has its own
// trust store: DIRECTORY-URL NAME WEBROOT CHAIN-FILE.

import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as acme from 'acme-client';
import { POLLING } from './polling.ts';

const [directoryUrl = '', name = '', webroot = '', chainFile = ''] = process.argv.slice(2);
const accountKey = await acme.crypto.createPrivateEcdsaKey();
const client = new acme.Client({ directoryUrl, accountKey, ...POLLING });
const [, csr] = await acme.crypto.createCsr({ commonName: name });
const chain = await client.auto({
  csr,
  email: 'admin@example.test',
  termsOfServiceAgreed: true,
  // The library's own check would use port 80.
  skipChallengeVerification: true,
  challengePriority: ['http-01'],
  challengeCreateFn: async (_authorization, { token }, keyAuthorization) => {
    writeFileSync(join(webroot, token), keyAuthorization);
  },
  challengeRemoveFn: async (_authorization, { token }) => rmSync(join(webroot, token)),
});
writeFileSync(chainFile, chain);
