// The advice for a certificate that has expired, and so was pruned or never imported: a command that issues
// a new one for the same names.
// Invariant: the server has previewed that command's request, and the command overwrites no file unasked.

import { existsSync } from 'node:fs';
import { formatTime } from '../../../../core/lib/time.ts';
import { FileError, readFileBytes } from '../../../../io/files/operator-file.ts';
import { fromPem } from '../../../../io/pki/pem.ts';
import {
  type Certificate,
  isCaCertificate,
  parseCertificate,
} from '../../../../io/pki/x509/certificate.ts';
import { KEY_TYPES, type KeyType } from '../../../../io/pki/x509/key-type.ts';
import { unlessMalformed } from '../../../../io/pki/x509/refusal.ts';
import { nameText } from '../../../../io/pki/x509/summary.ts';
import { printable, shellWord } from '../../../../io/printable.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { type OptionValues, textOption } from '../../../cli/command.ts';
import { SERVER_OPTIONS } from '../../../cli/options.ts';
import { keyTypeIn, newKey } from '../../ca/authority/leaves/key-bundle.ts';
import { DEFAULT_KEY_TYPE } from '../../ca/authority/leaves/key-formats.ts';
import { renewedNames } from '../../ca/authority/leaves/renewed-names.ts';
import { type Changes, changesFrom } from './expired-changes.ts';

interface Request {
  readonly names: readonly string[];
  readonly commonName: string | undefined;
  readonly profile?: string | undefined;
  readonly ca?: string | undefined;
}

/** The options that the new command takes over as they are. */
const KEPT_OPTIONS = [
  'days',
  'format',
  'password-file',
  'key-out',
  ...SERVER_OPTIONS.map(({ name }) => name),
];
const MAX_FILE_NAMES = 100;

/** Throws if `pem`, which the server does not have, is an expired leaf. */
export async function refuseExpired(
  server: AdminServer,
  file: string,
  pem: string,
  values: OptionValues,
): Promise<void> {
  const old = unlessMalformed(() => {
    const certificate = parseCertificate(fromPem(pem)[0]!.der);
    return isCaCertificate(certificate) ? undefined : certificate;
  });
  if (old === undefined || old.notAfterMs > Date.now()) return;
  const problem = `expired at ${formatTime(old.notAfterMs)}, and the server does not have it, so it may have been revoked`;
  const issuers = await issuersFor(server, old, values);
  if (issuers.length === 0) {
    const missing = values.has('ca')
      ? 'the CA that you chose'
      : `its issuer, ${printable(nameText(old.issuer))},`;
    throw new FileError(
      file,
      problem,
      `choose a CA with cert renew --ca ID, because ${missing} is not an issuing CA on this server`,
    );
  }
  const requests = issuers.flatMap((issuer) =>
    namesOf(old).map((names) => ({ ...issuer, ...names })),
  );
  const csrFile = textOption(values, 'csr');
  const refusals: string[] = [];
  for (const keyType of keyTypesFor(pem, values)) {
    const csr =
      csrFile === undefined
        ? (await newKey(keyType)).csrPem
        : Buffer.from(readFileBytes(csrFile)).toString('base64');
    const { best, refusal } = await previewAll(server, old, requests, csr, values);
    if (best !== undefined) {
      const command = commandFor(best.request, keyType, file, values);
      const lines = [
        'if its holder should have a new one for the same names, run:',
        `    ${command}`,
        ...best.sentences,
      ];
      throw new FileError(file, problem, lines.join('\n'));
    }
    if (refusal !== undefined)
      refusals.push(`\nA request for the same names is refused: ${refusal}`);
  }
  throw new FileError(
    file,
    problem,
    `issue a new one with cert create or cert sign${refusals[0] ?? ''}`,
  );
}

/** The operator's choice, or else every way to issue from the certificate's CA. */
async function issuersFor(
  server: AdminServer,
  old: Certificate,
  values: OptionValues,
): Promise<readonly Pick<Request, 'profile' | 'ca'>[]> {
  const ca = textOption(values, 'ca');
  if (values.has('profile')) return [{ ca, profile: textOption(values, 'profile') }];
  const { items } = await callRoute(server, 'GET /admin/ca', {}, 'items');
  const chosen = items.filter(({ id, chain, otherKeys, isRetired }) => {
    if (ca !== undefined) return id === ca;
    const signers = [chain[0], ...otherKeys.map(({ certificate }) => certificate)];
    return !isRetired && signers.some((signer) => signer?.subject === nameText(old.issuer));
  });
  return chosen.flatMap(({ id, isDefault, profiles }) => [
    { ca: ca ?? (isDefault ? undefined : id) },
    ...profiles.map((profile) => ({ ca, profile })),
  ]);
}

/** The names that a renewal would have under a profile for hosts, and under one for people. */
function namesOf(old: Certificate): readonly Request[] {
  return [[], ['cn:.*']].flatMap((patterns) => {
    const written = unlessMalformed(() => renewedNames(old, { isImported: true }, patterns));
    if (written === undefined) return [];
    const all = written.map(({ name }) => name);
    return {
      commonName: all.find(({ type }) => type === 'cn')?.value,
      // With its type in front, a name passes for neither an option nor a common name.
      names: all
        .filter(({ type }) => type !== 'cn')
        .map(({ type, value }) => `${type.toUpperCase()}:${value}`),
    };
  });
}

/** A profile may no longer allow the old type. */
function keyTypesFor(pem: string, values: OptionValues): ReadonlySet<KeyType | undefined> {
  if (values.has('csr')) return new Set([undefined]);
  const given = KEY_TYPES.find((type) => type === textOption(values, 'key-type'));
  return new Set<KeyType>(
    given
      ? [given]
      : [keyTypeIn(pem) ?? DEFAULT_KEY_TYPE, 'ec:P-256', 'ec:P-384', DEFAULT_KEY_TYPE],
  );
}

/** The allowed request that comes closest to the old certificate, and the first refusal. */
async function previewAll(
  server: AdminServer,
  old: Certificate,
  requests: readonly Request[],
  csr: string,
  values: OptionValues,
) {
  const days = values.has('days') ? Number(textOption(values, 'days')) : undefined;
  const allowed: (Changes & { readonly request: Request })[] = [];
  let refusal: string | undefined;
  for (const request of requests) {
    try {
      const body = { ...request, csr, days, replaceNames: true };
      const preview = await callRoute(server, 'POST /admin/certs/preview', body, 'names');
      const changes = changesFrom(old, preview);
      allowed.push({ request, ...changes });
      if (changes.distance === 0) break;
    } catch (error) {
      if (!(error instanceof AdminFailure) || error.status === undefined) throw error;
      refusal ??= error.message;
    }
  }
  return { best: allowed.sort((a, b) => a.distance - b.distance)[0], refusal };
}

function commandFor(
  { names, commonName, profile, ca }: Request,
  keyType: KeyType | undefined,
  file: string,
  values: OptionValues,
): string {
  const csr = textOption(values, 'csr');
  const start =
    csr === undefined
      ? ['create', ...names]
      : ['sign', csr, '--replace-names', ...names.flatMap((name) => option('name', name))];
  const words = [
    ...start,
    ...option('common-name', commonName),
    ...option('profile', profile),
    ...option('ca', ca),
    ...option('key-type', keyType),
    ...option('out', textOption(values, 'out') ?? unusedName(file, values)),
    ...KEPT_OPTIONS.flatMap((name) => option(name, textOption(values, name))),
    ...(values.has('force') && (values.has('out') || values.has('key-out')) ? ['--force'] : []),
  ];
  return `akamu cert ${words.map(shellWord).join(' ')}`;
}

function option(name: string, value: string | undefined): readonly string[] {
  if (value === undefined) return [];
  return value.startsWith('-') ? [`--${name}=${value}`] : [`--${name}`, value];
}

/** A name beside the old file that neither a certificate nor a key has. */
function unusedName(file: string, values: OptionValues): string | undefined {
  const stem = file === '-' ? 'certificate' : file.replace(/\.(?:crt|cer|pem|der)$/i, '');
  const ending = textOption(values, 'format')?.startsWith('pkcs12') ? 'p12' : 'crt';
  for (let count = 1; count <= MAX_FILE_NAMES; count++) {
    const name = `${stem}-new${count === 1 ? '' : count}`;
    if (!existsSync(`${name}.${ending}`) && !existsSync(`${name}.key`)) return `${name}.${ending}`;
  }
  return undefined;
}
