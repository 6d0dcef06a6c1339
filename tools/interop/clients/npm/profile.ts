// Uses the acme-client library with extra order members, given as JSON, that its automatic mode
// cannot send: DIRECTORY-URL NAME WEBROOT CHAIN-FILE MEMBERS.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as acme from 'acme-client';
import { POLLING } from './polling.ts';

const [directoryUrl = '', name = '', webroot = '', chainFile = '', more = '{}'] =
  process.argv.slice(2);
const accountKey = await acme.crypto.createPrivateEcdsaKey();
const client = new acme.Client({ directoryUrl, accountKey, ...POLLING });
await client.createAccount({ termsOfServiceAgreed: true });
// It sends whatever members it is given.
const request = { identifiers: [{ type: 'dns', value: name }], ...JSON.parse(more) };
const order = await client.createOrder(request);
for (const authorization of await client.getAuthorizations(order)) {
  const challenge = authorization.challenges.find(({ type }) => type === 'http-01')!;
  const answer = await client.getChallengeKeyAuthorization(challenge);
  writeFileSync(join(webroot, challenge.token), answer);
  await client.completeChallenge(challenge);
  await client.waitForValidStatus(challenge);
}
const [, csr] = await acme.crypto.createCsr({ commonName: name });
const done = await client.finalizeOrder(order, csr);
const { 'star-certificate': rolling } = done as { readonly 'star-certificate'?: string };
const chain = rolling ? (await fetch(rolling)).text() : client.getCertificate(done);
writeFileSync(chainFile, await chain);
