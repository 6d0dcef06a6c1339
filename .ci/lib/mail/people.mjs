// Adds a login to a node's config file, and gets each user a certificate that lasts 10 days.
//
//   node people.mjs BASE_URL CONFIG_FILE USER…

import assert from 'node:assert';
import { execFileSync } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { JANE, peopleSettings } from '../../../server/features/enrollment/testing/person.ts';
import { FaultyProvider } from '../../../tools/rig/faulty-provider.ts';

const [baseUrl, configFile, ...users] = process.argv.slice(2);
const provider = new FaultyProvider();
await provider.start();
const settings = peopleSettings(provider.issuer);
appendFileSync(configFile, settings.replace(/validity_days = \d+/, 'validity_days = 10'));
execFileSync('akamu', ['reload'], { stdio: 'inherit' });

for (const user of users) {
  provider.faults = {
    claims: { ...JANE, sub: user, email: `${user}@example.com` },
    userInfo: { sub: user },
  };
  const start = await fetch(`${baseUrl}/login/staff`);
  const link = /<a href="([^"]+)"/.exec(await start.text())[1].replaceAll('&amp;', '&');
  const query = new URLSearchParams(await (await fetch(link)).json());
  const headers = { cookie: start.headers.getSetCookie()[0].split(';')[0] };
  const end = await fetch(`${baseUrl}/login/staff/callback?${query}`, { headers });
  assert.equal(end.status, 200, await end.text());
}
await provider.close();
