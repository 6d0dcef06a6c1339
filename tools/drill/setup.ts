// Creates the CA that a sequence starts from, as docs/guide/keys.md describes for each kind of key and root.

import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import type { Validation } from '../rig/akamu-process.ts';
import { createCompanyRoot, signRequest } from './company.ts';
import type { Holder } from './holders/holder.ts';
import { Model, type Protection, type Root } from './model.ts';
import { CERT_FILE, KEY_FILE, type Node, ROOT_KEY_FILE } from './node.ts';
import { DOMAIN, JWKS_FILE, PROFILES, tokenSections } from './policy.ts';
import type { Setup } from './sequence.ts';
import type { Site } from './site.ts';
import { joinNode } from './steps/nodes.ts';
import { requirePassword } from './steps/protection.ts';

export async function setUp(
  site: Site,
  setup: Setup,
  validation: Validation,
): Promise<Model<Holder>> {
  const node = site.addNode();
  const nodeCount = Math.max(setup.nodes, setup.durability === 'strict' ? 2 : 1);
  await site.tokenIssuer.start();
  await site.provider.start();
  configure(site, node, validation);
  if (setup.name_constraints) node.configureCa({ name_constraints: [DOMAIN, 'localhost'] });
  if (nodeCount > 1) {
    node.configureGossip({ listen_addr: new URL(node.gossipUrl).host, discovery: true });
  }
  const protection = protect(site, node, setup);
  const imported =
    setup.root === 'self-signed'
      ? await importSelfSigned(site, node, protection)
      : await createIntermediate(site, node, setup);
  await node.start();
  const root = imported ?? {
    certificate: await node.root(),
    isImported: false,
    canSignRoots: true,
    keyFile: node.path(ROOT_KEY_FILE),
    passwordFile: protection.passwordFile,
  };
  const model = new Model<Holder>({ issuer: await node.issuer(), root }, protection);
  while (site.nodes.length < nodeCount) await joinNode({ model, site, node });
  await site.addAdministrator(node);
  if (imported && setup.root !== 'self-signed') {
    await node.run(`ca root-list --root-key ${imported.keyFile}`);
  }
  return model;
}

function configure(
  { ports, baseUrl, plainUrl, tokenIssuer, provider }: Site,
  node: Node,
  validation: Validation,
): void {
  mkdirSync(node.path('data/ca'), { recursive: true });
  writeFileSync(node.path(JWKS_FILE), JSON.stringify(tokenIssuer.jwks));
  node.settings = {
    listen_addr: `${node.address}:${ports.acme}`,
    est_listen_addr: `${node.address}:${ports.est}`,
    base_url: baseUrl,
    tls: { enabled: false },
    admin: { listen_addr: `${node.address}:${ports.admin}` },
    server: {
      dns_resolver_addr: validation.dnsAddress,
      http_validation_port: validation.httpPort,
      validation_networks: ['127.0.0.0/8'],
      shutdown_delay_secs: 0,
    },
    ca: [{ key_file: KEY_FILE, cert_file: CERT_FILE, crl_url: `${plainUrl}/ca/crl` }],
    policy: {},
    profiles: { providers: { local: { type: 'builtin', profiles: PROFILES } } },
    tokens: tokenSections(tokenIssuer.url, provider.issuer),
  };
}

function protect(site: Site, node: Node, { keys, root }: Setup): Protection {
  const isInToken = keys.endsWith('token');
  const passwordFile = keys === 'encrypted' ? site.newPassword() : undefined;
  // A self-signed CA brings its key, which such a token cannot import.
  site.hasSignOnlyToken = keys === 'sign-only token' && root !== 'self-signed';
  if (isInToken) node.configureCa({ key_file: site.tokenUri('issuing') });
  if (passwordFile) requirePassword(node, passwordFile);
  return { passwordFile, isInToken, usesNextKeyFiles: false };
}

/** Returns the root, unless Akamu creates that too. */
async function createIntermediate(site: Site, node: Node, setup: Setup): Promise<Root | undefined> {
  if (setup.keys === 'adopted token' || site.hasSignOnlyToken) {
    site.generateInToken('issuing');
    await node.run(`ca token ${setup.root === 'own' ? '--new-ca' : '--adopt'}`);
  } else if (setup.root === 'own') await node.run('ca create');
  if (setup.root === 'own') return undefined;
  const root = createCompanyRoot(site, setup.root !== 'pathlen:1');
  await node.run(signRequest(site, (await node.run('ca csr')).stdout));
  return root;
}

async function importSelfSigned(site: Site, node: Node, protection: Protection): Promise<Root> {
  const root = createCompanyRoot(site, true);
  writeFileSync(node.path(CERT_FILE), root.certificate.pem);
  cpSync(root.keyFile, node.path(KEY_FILE));
  if (protection.passwordFile) await node.run('ca encrypt');
  if (protection.isInToken) {
    await node.run(`ca token --import ${KEY_FILE}`);
    rmSync(node.path(KEY_FILE));
  }
  return root;
}
