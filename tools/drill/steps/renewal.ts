// The steps that renew the intermediate and keep its key, in each situation of docs/guide/keys.md.

import { cpSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { isRoot } from '../certificate.ts';
import { inDays, ROOT_DAYS, signRequest } from '../company.ts';
import type { Model } from '../model.ts';
import { CERT_FILE } from '../node.ts';
import { expect } from '../violation.ts';
import {
  abandonRevokedMove,
  awaitIssuer,
  awaitNewKey,
  isUnderCompany,
  leaveOldParent,
  replaceKey,
  withNewKey,
} from './rollover.ts';
import { rootKeyOptions } from './root-key.ts';
import type { Context, Step } from './step.ts';

const DAY_MS = 86_400_000;
/** Enough to import a certificate on a busy machine. */
const BRIEF_VALIDITY_MS = 30_000;
/** Akamu's roots last 20 years. */
const LONG_VALIDITY_YEARS = 25;

export const RENEWAL_STEPS: readonly Step[] = [
  { name: 'renew', isHarmless: true, weight: 3, run: renew },
  {
    name: 'renew while stopped',
    isHarmless: true,
    weight: 3,
    isPossible: issuesFromFiles,
    run: renewWhileStopped,
  },
  {
    name: 'renew to another file',
    isHarmless: true,
    isPossible: issuesFromFiles,
    run: (context) => renewWhileStopped(context, 'renewed.pem'),
  },
  {
    name: 'renew beyond the root',
    isHarmless: true,
    isPossible: ({ hierarchy, isHalted }) => !hierarchy.root.isImported && !isHalted,
    run: renewBeyondRoot,
  },
  {
    name: 'renew with a wrong root key',
    isHarmless: true,
    isPossible: ({ hierarchy }) => !isRoot(hierarchy.issuer),
    run: renewWithWrongKey,
  },
  {
    name: 'renew at the company',
    isHarmless: true,
    weight: 2,
    isPossible: isRenewableAtCompany,
    run: renewAtCompany,
  },
  { name: 'renew a new key that has expired', isPossible: isUnderCompany, run: renewExpired },
];

function issuesFromFiles(model: Model): boolean {
  return model.hasFirstKey && !model.isHalted;
}

export function isRenewableAtCompany(model: Model): boolean {
  return isUnderCompany(model) && !model.isHalted && daysLeft(model) < ROOT_DAYS;
}

export function laterExpiryMs(model: Model): number {
  return inDays(daysLeft(model) + 1);
}

function daysLeft({ hierarchy }: Model): number {
  return Math.ceil((hierarchy.issuer.notAfterMs - Date.now()) / DAY_MS);
}

export async function renew(context: Context): Promise<void> {
  const { model, node } = context;
  await abandonRevokedMove(context);
  const line = `ca renew --yes ${rootKeyOptions(context)}`;
  await leaveOldParent(context, line);
  if (model.isHalted) {
    await node.refuse(line, /--new-key/);
    return replaceKey(context);
  }
  await runRenewal(context, line, await expiresWithRoot(context));
  await awaitRenewal(context);
}

async function renewWhileStopped(context: Context, output?: string): Promise<void> {
  const { site, node } = context;
  const needsLongerRoot = await expiresWithRoot(context);
  const line = `ca renew --yes ${rootKeyOptions(context)}${output ? ` --output ${output}` : ''}`;
  await node.stop();
  await runRenewal(context, line, needsLongerRoot);
  if (output) cpSync(node.path(output), node.path(CERT_FILE));
  await node.start();
  for (const peer of site.peersOf(node)) {
    cpSync(node.path(CERT_FILE), peer.path(CERT_FILE));
    await peer.restart();
  }
  await awaitRenewal(context);
}

async function renewBeyondRoot(context: Context): Promise<void> {
  const { model, site } = context;
  for (const node of site.nodes) node.configureCa({ ca_validity_years: LONG_VALIDITY_YEARS });
  for (const node of site.nodes) await node.restart();
  await renew(context);
  expect(daysLeft(model) >= 365 * LONG_VALIDITY_YEARS, 'the root does not cut the renewal short');
}

async function renewWithWrongKey(context: Context): Promise<void> {
  const { safe } = context.site;
  safe.certify('unrelated');
  for (const file of ['missing.key', 'unrelated.key']) {
    await context.node.refuse(`ca renew --root-key ${safe.path(file)}`, /--root-key/);
  }
  await renew(context);
}

async function renewAtCompany(context: Context): Promise<void> {
  const { model, site, node } = context;
  await node.run(signRequest(site, (await node.run('ca csr')).stdout, laterExpiryMs(model)));
  await awaitRenewal(context);
}

async function renewExpired(context: Context): Promise<void> {
  const { site, node } = context;
  const { stdout } = await withNewKey(context, () => node.run('ca csr --new-key'));
  const notAfterMs = Date.now() + BRIEF_VALIDITY_MS;
  await node.run(`${signRequest(site, stdout, notAfterMs)} --delay 0`);
  await awaitNewKey(context);
  await node.stop();
  await sleep(Math.max(0, notAfterMs + 1000 - Date.now()));
  await node.start(`${node.origin}/healthz`);
  await renew(context);
}

async function expiresWithRoot({ model, node }: Context): Promise<boolean> {
  const { root, issuer } = model.hierarchy;
  if (!root.isImported || isRoot(issuer)) return false;
  return issuer.notAfterMs >= (await node.root()).notAfterMs;
}

async function runRenewal(
  { node }: Context,
  line: string,
  needsLongerRoot: boolean,
): Promise<void> {
  // A renewal in the same second as the last one would not extend anything.
  await sleep(1000 - (Date.now() % 1000));
  if (needsLongerRoot) await node.refuse(line, /--renew-root/);
  await node.run(needsLongerRoot ? `${line} --renew-root` : line);
}

export function awaitRenewal(context: Context): Promise<void> {
  const old = context.model.hierarchy.issuer;
  return awaitIssuer(context, 'a renewed certificate', ({ keyId, notAfterMs }) => {
    return keyId === old.keyId && notAfterMs > old.notAfterMs;
  });
}
