// Third-party ACME libraries, each driven by a few lines in its own language.
// Invariant: the code follows the library's own documentation.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { succeed } from '../program.ts';
import { type Client, overWebroot, type Visit } from './visit.ts';

const NODE_PROGRAM = fileURLToPath(new URL('./npm/auto.ts', import.meta.url));
const ORDERING_PROGRAM = fileURLToPath(new URL('./npm/profile.ts', import.meta.url));

export const LIBRARY_CLIENTS: readonly Client[] = [
  { title: 'the Ruby gem acme-client', programs: ['ruby'], obtain: overWebroot(ruby) },
  { title: 'npm acme-client', programs: [], obtain: overWebroot(npm) },
];

/** As GitLab does it; Debian 12 ships a version that writes 2 into the request's version. */
const RUBY = `
require 'acme-client'
directory, name, webroot, chain = ARGV
client = Acme::Client.new(private_key: OpenSSL::PKey::RSA.new(2048), directory: directory)
client.new_account(contact: 'mailto:admin@example.test', terms_of_service_agreed: true)
order = client.new_order(identifiers: [name])
challenge = order.authorizations.first.http
File.write(File.join(webroot, challenge.token), challenge.file_content)
challenge.request_validation
while %w[pending processing].include?(challenge.status)
  sleep 0.2
  challenge.reload
end
raise "the challenge is #{challenge.status}: #{challenge.error}" unless challenge.status == 'valid'
key = OpenSSL::PKey::RSA.new(2048)
order.finalize(csr: Acme::Client::CertificateRequest.new(private_key: key, subject: { common_name: name }))
while order.status == 'processing'
  sleep 0.2
  order.reload
end
File.write(chain, order.certificate)
`;

async function ruby(visit: Visit, webroot: string): Promise<string> {
  const { home, name, directoryUrl, trustFile } = visit;
  const script = join(home, 'visit.rb');
  const chain = join(home, 'chain.pem');
  writeFileSync(script, RUBY);
  await succeed('ruby', [script, directoryUrl, name, webroot, chain], { SSL_CERT_FILE: trustFile });
  return chain;
}

async function npm(visit: Visit, webroot: string): Promise<string> {
  const { home, name, directoryUrl, trustFile } = visit;
  const chain = join(home, 'chain.pem');
  const args = [NODE_PROGRAM, directoryUrl, name, webroot, chain];
  await succeed(process.execPath, args, { NODE_EXTRA_CA_CERTS: trustFile });
  return chain;
}

/** npm acme-client, whose order has these members as well. */
export function orderByNpm(members: object): (visit: Visit, webroot: string) => Promise<string> {
  return async ({ home, name, directoryUrl, trustFile }, webroot) => {
    const chain = join(home, 'chain.pem');
    const args = [ORDERING_PROGRAM, directoryUrl, name, webroot, chain, JSON.stringify(members)];
    await succeed(process.execPath, args, { NODE_EXTRA_CA_CERTS: trustFile });
    return chain;
  };
}
