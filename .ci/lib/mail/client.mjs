// Orders an email certificate (RFC 8823), and prints its chain. It reads the challenge in a Maildir,
// and replies with sendmail.
//
//   node client.mjs DIRECTORY_URL INBOX ADDRESS CSR_FILE

import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { AcmeClient } from '../../../tools/rig/acme-client.ts';
import { until } from '../../../tools/rig/until.ts';

const [directoryUrl, inbox, address, csrFile] = process.argv.slice(2);

function mailedToken() {
  const mails = readdirSync(inbox).map((name) => readFileSync(join(inbox, name), 'utf8'));
  return /^Subject: ACME: (\S+)/m.exec(mails.join('\n'))?.[1];
}

async function present({ challenges: [challenge] }, thumbprint) {
  await until(
    () => mailedToken() !== undefined,
    () => 'the challenge email did not arrive',
  );
  const token = mailedToken();
  const input = `From: ${address}
To: ${challenge.from}
Subject: Re: ACME: ${token}

-----BEGIN ACME RESPONSE-----
${hash('sha256', `${token}${challenge.token}.${thumbprint}`, 'base64url')}
-----END ACME RESPONSE-----
`;
  execFileSync('sendmail', ['-t', '-f', address], { input });
  return challenge;
}

const client = new AcmeClient(directoryUrl, { solver: { present } });
await client.register();
const order = { identifiers: [{ type: 'email', value: address }] };
const { pem } = await client.issue({ order, csr: readFileSync(csrFile, 'base64url') });
client.close();
process.stdout.write(pem);
