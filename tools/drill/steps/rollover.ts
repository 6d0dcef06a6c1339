// The steps that replace the intermediate's key or the root (docs/topics/rollover.md).

import { cpSync } from 'node:fs';
import { type Certificate, isRoot, readCertificate } from '../certificate.ts';
import { signRequest } from '../company.ts';
import { EstHolder } from '../holders/est-holder.ts';
import type { Model } from '../model.ts';
import { eventually, expect } from '../violation.ts';
import { rootKeyOptions } from './root-key.ts';
import type { Context, Step } from './step.ts';

export const ROLLOVER_STEPS: readonly Step[] = [
  { name: 'new key', isHarmless: true, weight: 4, run: replaceKey },
  { name: 'new key in next_key_files', isHarmless: true, run: replaceKeyLocally },
  { name: 'new key while stopped', isHarmless: true, run: replaceKeyWhileStopped },
  {
    name: 'new key from the company',
    isHarmless: true,
    weight: 2,
    isPossible: isUnderCompany,
    run: importNewKey,
  },
  { name: 'new root', isHarmless: true, weight: 4, run: addRoot },
  {
    name: 'switch root',
    isHarmless: true,
    weight: 3,
    isPossible: (model) => !model.isHalted,
    run: switchRoot,
  },
  {
    name: 'switch back',
    isHarmless: true,
    weight: 2,
    isPossible: (model) => !model.isHalted && model.hierarchy.oldRoot !== undefined,
    run: (context) => switchRoot(context, true),
  },
];

export function isUnderCompany({ hierarchy, first }: Model): boolean {
  return hierarchy.root.isImported && !isRoot(first.issuer);
}

export async function replaceKey(context: Context): Promise<void> {
  await addKey(context, '--delay 0');
  await awaitNewKey(context);
}

/** Certifies a new key, without waiting for it to take over. */
export async function addKey(context: Context, options = ''): Promise<void> {
  await abandonRevokedMove(context);
  const line = `ca renew --new-key --yes ${options} ${rootKeyOptions(context)}`;
  await withNewKey(context, async () => {
    await leaveOldParent(context, line);
    await context.node.run(line);
  });
}

/** If both roots signed the intermediate, `ca renew` needs the switch, and drops the old chain. */
export async function leaveOldParent(context: Context, renewal: string): Promise<void> {
  const { model } = context;
  if (!model.hasTwoParents) return;
  await finishMove(context, renewal);
  model.hierarchy = { ...model.hierarchy, oldRoot: undefined };
}

export function awaitNewKey(context: Context): Promise<void> {
  const { stored } = context.model;
  return awaitIssuer(context, 'a new key', ({ keyId }) => !stored.has(`key ${keyId}`));
}

/** Waits until every node has the same, expected issuer, and records it. */
export function awaitIssuer(
  { model, site }: Context,
  description: string,
  isExpected: (issuer: Certificate) => boolean,
): Promise<void> {
  return eventually(async () => {
    const issuers = await Promise.all(site.nodes.map((node) => node.issuer()));
    const serials = issuers.map(({ serial }) => serial);
    const isDone = new Set(serials).size === 1 && isExpected(issuers[0]!);
    expect(isDone, `every node issues with ${description}`, serials.join(', '));
    model.useIssuer(issuers[0]!);
  });
}

export function awaitSameKey(context: Context): Promise<void> {
  const { issuer } = context.model.hierarchy;
  return awaitIssuer(context, 'the expected key', ({ keyId }) => keyId === issuer.keyId);
}

function replaceKeyLocally(context: Context): Promise<void> {
  const { model } = context;
  model.protection = { ...model.protection, usesNextKeyFiles: true };
  return replaceKey(context);
}

async function replaceKeyWhileStopped(context: Context): Promise<void> {
  const { node } = context;
  await node.stop();
  await node.refuse(`ca renew --new-key ${rootKeyOptions(context)}`, /start it first/);
  await node.start();
  await replaceKey(context);
}

/** The certificate comes back to another node than the one that made the request. */
async function importNewKey(context: Context): Promise<void> {
  const { site, node } = context;
  const { stdout } = await withNewKey(context, () => node.run('ca csr --new-key'));
  await site.converge();
  await (site.peersOf(node)[0] ?? node).run(`${signRequest(site, stdout)} --delay 0`);
  await awaitNewKey(context);
}

async function addRoot(context: Context): Promise<void> {
  const { model, site, node } = context;
  await abandonRevokedMove(context);
  const oldRoot = model.hierarchy.root;
  const keyFile = site.safe.path(`${site.uniqueName('root')}.key`);
  const line = `ca new-root --delay 0 ${rootKeyOptions(context)} --new-root-key ${keyFile}`;
  await finishMove(context, line);
  const { stdout } = await withNewKey(context, () => node.run(line));
  const root = {
    certificate: readCertificate(stdout),
    isImported: false,
    canSignRoots: true,
    keyFile,
    passwordFile: oldRoot.passwordFile ?? model.protection.passwordFile,
  };
  model.roots.push(root);
  model.hierarchy = { ...model.hierarchy, root, oldRoot, isMoving: true };
  await awaitNewKey(context);
}

export async function finishMove(context: Context, refusedLine: string): Promise<void> {
  if (!context.model.hierarchy.isMoving) return;
  await context.node.refuse(refusedLine, /akamu ca switch-root/);
  await switchRoot(context);
}

/** A revoked key cannot switch roots, so one with two parents is replaced under the old root. */
export async function abandonRevokedMove(context: Context): Promise<void> {
  const { model, node } = context;
  const { issuer, oldRoot, isMoving } = model.hierarchy;
  if (!(model.isHalted && model.hasTwoParents && isMoving)) return;
  await node.refuse(`ca renew ${rootKeyOptions(context)}`, /--new-key with the old root's key/);
  model.hierarchy = { issuer, root: oldRoot! };
  await replaceKey(context);
}

async function switchRoot(context: Context, isBack = false): Promise<void> {
  const { model, site, node } = context;
  const line = `ca switch-root${isBack ? ' --back' : ''}`;
  if (model.hierarchy.oldRoot === undefined) {
    await node.refuse(line, /akamu ca new-root/);
    await addRoot(context);
    // Without a cross-signed chain, a device that has missed the new root cannot even connect.
    for (const each of model.hasTwoParents ? model.holders : [])
      if (each instanceof EstHolder && each.traits.trustsOnlyCacerts) await each.fetchCacerts(node);
  } else if (model.isHalted) {
    await node.refuse(line, /akamu ca renew --new-key/);
    await replaceKey(context);
  }
  await node.run(line);
  model.hierarchy = { ...model.hierarchy, isMoving: isBack };
  const { certificate } = isBack ? model.hierarchy.oldRoot! : model.hierarchy.root;
  for (const each of site.nodes) {
    await eventually(async () => {
      const { keyId } = await each.root();
      expect(keyId === certificate.keyId, 'every node serves the chosen root', each.name);
    });
  }
  await awaitSameKey(context);
}

/** Surrounds a command with the steps of "Without replicating the key", where they apply. */
export async function withNewKey<T>(
  { model, site, node }: Context,
  create: () => Promise<T>,
): Promise<T> {
  const { isInToken, usesNextKeyFiles } = model.protection;
  if (!isInToken && !usesNextKeyFiles) return create();
  const label = site.uniqueName('next');
  const location = isInToken ? site.tokenUri(label) : `data/ca/${label}.pem`;
  for (const each of site.nodes) {
    each.configureCa({ next_key_files: [...(each.settings.ca[0].next_key_files ?? []), location] });
    await each.run('reload');
  }
  if (site.hasSignOnlyToken) {
    site.generateInToken(label);
    await node.run('ca token --adopt --next');
  }
  const result = await create();
  if (isInToken) return result;
  for (const peer of site.peersOf(node)) cpSync(node.path(location), peer.path(location));
  return result;
}
