// Adds dns-persist-01 support to the acme-client library. It publishes the record once through the
// DNS API, changes the account key, and then orders: DIRECTORY-URL NAME DESK-URL CHAIN-FILE.

import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import * as acme from 'acme-client';
import { POLLING } from './polling.ts';

/** The library's internal method for sending any challenge response. Its types omit it. */
interface Api {
  readonly api: { completeChallenge(url: string, answer: object): Promise<unknown> };
}

const [directoryUrl = '', name = '', deskUrl = '', chainFile = ''] = process.argv.slice(2);
const accountKey = await acme.crypto.createPrivateEcdsaKey();
const client = new acme.Client({ directoryUrl, accountKey, ...POLLING });
await client.createAccount({ termsOfServiceAgreed: true });

const { meta } = (await (await fetch(directoryUrl)).json()) as {
  readonly meta: { readonly issuerDomainNames: readonly string[] };
};
const value = `${meta.issuerDomainNames[0]}; accountdigest=${digest()}; policy=wildcard`;
const record = { fqdn: `_validation-persist.${name}.`, value };
await fetch(`${deskUrl}/present`, { method: 'POST', body: JSON.stringify(record) });

await client.updateAccountKey(await acme.crypto.createPrivateEcdsaKey());
const names = [name, `*.${name}`, `a.b.${name}`];
const identifiers = names.map((each) => ({ type: 'dns', value: each }));
const order = await client.createOrder({ identifiers });
for (const { identifier, challenges } of await client.getAuthorizations(order)) {
  const challenge = challenges.find(({ type }) => String(type) === 'dns-persist-01')!;
  const answer = identifier.value === name ? {} : { ancestorDomain: name };
  await (client as unknown as Api).api.completeChallenge(challenge.url, answer);
  await client.waitForValidStatus(challenge);
}
const [, csr] = await acme.crypto.createCsr({ altNames: names });
writeFileSync(chainFile, await client.getCertificate(await client.finalizeOrder(order, csr)));

function digest(): string {
  const { crv, kty, x, y } = acme.crypto.getJwk(accountKey) as acme.EcdsaPublicJwk;
  const thumbprint = createHash('sha256').update(JSON.stringify({ crv, kty, x, y }));
  const text = name + thumbprint.digest('base64url') + client.getAccountUrl();
  const hash = createHash('sha256').update(Uint8Array.of(name.length)).update(text);
  return `sha-256/${hash.digest('base64url')}`;
}
