// The [oidc] section of the tests.

export const CLIENT_ID = 'akamu';
export const CLIENT_SECRET = 'hunter2-of-the-client';

export function oidcSettings(issuer: string, consoleUrl: string, more = ''): string {
  return `[oidc]
issuer = "${issuer}"
client_id = "${CLIENT_ID}"
client_secret = "${CLIENT_SECRET}"
console_url = "${consoleUrl}"
${more}
[oidc.roles]
administrator = ["pki-admins"]
ca_ra = ["help-desk"]
`;
}
