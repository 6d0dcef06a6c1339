// Ansible's module acme_certificate (community.crypto), which a play calls twice: once for the
// challenges, and again when their answers are in place. It is ten times as large as all other
// clients together, so CI does without it.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { succeed } from '../program.ts';
import { type Client, overWebroot, requestByOpenssl, type Visit } from './visit.ts';

export const ANSIBLE: Client = {
  title: "Ansible's acme_certificate",
  programs: ['ansible-playbook', 'openssl'],
  obtain: overWebroot(ansible),
};

async function ansible(visit: Visit, webroot: string): Promise<string> {
  const { home, name, directoryUrl, trustFile } = visit;
  const { account, csr } = await requestByOpenssl(visit);
  const chain = join(home, 'chain.pem');
  const playbook = join(home, 'play.yml');
  const order = {
    account_key_src: account,
    acme_directory: directoryUrl,
    acme_version: 2,
    challenge: 'http-01',
    csr,
    fullchain_dest: chain,
    terms_agreed: true,
  };
  const module = 'community.crypto.acme_certificate';
  const answer = `found.challenge_data['${name}']['http-01']`;
  const dest = `${webroot}/{{ ${answer}.resource | basename }}`;
  const tasks = [
    { [module]: order, register: 'found' },
    { 'ansible.builtin.copy': { dest, content: `{{ ${answer}.resource_value }}` } },
    { [module]: { ...order, data: '{{ found }}' } },
  ];
  // JSON is valid YAML.
  writeFileSync(playbook, JSON.stringify([{ hosts: 'localhost', gather_facts: false, tasks }]));
  const options = ['--connection', 'local', '--inventory', 'localhost,', playbook];
  await succeed('ansible-playbook', options, { HOME: home, SSL_CERT_FILE: trustFile });
  return chain;
}
