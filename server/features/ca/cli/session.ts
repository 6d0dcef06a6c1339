// What the commands that change a CA share: they open it as the running server sees it, and install
// a change on all nodes, or in this host's files if no server is running.
// Invariant: a change is verified before any of it is published or saved.

import { randomBytes } from 'node:crypto';
import { MAX_CA_FILE_LENGTH } from '../../../../core/features/ca/files.ts';
import { PROPAGATION_MS } from '../../../../core/features/ca/rollover.ts';
import { formatDuration } from '../../../../core/lib/time.ts';
import type { ClusterSecret } from '../../../../io/peer/identity/cluster-secret.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { keyName } from '../../../../io/pki/signer/key-name.ts';
import { createSigner } from '../../../../io/pki/signer/open.ts';
import type { Certificate } from '../../../../io/pki/x509/certificate.ts';
import { isCrlSignedBy } from '../../../../io/pki/x509/crl-reader.ts';
import { type CaKey, generateCaKey, isInMemory } from '../../../../io/pki/x509/keys.ts';
import type { Signer } from '../../../../io/pki/x509/signer.ts';
import { formatDate } from '../../../../io/printable.ts';
import { StoreError } from '../../../../io/store/store.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { type Context, type OptionValues, textOption } from '../../../cli/command.ts';
import { paragraphs } from '../../../cli/layout.ts';
import { findServer, warn } from '../../../cli/server-command.ts';
import { implausibleClockError } from '../../../host/build-date.ts';
import { hostOf } from '../addresses.ts';
import { certifiedUrl, peekCaFiles, plainConfig } from '../authorities.ts';
import { saveCertificates, saveKey } from '../authority/cert-file.ts';
import { rootCrlSigner } from '../authority/chain.ts';
import { newChainWarnings } from '../authority/chain-warnings.ts';
import { openKey } from '../authority/checks.ts';
import { firstSecret } from '../authority/cluster-secret-file.ts';
import { type CaConfig, CaError, caPaths } from '../authority/config.ts';
import type { CaContext, LaterFile } from '../authority/create.ts';
import { loadIfPresent } from '../authority/files.ts';
import { buildKeyHistory, latestGeneration } from '../authority/issuers.ts';
import {
  type CaState,
  filesToPublish,
  isNewKey,
  type NewFile,
  type Proposal,
  verify,
} from '../authority/proposal.ts';
import { withRevocations } from '../authority/revoked-key.ts';
import { CRL_LABEL } from '../authority/root-list.ts';
import { tryLeaves } from '../authority/trial-leaves.ts';
import { readHeldRoots } from '../held-roots.ts';
import { hostSecret } from '../host-key.ts';
import { weakerProtection } from '../key-protection.ts';
import { clusterSecretFile } from '../settings/cas.ts';

/** One command's view of a CA's settings. */
export interface CaCommand {
  readonly config: AdminServer;
  readonly ca: CaConfig;
  readonly caContext: CaContext;
  readonly values: OptionValues;
  readonly context: Context;
}

export type CaSession = CaCommand & CaState;

/** The result of `install`, as the commands print it. */
export interface Installed {
  readonly ca: string;
  /** Unix ms. */
  readonly notAfterMs: number;
  readonly hasNewKey: boolean;
  /** For a new key: how long until it issues. */
  readonly delayMs?: number;
  /** The file that it was written to, if it was not published. */
  readonly file?: string;
}

const MAX_DELAY_SECS = 30 * 86_400;

export async function selectCa(values: OptionValues, context: Context): Promise<CaCommand> {
  const config = await findServer(values, context);
  const id = textOption(values, 'ca');
  const ca = config.ca.find((each) => (id === undefined ? each.isDefault : each.id === id));
  if (ca === undefined) throw new AdminFailure(`no CA with the ID "${id}" in the config file`);
  const caContext = { nowMs: Date.now(), random: randomBytes };
  const clock = implausibleClockError(caContext.nowMs);
  if (clock !== undefined) throw new AdminFailure(`${clock}; correct the clock and try again`);
  return { config, ca: plainConfig(config, ca), caContext, values, context };
}

/** Opens an existing CA, even an expired one. */
export async function openSession(command: CaCommand): Promise<CaSession> {
  const paths = caPaths(command.ca);
  const files = loadIfPresent(paths);
  if (files === undefined) {
    throw new CaError(`no CA found in ${paths.cert}; start the server once to create it`);
  }
  const later = await laterFiles(command);
  const secret = hostSecret(command.config) ?? firstSecret(files.issuer.key);
  const history = buildKeyHistory(files, later ?? [], { secret });
  if (later === undefined) {
    const stored = await storedFiles(command);
    return { ...command, later, secret, history: withRevocations(history, files, stored) };
  }
  await requireCurrentSecret(command.config, secret);
  return { ...command, later, secret, history };
}

/** Opens the key at `location`, or generates one there. `label` names the setting or option. */
export function keyAt(
  { ca, caContext, context }: CaCommand,
  label: string,
  location: string,
): Signer {
  const found = openKey(label, location, ca);
  if (found !== undefined) return found;
  const { key, content } = createSigner(location, ca.keyType, ca, caContext.random);
  if (content !== undefined)
    saveKey(location, content, `set ${label} to a path that you can write`);
  context.stderr(`wrote a new key to ${keyName(location)}\n`);
  return key;
}

/** Generates the next intermediate key, once it is clear that the cluster can use one. */
export function newIntermediateKey(session: CaSession): CaKey {
  requireSuccessors(session);
  return generateCaKey(session.ca.keyType, session.caContext.random);
}

/** Verifies a change, then publishes it, or saves it to a file. */
export async function install(session: CaSession, proposal: Proposal): Promise<Installed> {
  const { config, ca, history, later, values, context, caContext } = session;
  const hasNewKey = isNewKey(proposal, history);
  const delayMs = delayIn(values, hasNewKey);
  if (hasNewKey) requireSuccessors(session);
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
  for (const { message, fix } of newChainWarnings(
    [certificate, ...next.parents],
    caContext.nowMs,
  )) {
    warn(context, `${message}; ${fix}`);
  }
  const weaker = hasNewKey && weakerProtection(config.ca, ca.id, session.secret);
  if (weaker) warn(context, `${weaker.message}; ${weaker.fix}`);
  const installed = { ca: ca.id, notAfterMs: certificate.notAfterMs, hasNewKey };
  const output = textOption(values, 'output');
  if (later !== undefined && output === undefined) {
    await publish(session, filesToPublish(proposal, session, delayMs));
    // A new key takes over from a revoked one at once.
    const waitMs = latestGeneration(history).revocation ? 0 : delayMs;
    return { ...installed, ...(hasNewKey && { delayMs: waitMs }) };
  }
  if (later !== undefined && (hasNewKey || history.successors.length > 0)) {
    throw new CaError('--output only works for the key in key_file; omit it');
  }
  const { rootList } = latestGeneration(history);
  const signer = rootCrlSigner(next);
  const isKept =
    proposal.lists.length === 0 && rootList && signer && isCrlSignedBy(rootList, signer);
  const file = output ?? ca.certFile;
  saveChain(file, isKept ? { ...proposal, lists: [rootList.der] } : proposal);
  return { ...installed, file };
}

/** Writes a chain in the form of `cert_file`. */
export function saveChain(file: string, { certificates, lists }: Proposal): void {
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
  if (!files.every(canReplicate)) {
    throw new CaError(
      `a certificate or CRL is too large to replicate (over ${MAX_CA_FILE_LENGTH} characters); ` +
        "leave the root's CRL out of an import, or start a new one with akamu ca new-root",
    );
  }
  for (const file of files) {
    await callRoute(config, 'POST /admin/ca/{ca}/files', { ...file, ca: ca.id }, 'file');
  }
}

export function canReplicate({ pem, key = '' }: NewFile): boolean {
  return pem.length + key.length <= MAX_CA_FILE_LENGTH;
}

export function installedText({ ca, notAfterMs, hasNewKey, delayMs, file }: Installed): string {
  const what = `${hasNewKey ? 'a new key and ' : ''}a new intermediate certificate`;
  const when = delayMs ? `in ${formatDuration(delayMs)}` : 'shortly';
  const next =
    file === undefined
      ? `all nodes will start using it ${when}`
      : `saved to ${file}: use it as cert_file on every node, then start them`;
  return paragraphs(`CA ${ca} has ${what}, valid until ${formatDate(notAfterMs)}`, next);
}

/** A new key replicates through the database and has its own CRL, which must be served somewhere. */
function requireSuccessors({ config, ca, later, history, secret }: CaSession): void {
  if (later === undefined) throw new CaError('a new key needs a running server; start it first');
  if (!isInMemory(history.files.issuer.key)) {
    throw new CaError(
      'key_file is in a token, but a new key would be stored in the database; add a second ' +
        '[[ca]] with a new key in the token instead (see docs/rollover.md)',
    );
  }
  const weaker = weakerProtection(config.ca, ca.id, secret);
  if (weaker?.isPlain) throw new CaError(`${weaker.message}; first ${weaker.fix}`);
  if (ca.crlUrl === undefined || ca.successorAddresses?.('').crlUrl !== undefined) return;
  throw new CaError(
    'crl_url points to another server, which would need a second CRL for the new key; keep the ' +
      'key, or serve that URL from Akamu (see docs/revocation.md)',
  );
}

function delayIn(values: OptionValues, hasNewKey: boolean): number {
  const text = textOption(values, 'delay');
  if (text === undefined) return PROPAGATION_MS;
  if (!hasNewKey) throw new CaError('--delay only applies to a new key; omit it');
  if (/^\d+$/.test(text) && Number(text) <= MAX_DELAY_SECS) return Number(text) * 1000;
  throw new CaError(`--delay must be a number of seconds from 0 to ${MAX_DELAY_SECS}`);
}

/** Undefined if no server is running. */
export async function laterFiles({
  config,
  ca,
}: CaCommand): Promise<readonly LaterFile[] | undefined> {
  const files: LaterFile[] = [];
  try {
    for (let after: string | undefined; ; ) {
      const input = { ca: ca.id, after };
      const page = await callRoute(config, 'GET /admin/ca/{ca}/files', input, 'files');
      files.push(...page.files);
      if (!page.next) return files;
      after = page.next;
    }
  } catch (error) {
    if (error instanceof AdminFailure && error.isDown) return undefined;
    throw error;
  }
}

/** The root certificates that clients may have installed. */
export async function heldRoots({ config, context }: CaCommand): Promise<readonly Certificate[]> {
  try {
    return await readHeldRoots(config.database);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    warn(context, `cannot check the chain against earlier root certificates: ${error.message}`);
    return [];
  }
}

/** Root CRLs replicate through the database, so `cert_file` may not show that a key was revoked. */
async function storedFiles({ config, ca, context }: CaCommand): Promise<readonly LaterFile[]> {
  try {
    return (await peekCaFiles(config.database)).filter((file) => file.ca === ca.id);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    warn(context, `cannot check whether the key was revoked: ${error.message}`);
    return [];
  }
}

/** A key that is sealed under an earlier secret could be opened with a stolen node's files. */
async function requireCurrentSecret(server: AdminServer, secret: ClusterSecret): Promise<void> {
  try {
    const { fingerprint } = await callRoute(server, 'GET /admin/gossip/secret', {}, 'fingerprint');
    if (fingerprint === secret.fingerprint) return;
  } catch (error) {
    // A server without this route cannot have rotated its secret.
    if (error instanceof AdminFailure && error.status === 404) return;
    throw error;
  }
  throw new AdminFailure(
    'this host does not have the current cluster secret; copy cluster-secret.pem from a node to ' +
      clusterSecretFile(server),
  );
}
