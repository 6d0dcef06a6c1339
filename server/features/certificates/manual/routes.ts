// Admin routes for manual issuance: sign a CSR, preview that, or generate the key too.
// Invariant: the core decides whether a certificate is issued. It never sees a private key, so none
// reaches the database, the logs or a recording.

import { notReady } from '../../../../core/admin/errors.ts';
import { ACME_LIMITS } from '../../../../core/features/acme/limits.ts';
import { toBase64 } from '../../../../core/lib/bytes.ts';
import { sortIdentifiers } from '../../../../core/lib/names/identifier.ts';
import type { ValueOf } from '../../../../core/modules.ts';
import { done } from '../../../../core/runtime/result.ts';
import { newPassphrase } from '../../../../io/pki/crypto/random-passphrase.ts';
import { fromPem, toPem } from '../../../../io/pki/pem.ts';
import { KEY_TYPES } from '../../../../io/pki/x509/key-type.ts';
import { type RouteRequest, route } from '../../../api/route.ts';
import { BadRequest, optionalFlag, optionalText } from '../../../api/shape.ts';
import { newKey, passwordError, toPkcs12 } from '../../../ca/leaves/key-bundle.ts';
import { DEFAULT_KEY_TYPE, KEY_FORMATS } from '../../../ca/leaves/key-formats.ts';
import { policyFor } from '../../../ca/leaves/leaf-policy.ts';
import { describeLeaf, type LeafContents } from '../../../ca/leaves/manual-names.ts';
import { planLeaf } from '../../../ca/profile.ts';
import { type Authorities, findAuthority } from '../../ca/issuers.ts';
import { renewalChanges, staysWithCa } from './renewal-changes.ts';
import { type ManualBody, type Signing, signingFor } from './request.ts';
import {
  CREATED_CERTIFICATE,
  PREVIEWED_CERTIFICATE,
  SIGNED_CERTIFICATE,
  type Signed,
} from './schemas.ts';

type Described<T> = Omit<T, 'commonName' | 'subjectFrom' | 'terms'> &
  LeafContents &
  Pick<Signed, 'added' | 'warnings'>;

const ACCESS = { method: 'POST', minRole: 'ca_ra', isByCa: true } as const;

const NAMES = {
  type: 'texts',
  optional: true,
  max: ACME_LIMITS.orderIdentifiers,
  example: ['nas.example.com'],
} as const;

const NAME_FORMS =
  'DNS names, IP addresses, email addresses, SPIFFE IDs, or any URI or UPN after `URI:` or `UPN:`';

const TERMS = {
  commonName: optionalText(
    'Jane Doe',
    'Common name. Unless it is one of the SANs, it must match a `cn:` pattern of the profile.',
  ),
  renews: optionalText(
    '0a1b',
    'Serial number of a certificate whose names and profile to use, in lowercase hex.',
  ),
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
  names: { ...NAMES, doc: `SANs to add to those in the CSR: ${NAME_FORMS}.` },
  replaceNames: optionalFlag(true, 'Certify only `names`, and leave out the names in the CSR.'),
  ...TERMS,
} as const;

const NEW_KEY = {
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
} as const;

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
    description: 'Show what would be issued for a CSR or a new key. Checks everything except CAA.',
    returns: PREVIEWED_CERTIFICATE,
    body: {
      ...SIGNING,
      csr: { ...SIGNING.csr, optional: true },
      keyType: { ...NEW_KEY.keyType, doc: 'Type of the new key, instead of `csr`.' },
      format: { ...NEW_KEY.format, doc: 'Has no effect on a preview.' },
    },
    run: async (request) => {
      const { node, server, body } = request;
      if ((body.csr === undefined) === (body.keyType === undefined)) {
        throw new BadRequest('a preview needs either "csr" or "keyType"', 'send one of them');
      }
      const csr = body.csr ?? (await newKey(body.keyType)).csrPem;
      const signing = await signingFor(request, { ...body, csr }, true);
      if (!signing?.ok) return signing;
      const answer = await node.command({ kind: 'preview-manually', ...signing.value.command });
      return answer?.ok ? done(describe(answer.value, signing.value, server.authorities)) : answer;
    },
  }),
  route({
    ...ACCESS,
    path: '/admin/certs/create',
    description:
      'Generate a key and issue a certificate for it. The key is returned once and not stored.',
    returns: CREATED_CERTIFICATE,
    body: {
      names: { ...NAMES, doc: `SANs: ${NAME_FORMS}.` },
      ...TERMS,
      ...NEW_KEY,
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

async function sign(request: Pick<RouteRequest, 'caller' | 'node' | 'server'>, body: ManualBody) {
  const { node, server } = request;
  const signing = await signingFor(request, body, false);
  if (!signing?.ok) return signing;
  // A node whose clock is wrong serves no ACME clients either.
  const clockError = node.cluster?.calls.clockError;
  if (clockError !== undefined) return notReady(clockError);
  const answer = await node.command({ kind: 'issue-manually', ...signing.value.command });
  if (!answer?.ok) return answer;
  const pem = toPem('CERTIFICATE', fromPem(answer.value.chainPem)[0]!.der);
  return done({
    ...describe(answer.value, signing.value, server.authorities),
    pem,
  } satisfies Signed);
}

/** Adds the certificate's contents to the core's answer, and what was left out. */
function describe<T extends ValueOf<'preview-manually'>>(
  answer: T,
  { csr, old, command: { identifiers } }: Signing,
  authorities: Authorities,
): Described<T> {
  const { commonName, subjectFrom, terms, ...rest } = answer;
  const { leafPolicy, issuer } = findAuthority(authorities, answer.ca)!;
  const policy = policyFor(leafPolicy, terms, subjectFrom);
  const names = { identifiers: sortIdentifiers(identifiers), commonName };
  const contents = describeLeaf(csr, names, policy);
  if (old === undefined) return { ...rest, ...contents };
  const { notBeforeMs, notAfterMs } = answer;
  const plan = planLeaf(names, csr, issuer, policy, { notBeforeMs, notAfterMs }, new Uint8Array());
  const changes = renewalChanges(
    old,
    plan,
    contents,
    policy,
    staysWithCa(old, answer.ca, authorities),
  );
  return { ...rest, ...contents, ...changes };
}
