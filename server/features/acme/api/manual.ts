// Admin routes for manual issuance: sign a CSR, preview that, or generate the key too.
// Invariant: the core decides whether a certificate is issued. It never sees a private key, so none
// reaches the database, the logs or a recording.

import { notReady } from '../../../../core/admin/errors.ts';
import type { ManualCommand } from '../../../../core/features/acme/issuance/manual.ts';
import { ACME_LIMITS } from '../../../../core/features/acme/limits.ts';
import { toBase64, toBase64Url, toUtf8 } from '../../../../core/lib/bytes.ts';
import type { Reading } from '../../../../core/lib/json.ts';
import type { ValueOf } from '../../../../core/modules.ts';
import { done } from '../../../../core/runtime/result.ts';
import { newPassphrase } from '../../../../io/pki/crypto/random-passphrase.ts';
import { fromPem, toPem } from '../../../../io/pki/pem.ts';
import { isNameLabel } from '../../../../io/pki/x509/csr-labels.ts';
import { KEY_TYPES } from '../../../../io/pki/x509/key-type.ts';
import {
  findCsr,
  type ManualCsr,
  readManualCsr,
  readName,
} from '../../../../io/pki/x509/manual-csr.ts';
import { type RouteRequest, route } from '../../../api/route.ts';
import { BadRequest, optionalFlag, optionalText, type Values } from '../../../api/shape.ts';
import { newKey, passwordError, toPkcs12 } from '../../ca/authority/leaves/key-bundle.ts';
import { DEFAULT_KEY_TYPE, KEY_FORMATS } from '../../ca/authority/leaves/key-formats.ts';
import {
  chooseNames,
  describeLeaf,
  type LeafContents,
} from '../../ca/authority/leaves/manual-leaf.ts';
import { type Authorities, findAuthority } from '../../ca/issuers.ts';
import type { Signed } from './schemas/manual.ts';
import {
  CREATED_CERTIFICATE,
  PREVIEWED_CERTIFICATE,
  SIGNED_CERTIFICATE,
} from './schemas/manual.ts';

type Described<T> = Omit<T, 'commonName' | 'terms'> & LeafContents;

interface Signing {
  readonly command: ManualCommand;
  readonly csr: ManualCsr;
}

/** Behind a local proxy everyone seems to be on this host, so these always need credentials. */
const ACCESS = { method: 'POST', minRole: 'ca_ra', isByCa: true, tokenless: 'never' } as const;

const NAMES = {
  type: 'texts',
  max: ACME_LIMITS.orderIdentifiers,
  example: ['nas.example.com'],
} as const;

const TERMS = {
  profile: optionalText('appliance', "Certificate profile (default: the CA's own settings)."),
  ca: optionalText(
    'default',
    "ID of the issuing CA (default: the profile's CA, or else the default CA).",
  ),
  days: {
    type: 'integer',
    optional: true,
    min: 1,
    example: 30,
    doc: 'Validity in days (default and maximum: that of the profile or the CA).',
  },
} as const;

const SIGNING = {
  csr: {
    type: 'text',
    maxLength: 60_000,
    example: '-----BEGIN CERTIFICATE REQUEST-----\n…',
    doc: 'The CSR, as PEM or as base64 of its file.',
  },
  names: {
    ...NAMES,
    optional: true,
    doc: 'DNS names, IP addresses or email addresses to add to those in the CSR.',
  },
  replaceNames: optionalFlag(true, 'Certify only `names`, and leave out the names in the CSR.'),
  ...TERMS,
} as const;

declare module '../../../api/route.ts' {
  interface RouteLists {
    manual: typeof MANUAL_ROUTES;
  }
}

export const MANUAL_ROUTES = [
  route({
    ...ACCESS,
    path: '/admin/certs/sign',
    description: 'Issue a certificate for a CSR, without a challenge.',
    returns: SIGNED_CERTIFICATE,
    body: SIGNING,
    run: (request) => sign(request, request.body),
  }),
  route({
    ...ACCESS,
    path: '/admin/certs/preview',
    description: 'Show what signing a CSR would issue. Checks everything except CAA.',
    returns: PREVIEWED_CERTIFICATE,
    body: SIGNING,
    run: async ({ caller, node, server, body }) => {
      const signing = commandFor(body, caller.cas);
      const answer = await node.command({ kind: 'preview-manually', ...signing.command });
      return answer?.ok ? done(describe(answer.value, signing, server.authorities)) : answer;
    },
  }),
  route({
    ...ACCESS,
    path: '/admin/certs/create',
    description:
      'Generate a key and issue a certificate for it. The key is returned once and not stored.',
    returns: CREATED_CERTIFICATE,
    body: {
      names: { ...NAMES, doc: 'DNS names, IP addresses or email addresses.' },
      ...TERMS,
      keyType: {
        type: 'text',
        optional: true,
        choices: KEY_TYPES,
        example: 'ec:P-256',
        doc: `Type of the new key (default: ${DEFAULT_KEY_TYPE}).`,
      },
      format: {
        type: 'text',
        optional: true,
        choices: KEY_FORMATS,
        example: 'pkcs12',
        doc: 'How the key is returned (default: pem). pkcs12-legacy uses 3DES, for old devices.',
      },
      password: optionalText(
        'correct horse',
        'Password of the PKCS#12 file (default: a random one, which is returned).',
      ),
    },
    run: async (request) => {
      const { keyType, format = 'pem', password: given, ...rest } = request.body;
      if (given !== undefined && format === 'pem') {
        throw new BadRequest(
          'only PKCS#12 has a password',
          'choose that format, or omit the password',
        );
      }
      const password = given ?? newPassphrase();
      const error = passwordError(password);
      if (error !== undefined) throw new BadRequest(error, 'omit it to get a random one');
      const key = await newKey(keyType);
      const answer = await sign(request, { ...rest, csr: key.csrPem });
      if (!answer?.ok) return answer;
      if (format === 'pem') return done({ ...answer.value, keyPem: key.keyPem });
      const pkcs12 = toBase64(toPkcs12(key, answer.value, format, password));
      return done({ ...answer.value, pkcs12, ...(given === undefined && { password }) });
    },
  }),
];

async function sign(
  { caller, node, server }: Pick<RouteRequest, 'caller' | 'node' | 'server'>,
  body: Values<typeof SIGNING>,
) {
  const signing = commandFor(body, caller.cas);
  // A node whose clock is wrong serves no ACME clients either.
  const clockError = node.cluster?.calls.clockError;
  if (clockError !== undefined) return notReady(clockError);
  const answer = await node.command({ kind: 'issue-manually', ...signing.command });
  if (!answer?.ok) return answer;
  const pem = toPem('CERTIFICATE', fromPem(answer.value.chainPem)[0]!.der);
  return done({ ...describe(answer.value, signing, server.authorities), pem } satisfies Signed);
}

/** Adds the certificate's contents to the core's answer, and what was left out. */
function describe<T extends ValueOf<'preview-manually'>>(
  answer: T,
  { csr, command: { identifiers } }: Signing,
  authorities: Authorities,
): Described<T> {
  const { commonName, terms, ...rest } = answer;
  const policy = { ...findAuthority(authorities, answer.ca)!.leafPolicy, ...(terms && { terms }) };
  return { ...rest, ...describeLeaf(csr, { identifiers, commonName }, policy) };
}

/** Reads the CSR and the names. Throws a BadRequest. */
function commandFor(
  { csr: text, names = [], replaceNames = false, profile, ca, days }: Values<typeof SIGNING>,
  cas: readonly string[] | undefined,
): Signing {
  const der = valid(findCsr(toUtf8(text)), 'use the whole CSR, exactly as the device wrote it');
  const csr = valid(readManualCsr(der), 'create a new CSR on the device');
  const added = names.map((name) => {
    const fix = /[:/]/.test(name)
      ? 'give only the host, without a scheme, port or path'
      : 'correct the name';
    return { text: name, name: valid(readName(name), fix) };
  });
  const chosen = chooseNames(csr, added, replaceNames);
  if (chosen.identifiers.length === 0) {
    const ignored = replaceNames ? [] : csr.requested.filter(isNameLabel);
    const unusable = ignored.length === 0 ? '' : ` (cannot use ${ignored.join(', ')})`;
    const fix = 'add the host name or IP address that clients connect to (CLI: --name)';
    throw new BadRequest(`the certificate would have no names${unusable}`, fix);
  }
  const { spkiHash, thumbprint, keyType } = csr;
  const key = { spkiHash, thumbprint, keyType };
  return { command: { csr: toBase64Url(der), key, ...chosen, profile, ca, days, cas }, csr };
}

function valid<T>(reading: Reading<T>, fix: string): T {
  if (reading.ok) return reading.value;
  throw new BadRequest(reading.reason, fix);
}
