// What the commands that change a CA share: they open it as the running server sees it, and install
// a change on all nodes, or in this host's files if no server is running.
// Invariant: a change is verified before any of it is published or saved.

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { MAX_CA_FILE_LENGTH } from '../../../../core/features/ca/files.ts';
import { PROPAGATION_MS } from '../../../../core/features/ca/rollover.ts';
import { equalBytes } from '../../../../core/lib/bytes.ts';
import { withContext, withSuffix } from '../../../../core/lib/explanation.ts';
import { formatDuration } from '../../../../core/lib/time.ts';
import type { ClusterSecret } from '../../../../io/peer/identity/cluster-secret.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { keyName } from '../../../../io/pki/signer/key-name.ts';
import { createSigner } from '../../../../io/pki/signer/open.ts';
import { isTokenUri } from '../../../../io/pki/signer/token-uri.ts';
import type { Certificate } from '../../../../io/pki/x509/certificate.ts';
import { generateCaKey, isInMemory } from '../../../../io/pki/x509/keys.ts';
import type { Signer } from '../../../../io/pki/x509/signer.ts';
import { formatDate } from '../../../../io/printable.ts';
import { StoreError } from '../../../../io/store/store.ts';
import { readParentCrls, receivedAt, withoutSuperseded } from '../../../ca/chain/parent-crl.ts';
import { CRL_LABEL } from '../../../ca/chain/root-crl.ts';
import { newChainWarnings } from '../../../ca/chain/warnings.ts';
import {
  type CaState,
  filesToPublish,
  isLocalKey,
  isNewKey,
  type NewFile,
  type Proposal,
  verify,
} from '../../../ca/changes/proposal.ts';
import { tryLeaves } from '../../../ca/changes/trial-leaves.ts';
import { type AuthorityConfig, CaError, caPaths } from '../../../ca/config.ts';
import type { CaContext, CaFiles } from '../../../ca/files/ca-files.ts';
import { firstSecret } from '../../../ca/files/cluster-secret-file.ts';
import { loadIfPresent } from '../../../ca/files/open.ts';
import { openKey } from '../../../ca/files/read.ts';
import { saveCertificates, saveKey } from '../../../ca/files/save.ts';
import { crlsInPem, MAX_PARENT_CRL_BYTES, TOO_LARGE } from '../../../ca/history/crl-files.ts';
import { generationOnDisk, latestGeneration } from '../../../ca/history/key-history.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { type Context, type OptionValues, textOption } from '../../../cli/command.ts';
import { paragraphs } from '../../../cli/layout.ts';
import { findServer, warn, warnIfGiven } from '../../../cli/server-command.ts';
import { implausibleClockError } from '../../../host/build-date.ts';
import { certifiedUrl, hostOf } from '../addresses.ts';
import { waitingText } from '../checks.ts';
import { hostSecret } from '../host-key.ts';
import { readHeldRoots } from '../installed-certificates.ts';
import { weakerProtection } from '../key-protection.ts';
import { tryNextKey } from '../next-keys.ts';
import { caOption } from '../next-steps.ts';
import { newCaConfig, plainConfig } from '../plain-config.ts';
import { clusterSecretFile } from '../settings/cas.ts';
import { BACKUP_DUE } from './backup-due.ts';
import { publishPlan, savePlan } from './chain-plan.ts';
import { fetchDatabase, loadHistory, stoppedInputs, withoutLaterChains } from './inputs.ts';
import { approve, type Plan } from './plan.ts';
import { confirmChain, requireLoadedKey } from './server-state.ts';

/** One command's view of a CA's settings. */
export interface CaCommand {
  readonly config: AdminServer;
  readonly ca: AuthorityConfig;
  readonly caContext: CaContext;
  readonly values: OptionValues;
  readonly context: Context;
  /** The keys that it has generated, by location. Their files wait until the plan is approved. */
  readonly newKeys: Map<string, { readonly key: Signer; readonly save: () => void }>;
}

export type CaSession = CaCommand & CaState;

/** What `cert_file` holds. */
interface SavedChain extends Pick<Proposal, 'lists'> {
  readonly certificates: readonly Certificate[];
}

/** The result of `install`, as the commands print it. */
export interface Installed {
  readonly ca: string;
  /** Unix ms. */
  readonly notAfterMs: number;
  readonly hasNewKey: boolean;
  /** For a new key: how long until it issues. */
  readonly delayMs?: number;
  /** For a key in `next_key_files`: the URLs of the nodes that are not known to have it yet. */
  readonly waitsFor?: readonly string[];
  readonly waitsForNames?: readonly string[];
  /** The file that it was written to, if it was not published. */
  readonly file?: string;
}

const MAX_DELAY_SECS = 30 * 86_400;
const LACKS_KEY = {
  problem: 'this host lacks a key of this CA',
  fix: 'put it in place and list it in next_key_files',
};

export async function selectCa(values: OptionValues, context: Context): Promise<CaCommand> {
  const config = await findServer(values, context);
  const id = textOption(values, 'ca');
  const ca = config.ca.find((each) => (id === undefined ? each.isDefault : each.id === id));
  if (ca === undefined) throw new AdminFailure(`no CA with the ID "${id}" in the config file`);
  const caContext = { nowMs: Date.now(), random: randomBytes };
  const clock = implausibleClockError(caContext.nowMs);
  if (clock !== undefined)
    throw new AdminFailure({ problem: clock, fix: 'correct the clock and try again' });
  const settings = existsSync(ca.certFile) ? plainConfig(config, ca) : newCaConfig(config, ca.id);
  return { config, ca: settings, caContext, values, context, newKeys: new Map() };
}

/** The --ca option that a next command needs for the same CA. */
export function nextCaOption({ config, ca }: CaCommand): string {
  return caOption(config.ca.find(({ id }) => id === ca.id)!);
}

/** Opens an existing CA, even an expired one. */
export async function openSession(command: CaCommand): Promise<CaSession> {
  const { config, ca, caContext } = command;
  const files = loadIfPresent(caPaths(ca), caContext.nowMs);
  if (files === undefined) {
    throw new CaError({ problem: `no CA found in ${ca.certFile}`, ...config.startAdvice });
  }
  const running = await fetchDatabase(command);
  const secret = hostSecret(config) ?? firstSecret(files.issuer.key);
  if (running === undefined) {
    const inputs = await stoppedInputs(command, secret);
    // Only the key in `key_file` can be changed now, but every known revocation applies to it.
    const { records } = loadHistory(command, files, inputs);
    const history = loadHistory(command, files, { ...withoutLaterChains(inputs), records });
    return { ...command, later: undefined, secret, history };
  }
  await requireCurrentSecret(config, secret);
  const { database, later } = running;
  const nextKeys = openNextKeys(command);
  const own = { secret, nextKeys: { of: () => nextKeys }, planned: [] };
  const history = loadHistory(command, files, { ...database, ...own });
  return { ...command, later, secret, nextKeys, history };
}

/** `action` is the subject of the refusal. */
export function requireServer({ later }: CaSession, action: string): void {
  if (later !== undefined) return;
  throw new CaError({ problem: `${action} needs a running server`, fix: 'start it first' });
}

/** Opens the key at `location`, or generates one there. `label` names the setting or option. */
export function keyAt(
  { ca, caContext, context, values, newKeys }: CaCommand,
  label: string,
  location: string,
): Signer {
  const found = openKey(label, location, ca);
  if (found !== undefined) return found;
  // A token stores a key as soon as it generates one.
  const { key, content } =
    values.has('dry-run') && isTokenUri(location)
      ? { key: generateCaKey(ca.keyType, caContext.random), content: undefined }
      : createSigner(location, ca.keyType, ca, caContext.random);
  const owner = [ca.keyFile, ...(ca.nextKeyFiles ?? [])].includes(location) ? 'server' : 'operator';
  const save = (): void => {
    if (content !== undefined)
      saveKey(location, content, owner, `set ${label} to a path that you can write`);
    context.stderr(`wrote a new key to ${keyName(location)}\n`);
  };
  newKeys.set(location, { key, save });
  return key;
}

/** Like `approve`, and then saves the command's new keys. */
export async function approveWithKeys(command: CaCommand, plan: Plan): Promise<boolean> {
  const created = [...command.newKeys.keys()].map((at) => `create a key at ${keyName(at)}`);
  if (!(await approve(command, { ...plan, steps: [...created, ...plan.steps] }))) return false;
  for (const { save } of command.newKeys.values()) save();
  return true;
}

/** The next intermediate key: the last of `next_key_files`, or else a new one to replicate. */
export function newIntermediateKey(session: CaSession): Signer {
  const { ca, history, nextKeys = [] } = session;
  const { nextKeyFiles = [] } = ca;
  const location = nextKeyFiles.at(-1);
  requireSuccessors(session, location !== undefined);
  if (location === undefined) return generateCaKey(ca.keyType, session.caContext.random);
  const found = openKey('next_key_files', location, ca);
  const lacking = history.missing.filter(({ local }) => local).length;
  // The location may be meant for a key that was generated on another node.
  if (found === undefined && nextKeyFiles.length - nextKeys.length <= lacking) {
    throw new CaError(withSuffix(LACKS_KEY, ', or add one more entry there for a new key'));
  }
  const key = found ?? keyAt(session, 'next_key_files', location);
  if (
    history.records.issuers.every((issuer) => issuer.key !== key.publicKey.spkiHash) &&
    isNewKey({ key }, history)
  )
    return key;
  throw new CaError({
    problem: `this CA has used the key ${keyName(location)} already`,
    fix: 'add another entry to the end of next_key_files, and run akamu reload',
  });
}

/** Says what is about to happen to a key that is not in `next_key_files`. */
export function announceReplication({ context }: CaCommand): void {
  const note =
    'note: the new intermediate key will be stored in the database, encrypted, and replicated to every node. ' +
    'To distribute keys yourself, set next_key_files (see docs/topics/rollover.md).';
  context.stderr(paragraphs(note));
}

/** Verifies a change, then publishes it, or saves it to a file. Undefined in a dry run. */
export async function install(
  session: CaSession,
  proposal: Proposal,
): Promise<Installed | undefined> {
  const { config, ca, history, later, values, context, caContext } = session;
  const hasNewKey = isNewKey(proposal, history);
  const generated = [...session.newKeys.values()].map(({ key }) => key);
  const state = {
    ...session,
    nextKeys: hasNewKey ? [...(session.nextKeys ?? []), ...generated] : [],
  };
  const isLocal = isLocalKey(proposal.key, state);
  const delayMs = delayIn(values, hasNewKey) ?? (isLocal ? 0 : PROPAGATION_MS);
  if (hasNewKey) requireSuccessors(session, isLocal);
  else if (history.missing.some(({ untilMs }) => !Number.isFinite(untilMs))) {
    if (later !== undefined) throw new CaError(LACKS_KEY);
    warn(context, {
      problem: 'a later key has replaced this one',
      fix: 'to renew that key, start the server first',
    });
  }
  const next = verify(proposal, history, caContext.nowMs);
  const url = certifiedUrl(config, ca.id);
  const ownName = url === undefined ? undefined : hostOf(url);
  const { changesRoot = false } = proposal;
  await tryLeaves(
    {
      current: latestGeneration(history),
      next,
      changesRoot,
      ownName,
      heldRoots: await heldRoots(session),
    },
    ca,
    caContext,
  );
  const { certificate } = next.issuer;
  warnOfChain(session, next);
  if (hasNewKey) warnOfNewKey(session, proposal.key, isLocal);
  const installed = { ca: ca.id, notAfterMs: certificate.notAfterMs, hasNewKey };
  const output = textOption(values, 'output');
  if (later !== undefined && output === undefined) {
    const files = filesToPublish(proposal, state, delayMs);
    requireSmall(files);
    if (!(await approveWithKeys(session, await publishPlan(session, proposal, next, files))))
      return undefined;
    if (isLocal) await requireLoadedKey(session, proposal.key);
    else if (hasNewKey) announceReplication(session);
    await publish(session, files);
    const lacking = await confirmChain(session, next);
    const waitMs = latestGeneration(history).revocation ? 0 : delayMs;
    if (waitMs < delayMs)
      warnIfGiven(values, context, ['delay'], 'a new key takes over from a revoked one at once');
    return { ...installed, ...(hasNewKey && { delayMs: waitMs }), ...(isLocal && lacking) };
  }
  if (
    later !== undefined &&
    (hasNewKey || latestGeneration(history) !== generationOnDisk(history))
  ) {
    throw new CaError({ problem: '--output only works for the key in key_file', fix: 'omit it' });
  }
  const file = output ?? ca.certFile;
  const saved = withKeptCrls(session, proposal);
  if (!(await approveWithKeys(session, await savePlan(session, saved, next, file))))
    return undefined;
  saveChain(file, saved);
  if (output === undefined) await confirmSaved(session, next);
  return { ...installed, file };
}

export function warnOfChain({ context, caContext }: CaCommand, { issuer, parents }: CaFiles): void {
  const warnings = newChainWarnings([issuer.certificate, ...parents], caContext.nowMs);
  for (const { message, fix } of warnings) warn(context, { problem: message, fix });
}

function warnOfNewKey(session: CaSession, key: Signer, isLocal: boolean): void {
  const { config, ca, secret, context } = session;
  const weaker = !isLocal && weakerProtection(config.ca, ca.id, secret);
  if (weaker) warn(context, { problem: weaker.message, fix: weaker.fix });
  // Nothing records the age of a key file that was there before this command.
  if (secret.generation === 0 || !isInMemory(key) || !isLocalKey(key, session)) return;
  warn(context, {
    problem: 'if this key file is older than the last cluster rekey, a stolen node may have it',
    fix: 'in that case, replace it through another entry in next_key_files, and revoke it',
  });
}

/** Opens the CA as the server will. Throws if that does not use the new certificate. */
async function confirmSaved(session: CaSession, { issuer }: CaFiles): Promise<void> {
  const { ca, secret } = session;
  const files = loadIfPresent(caPaths(ca), Date.now())!;
  const history = loadHistory(session, files, await stoppedInputs(session, secret));
  const { certificate } = (generationOnDisk(history) ?? history.files).issuer;
  if (equalBytes(certificate.der, issuer.certificate.der)) return;
  throw new CaError(
    `${ca.certFile} was updated, but the server will keep using a certificate from its database, ` +
      `which is valid until ${formatDate(certificate.notAfterMs)}`,
  );
}

/** Adds the CRLs that `cert_file` has or should have, so that overwriting it loses no entry. */
export function withKeptCrls<Chain extends SavedChain>(
  { history, caContext }: CaSession,
  chain: Chain,
): Chain {
  const { rootList } = latestGeneration(history);
  const all = [...chain.lists, ...(history.loaded.crls ?? []), ...(rootList ? [rootList.der] : [])];
  const signers = [...chain.certificates, ...history.certificates];
  const crls = withoutSuperseded(readParentCrls(receivedAt(caContext.nowMs, all), signers));
  return { ...chain, lists: crls.map(({ der }) => der) };
}

/** Writes a chain in the form of `cert_file`. */
export function saveChain(file: string, { certificates, lists }: SavedChain): void {
  const blocks = [
    ...certificates.map(({ der }) => toPem('CERTIFICATE', der)),
    ...lists.map((der) => toPem(CRL_LABEL, der)),
  ];
  const remedy =
    'run this while the server is running, which needs no writable file, or pass --output FILE ' +
    'and use that file as cert_file';
  saveCertificates(file, [...new Set(blocks)].join(''), remedy);
}

/** Sends files to the running server, which replicates them. */
export async function publish({ config, ca }: CaCommand, files: readonly NewFile[]): Promise<void> {
  requireSmall(files);
  for (const file of files) {
    await callRoute(config, 'POST /admin/ca/{ca}/files', { ...file, ca: ca.id }, 'file');
  }
}

function requireSmall(files: readonly NewFile[]): void {
  const large = files.find((file) => !canReplicate(file));
  if (large === undefined) return;
  throw new CaError(
    large.pem.includes(CRL_LABEL)
      ? { problem: `the root's CRL ${TOO_LARGE}`, fix: 'start a new one with akamu ca new-root' }
      : {
          problem: `a certificate is too large to replicate (over ${MAX_CA_FILE_LENGTH} characters)`,
          fix: 'have it reissued with fewer extensions',
        },
  );
}

/** The server splits a CRL into as many files as it needs. */
export function canReplicate({ pem, key = '' }: NewFile): boolean {
  const [crl] = crlsInPem(pem);
  return crl ? crl.length <= MAX_PARENT_CRL_BYTES : pem.length + key.length <= MAX_CA_FILE_LENGTH;
}

export function installedText({
  ca,
  notAfterMs,
  hasNewKey,
  delayMs,
  waitsFor = [],
  waitsForNames = waitsFor,
  file,
}: Installed): string {
  const what = `${hasNewKey ? 'a new key and ' : ''}a new certificate`;
  const when = delayMs ? `in ${formatDuration(delayMs)}` : 'shortly';
  const next =
    file === undefined
      ? `all nodes will start using it ${when}`
      : `saved to ${file}: use it as cert_file on every node, then start them`;
  const summary = `CA ${ca} has ${what}, valid until ${formatDate(notAfterMs)}`;
  const backup = hasNewKey ? [BACKUP_DUE] : [];
  if (waitsFor.length === 0) return paragraphs(summary, next, ...backup);
  return paragraphs(
    summary,
    waitingText(waitsForNames),
    'akamu ca show lists the nodes that remain',
    ...backup,
  );
}

/** A new key has its own CRL, which must be served somewhere. */
function requireSuccessors(session: CaSession, isLocal: boolean): void {
  const { ca } = session;
  requireServer(session, 'a new key');
  if (!isLocal) requireReplicable(session);
  if (ca.crlUrl === undefined || ca.successorAddresses?.('').crlUrl !== undefined) return;
  throw new CaError({
    problem: 'crl_url points to another server, which would need a second CRL for the new key',
    fix: 'keep the key, or serve that URL from Akamu (see docs/guide/revocation.md)',
  });
}

function requireReplicable({ config, ca, history, secret }: CaSession): void {
  const obstacle =
    (config.server.forbidKeyReplication && 'forbid_key_replication is set') ||
    (!isInMemory(history.files.issuer.key) && 'key_file is in a token') ||
    (ca.nextKeyFiles?.length && 'this CA uses next_key_files');
  if (obstacle) {
    throw new CaError({
      problem: `${obstacle}, but the new key would be stored in the database`,
      fix: 'add a file or pkcs11: URI for it to next_key_files, and run akamu reload (see docs/topics/rollover.md)',
    });
  }
  const weaker = weakerProtection(config.ca, ca.id, secret);
  if (weaker?.isPlain) throw new CaError({ problem: weaker.message, fix: `first ${weaker.fix}` });
}

/** A key that does not open must not stop a revocation. */
function openNextKeys({ ca, context }: CaCommand): readonly Signer[] {
  return (ca.nextKeyFiles ?? []).flatMap((location) => {
    return tryNextKey(location, ca, (reason) => warn(context, reason)) ?? [];
  });
}

function delayIn(values: OptionValues, hasNewKey: boolean): number | undefined {
  const text = textOption(values, 'delay');
  if (text === undefined) return undefined;
  if (!hasNewKey)
    throw new CaError({ problem: '--delay only applies to a new key', fix: 'omit it' });
  if (/^\d+$/.test(text) && Number(text) <= MAX_DELAY_SECS) return Number(text) * 1000;
  throw new CaError(`--delay must be a number of seconds from 0 to ${MAX_DELAY_SECS}`);
}

/** The root certificates that clients may have installed. */
export async function heldRoots({ config, context }: CaCommand): Promise<readonly Certificate[]> {
  try {
    return await readHeldRoots(config.database);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    warn(context, withContext('cannot check the chain against earlier root certificates', error));
    return [];
  }
}

/** A key that is sealed under an earlier secret could be opened with a stolen node's files. */
async function requireCurrentSecret(server: AdminServer, secret: ClusterSecret): Promise<void> {
  const current = await callRoute(server, 'GET /admin/gossip/secret', {}, 'fingerprint');
  if (current.fingerprint === secret.fingerprint) return;
  throw new AdminFailure({
    problem: 'this host does not have the current cluster secret',
    fix: `copy cluster-secret.pem from a node to ${clusterSecretFile(server)}`,
  });
}
