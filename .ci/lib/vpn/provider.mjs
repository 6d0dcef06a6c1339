// The package oidc-provider as https://login.example.com, for the clients of docs/topics/people.md.
// It logs everyone in as the `person` of login.json, whose address begins with its `mailbox`, without asking.
//
//   node provider.mjs KEY_FILE CERTIFICATE_FILE

import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import Provider from 'oidc-provider';

const login = () => JSON.parse(readFileSync('login.json', 'utf8'));
const provider = new Provider('https://login.example.com', {
  clients: [
    {
      client_id: 'CLIENT_ID',
      client_secret: 'CLIENT_SECRET',
      token_endpoint_auth_method: 'client_secret_post',
      redirect_uris: ['https://ca.example.com/login/staff/callback'],
    },
    {
      client_id: 'akamu-terminal',
      token_endpoint_auth_method: 'none',
      grant_types: ['urn:ietf:params:oauth:grant-type:device_code'],
      response_types: [],
    },
  ],
  claims: { profile: ['groups'], email: ['email', 'email_verified'] },
  // Otherwise these claims are only in UserInfo.
  conformIdTokenClaims: false,
  findAccount: (_, accountId) => ({
    accountId,
    claims: () => ({
      email: `${login().mailbox}@example.com`,
      email_verified: true,
      groups: ['vpn'],
    }),
  }),
  features: { devInteractions: { enabled: false }, deviceFlow: { enabled: true } },
});
const handle = provider.callback();
const [key, cert] = process.argv.slice(2).map((file) => readFileSync(file));

createServer({ key, cert }, async (request, response) => {
  if (!request.url.startsWith('/interaction/')) return handle(request, response);
  const { params } = await provider.interactionDetails(request, response);
  // Opaque, so that a search for the address cannot match the subject.
  const accountId = Buffer.from(login().person).toString('hex');
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  const result = { login: { accountId }, consent: { grantId: await grant.save() } };
  return provider.interactionFinished(request, response, result);
}).listen(443, '10.0.0.52');
