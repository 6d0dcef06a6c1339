// `akamu ca csr` and `akamu ca import`: run Akamu under a root whose key is somewhere else. Both
// also work for a new CA, which has no certificate yet.
// Invariant: an existing key is never overwritten.

import { existsSync } from 'node:fs';
import { equalBytes } from '../../../../core/lib/bytes.ts';
import { isInMemory } from '../../../../io/pki/x509/keys.ts';
import type { Signer } from '../../../../io/pki/x509/signer.ts';
import {
  firstRequest,
  importableKeys,
  importChain,
  nextRequest,
} from '../../../ca/changes/external-parent.ts';
import { type NewFile, type Proposal, verify } from '../../../ca/changes/proposal.ts';
import { CaError, caPaths } from '../../../ca/config.ts';
import { type CertFile, openKey, readCertFile, readGivenFile } from '../../../ca/files/read.ts';
import { generationsOf, latestGeneration } from '../../../ca/history/key-history.ts';
import { requireUnrevoked } from '../../../ca/history/revoked-key.ts';
import { sealKey } from '../../../ca/history/sealed-key.ts';
import { type Context, type OptionValues, textOption } from '../../../cli/command.ts';
import { show, warn, warnIfGiven } from '../../../cli/server-command.ts';
import { refuseMarkedCa } from '../existing.ts';
import { importCrls, withGivenCrls } from './import-crls.ts';
import { withKeyPassword } from './key-password.ts';
import { approve } from './plan.ts';
import {
  announceReplication,
  approveWithKeys,
  type CaCommand,
  type CaSession,
  install,
  installedText,
  keyAt,
  newIntermediateKey,
  nextCaOption,
  openSession,
  publish,
  saveChain,
  selectCa,
  warnOfChain,
} from './session.ts';

/** Prints a request for the current key, a new one, or the first. */
export async function writeRequest(values: OptionValues, context: Context): Promise<void> {
  const command = await selectCa(values, context);
  const { ca } = command;
  refuseMarkedCa(ca);
  const isFirst = !existsSync(ca.certFile);
  if (isFirst) warnIfGiven(values, context, ['new-key'], "a CA's first request is for key_file");
  const file: NewFile = isFirst
    ? { pem: firstRequest(ca, keyAt(command, 'key_file', ca.keyFile)) }
    : request(await openSession(command));
  const stored = file.key === undefined ? [] : ['store a new key on all nodes, encrypted'];
  if (!(await approveWithKeys(command, { steps: [...stored, 'print a CSR'] }))) return;
  if (file.key !== undefined) {
    announceReplication(command);
    // The signed certificate may come back weeks later, and to another node.
    await publish(command, [file]);
  }
  const csr = file.pem;
  if (values.has('json')) show(values, context, { ca: ca.id, csr }, () => '');
  else context.print(csr);
  const next = `akamu ca import FILE${nextCaOption(command)}`;
  context.stderr(`next: have the parent CA sign this request, then run: ${next}\n`);
}

/** Installs a certificate or CRL that the parent CA has signed. */
export async function importCa(values: OptionValues, context: Context): Promise<void> {
  const command = await selectCa(values, context);
  const file = givenFiles(values);
  if (!existsSync(command.ca.certFile)) return importFirst(command, file);
  const session = await openSession(command);
  if (file.certificates.length === 0) {
    warnIfGiven(values, context, ['key', 'new-root', 'delay'], 'this imports only CRLs');
    return importCrls(session, file.pem);
  }
  const { issuer, parents, alternate = [] } = latestGeneration(session.history);
  const given = await givenKey(command);
  const keys = [...given, ...importableKeys(session, file)];
  const known = [issuer.certificate, ...parents];
  const chain = importChain(file, keys, known, alternate, command.caContext.nowMs);
  if (!given.includes(chain.key))
    warnIfGiven(values, context, ['key'], 'the certificate is for another key of this CA');
  const proposal = withGivenCrls(command, chain, file.pem, session.history);
  warnOfName(session, proposal);
  const installed = await install(session, { ...proposal, changesRoot: values.has('new-root') });
  if (installed !== undefined) show(values, context, installed, installedText);
}

/** A CSR, with its key if that is to be replicated. */
function request(session: CaSession): NewFile {
  const { history, ca, caContext, values, secret } = session;
  if (!values.has('new-key')) {
    requireUnrevoked(history, latestGeneration(history).issuer.certificate.spki);
    return { pem: nextRequest(history, ca, caContext) };
  }
  const key = newIntermediateKey(session);
  const pem = nextRequest(history, ca, caContext, key);
  if (ca.nextKeyFiles?.length || !isInMemory(key)) return { pem };
  return { pem, key: sealKey(secret, key) };
}

async function importFirst(command: CaCommand, file: CertFile): Promise<void> {
  const { ca, caContext, values, context } = command;
  const key = openKey('key_file', ca.keyFile, ca);
  if (key === undefined || values.has('key')) {
    throw new CaError({
      problem: 'the first certificate must be for key_file',
      fix: 'put the key there, or run akamu ca csr',
    });
  }
  warnIfGiven(values, context, ['new-root', 'delay'], "this is the CA's first certificate");
  const roots = readCertFile('root certificate file', caPaths(ca).rootCert)?.certificates;
  const chain = importChain(file, [key], [], roots ?? [], caContext.nowMs);
  const proposal = withGivenCrls(command, chain, file.pem);
  const files = verify(proposal, undefined, caContext.nowMs);
  warnOfChain(command, files);
  const { notAfterMs } = files.issuer.certificate;
  const output = textOption(values, 'output') ?? ca.certFile;
  if (!(await approve(command, { steps: [`save the chain to ${output}`] }))) return;
  saveChain(output, proposal);
  show(values, context, { ca: ca.id, notAfterMs, hasNewKey: false, file: output }, installedText);
}

function givenFiles(values: OptionValues): CertFile {
  const paths = ['FILE', 'chain'].flatMap((name) => textOption(values, name) ?? []);
  const files = paths.map((path) => readGivenFile(path) ?? notFound(path));
  return {
    certificates: files.flatMap(({ certificates }) => certificates),
    pem: files.map(({ pem }) => pem).join(''),
  };
}

async function givenKey(command: CaCommand): Promise<readonly Signer[]> {
  const path = textOption(command.values, 'key');
  if (path === undefined) return [];
  const key = await withKeyPassword(command, 'password-file', (access) => {
    return openKey('--key', path, access) ?? notFound(path);
  });
  if (isInMemory(key)) return [key];
  throw new CaError({
    problem: '--key must be a file',
    fix: 'add a key in a token to next_key_files instead',
  });
}

function warnOfName({ history, context }: CaSession, { certificates: [own] }: Proposal): void {
  const isTaken = generationsOf(history).some(({ issuer: { certificate } }) => {
    return equalBytes(certificate.subject, own.subject) && !equalBytes(certificate.spki, own.spki);
  });
  if (!isTaken) return;
  warn(context, 'an earlier key has the same name, so some clients will confuse their CRLs');
}

function notFound(path: string): never {
  throw new CaError({ problem: `${path} does not exist`, fix: 'check the path' });
}
