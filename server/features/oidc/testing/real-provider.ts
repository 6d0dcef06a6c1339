// oidc-provider with one account, and a login page that is a single button. Its host is `localhost`,
// so that browsers treat it as another site than the nodes on 127.0.0.1.

import { createServer } from 'node:http';
// @ts-expect-error The package has no type definitions.
import Provider from 'oidc-provider';
import { listen } from '../../../../io/http/listen.ts';
import { CLIENT_ID, CLIENT_SECRET } from './settings.ts';

const SCOPE = 'openid profile email';
const ACCOUNT = 'u-1001';

/** `claims` is read at each login. */
export async function startProvider(redirectUri: string, claims: object) {
  const server = createServer();
  const address = await listen(server, '127.0.0.1:0', 'issuer');
  const issuer = `http://${address.replace('127.0.0.1', 'localhost')}`;
  const provider = new Provider(issuer, {
    clients: [{ client_id: CLIENT_ID, client_secret: CLIENT_SECRET, redirect_uris: [redirectUri] }],
    claims: { profile: ['groups'], email: ['email', 'email_verified'] },
    findAccount: () => ({ accountId: ACCOUNT, claims: () => ({ sub: ACCOUNT, ...claims }) }),
    pkce: { required: () => true },
    // The built-in login page loads a font from the internet.
    features: { devInteractions: { enabled: false } },
  });
  const handle = provider.callback();
  server.on('request', async (request, response) => {
    if (!request.url?.startsWith('/interaction/')) return handle(request, response);
    if (request.method === 'GET') {
      response.setHeader('Content-Type', 'text/html');
      return response.end('<form method="post"><button id="approve">Log in</button></form>');
    }
    const grant = new provider.Grant({ accountId: ACCOUNT, clientId: CLIENT_ID });
    grant.addOIDCScope(SCOPE);
    const result = { login: { accountId: ACCOUNT }, consent: { grantId: await grant.save() } };
    return provider.interactionFinished(request, response, result);
  });
  return { issuer, close: async () => server.close().closeAllConnections() };
}
