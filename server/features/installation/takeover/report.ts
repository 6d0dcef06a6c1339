// The output of `akamu init --from`: which CA it found, and what is left to do.
// Invariant: each command is on a line of its own, so that it can be pasted, and text from the old
// CA's folder cannot control the terminal.

import { resolve } from 'node:path';
import { formatIssuer, formatSubject } from '../../../../io/pki/x509/certificate.ts';
import { crlUrlsOf } from '../../../../io/pki/x509/distribution-point.ts';
import { isSameName } from '../../../../io/pki/x509/name.ts';
import { attempt } from '../../../../io/pki/x509/refusal.ts';
import { formatDate, printable, shellWord, wrap } from '../../../../io/printable.ts';
import { wrapProse } from '../../../../io/problem-text.ts';
import { readParentCrl } from '../../../ca/chain/parent-crl.ts';
import { chainWarnings } from '../../../ca/chain/warnings.ts';
import type { ConfigFile } from '../../../cli/config-file.ts';
import { WIDTH } from '../../../cli/layout.ts';
import type { Config } from '../../../config/config.ts';
import { type Answers, needsRoot } from '../../../config/starter.ts';
import { thisMachine } from '../../../host/machine.ts';
import { type Folder, skippedLines } from './folder.ts';
import type { OldUrl } from './leaves.ts';
import { hasCrlOf, hasRoot, keptCrls, topOf } from './old-ca.ts';
import type { SigningKey } from './signing-key.ts';

interface Outcome {
  readonly folder: Folder;
  readonly found: SigningKey;
  readonly answers: Answers;
  readonly config: Config;
  readonly file: ConfigFile;
  readonly nowMs: number;
}

/** Prose, which is wrapped, and indented lines, which are not. */
type Lines = readonly string[];

const MAX_URLS = 9;
const MAX_URL_LENGTH = 300;
const NEW_PATHS: { readonly [kind in OldUrl['kind']]: string } = {
  CRL: '/ca/default/crl',
  OCSP: '/ca/ocsp',
  issuer: '/ca/default/issuer.cer',
};

export function describeCa({ ca, file, key }: SigningKey, nowMs: number): string {
  const { certificate, parents } = ca;
  return render([
    `Found the CA ${formatSubject(certificate)}`,
    `  key:     ${file} (${key.type})`,
    `  expires: ${formatDate(certificate.notAfterMs)}`,
    ...parents.map((parent) => `  parent:  ${formatSubject(parent)}`),
    ...chainWarnings([certificate, ...parents], nowMs).map(({ message }) => `warning: ${message}`),
    '',
  ]);
}

export function describeNextSteps(outcome: Outcome): string {
  const { file, config } = outcome;
  const { keyFile, certFile } = config.ca[0]!;
  const steps = [missingRoot, stopOldCa, start, importAll, oldUrls, clients]
    .map((step) => step(outcome))
    .filter((lines) => lines.length > 0)
    .map((lines, index) => `\n${index + 1}. ${render(lines, '   ').trimStart()}`);
  const summary = [
    `wrote ${file.path}, ${keyFile} and ${certFile}`,
    '',
    ...keyProtection(outcome),
    ...rootKey(outcome),
    ...crlWarnings(outcome),
    '',
    'Next:',
  ];
  return render(summary) + steps.join('');
}

function keyProtection({ found, answers: { keyPasswordFile } }: Outcome): Lines {
  if (keyPasswordFile) {
    return [
      `The copy of the key is encrypted with the password in ${keyPasswordFile}. ` +
        'Keep that file out of backups of the data.',
    ];
  }
  return [
    found.wasEncrypted
      ? 'warning: the old key was encrypted, but as you chose, its copy is not.'
      : 'Like the old key, its copy is not encrypted.',
  ];
}

function rootKey({ found: { ca, parentKeyFiles } }: Outcome): Lines {
  if (ca.parents.length === 0)
    return hasRoot(ca) ? ['This CA is a root, so its root key is now on this host.'] : [];
  return [
    'The root key was not copied. Keep it offline. It is needed only to renew the CA or to sign ' +
      "the root's CRL, with --root-key and --root-password-file.",
    ...parentKeyFiles.map((file) => `  it stays in ${file}`),
  ];
}

/** Names every CRL of a parent that was not kept, and every skipped file that may be one. */
function crlWarnings({ folder, found: { ca } }: Outcome): Lines {
  const { parents, parentCrls } = ca;
  if (parents.length === 0) return [];
  const unusable = folder.crls.flatMap(({ file, der, issuer }) => {
    if (!parents.some(({ subject }) => isSameName(issuer, subject))) return [];
    const reading = attempt('the CRL', () => readParentCrl({ der, receivedMs: 0 }, parents));
    return reading.ok ? [] : `${file}: this CRL was not kept: ${reading.reason}`;
  });
  const unread = folder.skippedCrls.map(({ message }) => message);
  const names = new Set(parentCrls.map(({ signer }) => formatSubject(signer)));
  const tooLarge =
    keptCrls(ca).length < parentCrls.length &&
    `the CRLs of ${[...names].join(' and ')} are too large for cert_file, and were not kept. ` +
      'Keep publishing them with the old tool: a CRL from Akamu would omit their entries.';
  const root = topOf(ca);
  return [
    ...[...unusable, ...unread, tooLarge || []].flat().map((text) => `warning: ${text}`),
    ...(hasCrlOf(folder, root) ? [] : [`No usable CRL of ${formatSubject(root)} was found.`]),
  ];
}

function missingRoot({ folder, found: { ca }, config }: Outcome): Lines {
  if (hasRoot(ca)) return [];
  return [
    `The chain is incomplete. Append the certificate of ${formatIssuer(topOf(ca))} and its ` +
      `parents, as PEM, to ${config.ca[0]!.certFile}.`,
    ...skippedLines(folder),
  ];
}

function stopOldCa({ folder, found: { ca } }: Outcome): Lines {
  const hasCrl = hasCrlOf(folder, ca.certificate);
  const lacking = [
    ...(hasCrl ? [] : ['no CRL']),
    ...(folder.leaves.hasAnyOf(ca.certificate) ? [] : ['no issued certificates']),
  ];
  const note = lacking.length > 0 ? ` So far it has ${lacking.join(' and ')}.` : '';
  return [`Stop issuing at the old CA, and save a fresh CRL in its directory.${note}`];
}

function start({ answers, file }: Outcome): Lines {
  const { program } = thisMachine();
  return [
    `Review ${file.path}, and install the node as a service, as root:`,
    `  ${program} service install --now${file.option}`,
    `Or start it without systemd${needsRoot(answers) ? ', as root' : ''}:`,
    `  ${program} serve${file.option}`,
  ];
}

function importAll({ folder, answers, file }: Outcome): Lines {
  const { program } = thisMachine();
  return [
    'Import the certificates and revocations. Until then, revoked ones are not on the CRL.',
    `  ${program} cert import ${shellWord(resolve(folder.path))}${file.option}`,
    ...(answers.nodeAddress
      ? ['Then add nodes:', `  ${program} cluster invite${file.option}`]
      : []),
  ];
}

function oldUrls({ folder, found: { ca }, config, nowMs }: Outcome): Lines {
  const { origin } = new URL(config.ca[0]!.crlUrl ?? config.baseUrl);
  const urls = folder.leaves.urlsOf(ca.certificate, nowMs);
  const forwards = urls
    .slice(0, MAX_URLS)
    .flatMap(({ kind, url, untilMs }) => [
      `  ${url.slice(0, MAX_URL_LENGTH)}`,
      `    to ${origin}${NEW_PATHS[kind]} until ${formatDate(untilMs)}`,
    ]);
  const parentUrls = ca.parents.length > 0 ? crlUrlsOf(ca.certificate.extensions) : [];
  return [
    ...(urls.length > 0 ? ['After the import, forward the URLs in the old certificates:'] : []),
    ...forwards,
    ...(urls.length > MAX_URLS ? [`  and ${urls.length - MAX_URLS} more`] : []),
    ...(parentUrls.length > 0 ? ["Keep publishing the parent CA's CRL at:"] : []),
    ...parentUrls.slice(0, MAX_URLS).map((url) => `  ${url.slice(0, MAX_URL_LENGTH)}`),
    'Servers that read the CRL from a file, such as OpenVPN, must fetch it hourly from:',
    `  ${origin}${NEW_PATHS.CRL}.pem`,
  ];
}

function clients({ config }: Outcome): Lines {
  return [
    `Point ACME clients here. They get server certificates for ${config.ca[0]!.validityDays} days:`,
    `  ${config.baseUrl}/acme/directory`,
    'Only operators can issue client certificates: see akamu cert sign --help',
  ];
}

function render(lines: Lines, indent = ''): string {
  return lines
    .map((line) => printable(line))
    .flatMap((line) => {
      if (line.startsWith(' ')) return line;
      return line.startsWith('warning: ')
        ? wrapProse(line, WIDTH)
        : wrap(line, WIDTH - indent.length);
    })
    .map((line) => `${indent}${line}\n`)
    .join('');
}
