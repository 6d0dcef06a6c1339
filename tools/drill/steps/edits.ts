// The steps that edit the config file or replace a CA's files by hand, harmlessly or not. Those that
// toggle a setting undo their own edit when they run again.
// Invariant: `akamu config check` sees each edit before the restart that applies it.

import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { PROPAGATION_MS } from '../../../core/features/ca/rollover.ts';
import { readCertificate, readChain } from '../certificate.ts';
import { certifyRequest, createSelfSigned, inDays, reissueRoot } from '../company.ts';
import { type Model, SECOND_CA, SECOND_CA_PATH } from '../model.ts';
import { CERT_FILE, KEY_FILE, type Node } from '../node.ts';
import { checkConfig } from '../policy.ts';
import { awaitRenewal, isRenewableAtCompany, laterExpiryMs } from './renewal.ts';
import { awaitNewKey, isUnderCompany } from './rollover.ts';
import type { Context, Step } from './step.ts';

export const MISTYPED_PATH = '/ca/typo/';

export const EDIT_STEPS: readonly Step[] = [
  { name: 'rename the CA', weight: 2, isHarmless: true, isPossible: canIssue, run: renameCa },
  crlUrlStep('name the CA in crl_url', ({ site, node }) => `${site.plainUrl}/ca/${node.caId}/crl`),
  crlUrlStep('move crl_url to a proxy', () => 'http://crl.drill.test/ca/crl'),
  { name: 'reset crl_url', isHarmless: true, isPossible: canIssue, run: resetCrlUrl },
  { name: 'mistype crl_url', isPossible: canIssue, run: mistypeCrlUrl },
  {
    name: 'toggle the CRL port',
    weight: 2,
    isPossible: (model) => canIssue(model) && !model.isClustered,
    run: toggleCrlPort,
  },
  {
    name: 'toggle a second CA',
    weight: 3,
    isPossible: (model) => canIssue(model) && hasPlainKeyFile(model),
    run: toggleSecondCa,
  },
  {
    name: 'replace cert_file with a reissued intermediate',
    isHarmless: true,
    isPossible: (model) => hasCompanyFiles(model) && isRenewableAtCompany(model),
    run: reissueIntermediate,
  },
  {
    name: 'put a reissued root in cert_file',
    isHarmless: true,
    isPossible: hasCompanyFiles,
    run: (context) => replaceRoot(context, reissueRoot(context.site)),
  },
  {
    name: 'put an expired and a valid root in cert_file',
    isHarmless: true,
    isPossible: hasCompanyFiles,
    run: addExpiredRoot,
  },
  {
    name: 'replace the files with a new intermediate',
    isHarmless: true,
    isPossible: (model) => hasCompanyFiles(model) && hasPlainKeyFile(model),
    run: replaceIntermediate,
  },
];

/** `config check` fails for a revoked issuer. */
export function canIssue({ isHalted }: Model): boolean {
  return !isHalted;
}

function hasPlainKeyFile({ protection }: Model): boolean {
  return !protection.isInToken && !protection.passwordFile;
}

function hasCompanyFiles(model: Model): boolean {
  return isUnderCompany(model) && model.hasFirstKey && canIssue(model);
}

/** Edits, checks and restarts one node after the other. */
export async function editNodes(
  { model, site }: Context,
  edit: (node: Node) => void,
): Promise<void> {
  for (const node of site.nodes) {
    edit(node);
    await checkConfig(node);
    await node.restart();
  }
  model.noteEdit();
}

function renameCa(context: Context): Promise<void> {
  const id = context.node.caId === 'default' ? 'prod' : 'default';
  return editNodes(context, (node) => node.configureCa({ id }));
}

function crlUrlStep(name: string, urlOf: (context: Context) => string): Step {
  const run = (context: Context) => setCrlUrl(context, urlOf(context));
  return { name, isHarmless: true, isPossible: canIssue, run };
}

export function setCrlUrl(context: Context, url: string): Promise<void> {
  return editNodes(context, (node) => node.configureCa({ crl_url: url }));
}

export function resetCrlUrl(context: Context): Promise<void> {
  return setCrlUrl(context, `${context.site.plainUrl}/ca/crl`);
}

function mistypeCrlUrl(context: Context): Promise<void> {
  context.model.deadUrls.add(MISTYPED_PATH);
  return setCrlUrl(context, `${context.site.plainUrl}${MISTYPED_PATH}crl`);
}

/** Undoes the toggles that have left CRL URLs unserved. */
export async function serveAgain(context: Context): Promise<void> {
  const { deadUrls } = context.model;
  if (deadUrls.has(SECOND_CA_PATH)) await toggleSecondCa(context);
  if (deadUrls.has(`:${context.site.ports.crl}/`)) await toggleCrlPort(context);
}

/** Moves the CRLs to their own listener, or closes it although certificates name it. */
function toggleCrlPort(context: Context): Promise<void> {
  const { model, site, node } = context;
  const { ca_listen_addr: listener, ...settings } = node.settings;
  const origin = `http://localhost:${site.ports.crl}`;
  const isOpening = listener === undefined;
  model.hasUsedCrlPort = true;
  model.setServed(`:${site.ports.crl}/`, isOpening);
  return editNodes(context, () => {
    const address = `${node.address}:${site.ports.crl}`;
    node.settings = { ...settings, ...(isOpening && { ca_listen_addr: address }) };
    node.configureCa({ crl_url: `${isOpening ? origin : site.plainUrl}/ca/crl` });
  });
}

/** Adds it, removes it although it has holders, or puts it back. */
function toggleSecondCa(context: Context): Promise<void> {
  const { model, site } = context;
  const isAdding = !model.servesSecondCa;
  const second = { ...SECOND_CA, crl_url: `${site.plainUrl}${SECOND_CA_PATH}crl` };
  model.secondRoot ??= {
    ...model.first.root,
    certificate: readCertificate(createSelfSigned(site, 'lab')),
  };
  model.setServed(SECOND_CA_PATH, isAdding);
  return editNodes(context, (each) => {
    const first = { ...each.settings.ca[0], is_default: true };
    each.settings = { ...each.settings, ca: isAdding ? [first, second] : [first] };
    if (!isAdding) return;
    mkdirSync(each.path('data/lab'), { recursive: true });
    cpSync(site.safe.path('lab.key'), each.path(SECOND_CA.key_file));
    cpSync(site.safe.path('lab.pem'), each.path(SECOND_CA.cert_file));
  });
}

async function reissueIntermediate(context: Context): Promise<void> {
  const { model, site, node } = context;
  const { stdout } = await node.run('ca csr');
  await replaceCertFile(context, certifyRequest(site, stdout, laterExpiryMs(model)));
  await awaitRenewal(context);
}

function addExpiredRoot(context: Context): Promise<void> {
  const { site } = context;
  return replaceRoot(context, reissueRoot(site, inDays(-30)) + reissueRoot(site));
}

function replaceRoot(context: Context, roots: string): Promise<void> {
  const [issuer] = readChain(readFileSync(context.node.path(CERT_FILE), 'utf8'));
  return replaceCertFile(context, issuer!.pem, roots);
}

async function replaceIntermediate(context: Context): Promise<void> {
  const { site } = context;
  const name = site.uniqueName('intermediate');
  site.safe.certify(name);
  const issuer = certifyRequest(site, readFileSync(site.safe.path(`${name}.csr`), 'utf8'));
  await replaceCertFile(context, issuer, undefined, `${name}.key`);
  // No option shortens the wait for a key that arrives in the files.
  await sleep(PROPAGATION_MS);
  await awaitNewKey(context);
}

/** `keyFile` is in the safe. */
function replaceCertFile(
  context: Context,
  issuer: string,
  roots: string = context.model.first.root.certificate.pem,
  keyFile?: string,
): Promise<void> {
  return editNodes(context, (node) => {
    writeFileSync(node.path(CERT_FILE), issuer + roots);
    if (keyFile !== undefined) cpSync(context.site.safe.path(keyFile), node.path(KEY_FILE));
  });
}
