// The commands for certificates, accounts, orders and EAB keys.

import { KEY_TYPES } from '../../../io/pki/x509/key-type.ts';
import { DEFAULT_KEY_TYPE, KEY_FORMATS } from '../../ca/leaves/key-formats.ts';
import { type Command, lazy, type Option } from '../../cli/command.ts';
import { JSON_OPTION, LIMIT, SERVER_OPTIONS, YES } from '../../cli/options.ts';
import { routeOptions } from '../../cli/route-options.ts';
import { CHAIN_OUT } from '../ca/commands.ts';
import { ACCOUNT_QUERY, CERTIFICATE_QUERY, EAB_KEY_BODY, ORDER_QUERY } from './api/parameters.ts';

export const CERTIFICATE_FILTERS: readonly Option[] = [
  ...routeOptions(CERTIFICATE_QUERY, ['name', 'exactName', 'serial', 'account', 'source', 'key']),
  { name: 'within', value: 'DAYS', doc: 'Only certificates expiring within DAYS, soonest first.' },
  ...routeOptions(CERTIFICATE_QUERY, [
    'notRenewed',
    'renewal',
    'ca',
    'group',
    'issuedAfter',
    'issuedBefore',
  ]),
];

export const LIST_FILTERS: readonly Option[] = [
  ...CERTIFICATE_FILTERS,
  ...routeOptions(CERTIFICATE_QUERY, ['endsAfter', 'endsBefore', 'state', 'address', 'userAgent']),
  ...routeOptions(CERTIFICATE_QUERY, ['recall', 'progress']),
];

const SEARCH_OPTIONS: readonly Option[] = [LIMIT, ...SERVER_OPTIONS, JSON_OPTION];

const ISSUER_OPTIONS: readonly Option[] = [
  { name: 'profile', value: 'PROFILE', doc: "Certificate profile. Default: the CA's settings." },
  { name: 'ca', value: 'ID', doc: "Issuing CA. Default: the profile's CA, or the default CA." },
];

const MANUAL_OPTIONS: readonly Option[] = [
  {
    name: 'days',
    value: 'DAYS',
    doc: 'Validity. Default and maximum: that of the profile or the CA.',
  },
  { name: 'force', doc: 'Overwrite existing files.' },
  ...SERVER_OPTIONS,
  JSON_OPTION,
];

const NAME_FORMS = 'DNS name, IP address, email address, SPIFFE ID, URI:VALUE or UPN:VALUE';

const COMMON_NAME: Option = {
  name: 'common-name',
  value: 'TEXT',
  doc: 'Common name: one of the names, or any text that a "cn:" pattern of the profile allows.',
};

const DRY_RUN: Option = { name: 'dry-run', doc: 'Show what would be issued, and issue nothing.' };

/** For the commands that generate a key. */
function keyOptions(defaultType: string): readonly Option[] {
  return [
    {
      name: 'format',
      value: 'FORMAT',
      choices: KEY_FORMATS,
      doc:
        'pem, pkcs12, or pkcs12-legacy (3DES and SHA-1, for systems that report a wrong ' +
        'password for pkcs12). Default: pkcs12 if ' +
        '--out ends in .p12 or .pfx, otherwise pem.',
    },
    {
      name: 'key-type',
      value: 'TYPE',
      choices: KEY_TYPES,
      doc: `One of ${KEY_TYPES.join(', ')}. Default: ${defaultType}.`,
    },
    { ...CHAIN_OUT, doc: 'File for the certificate chain or PKCS#12.' },
    {
      name: 'key-out',
      value: 'FILE',
      writes: 'always',
      doc: 'File for the PEM key. May be the same as --out.',
    },
    {
      name: 'password-file',
      value: 'FILE',
      doc: 'Read the PKCS#12 password from FILE, or - for standard input. Default: generate one.',
    },
  ];
}

export const CERTIFICATE_COMMANDS: readonly Command[] = [
  {
    words: ['cert', 'list'],
    summary: 'List and search certificates.',
    details: [
      'Results are sorted by expiry, latest first. A certificate is shown as `renewed` if the',
      'same holder has newer certificates for all of its names. The certificates that the nodes',
      "issue to themselves are marked (Akamu's own), and `akamu status` does not count them.",
    ],
    options: [...LIST_FILTERS, ...SEARCH_OPTIONS],
    run: lazy(async () => (await import('./cli/certificates.ts')).listCertificates),
  },
  {
    words: ['cert', 'show'],
    summary: "Show a certificate's details and PEM.",
    details: [
      'If several certificates have the name that you give, this shows the valid one that expires last.',
    ],
    argument: {
      name: 'SERIAL',
      doc: 'Serial number in hex or a unique prefix of it, a certificate file, or a name in the certificate, such as www.example.com.',
    },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./cli/certificates.ts')).showCertificate),
  },
  {
    words: ['cert', 'sign'],
    summary: 'Issue a certificate for a CSR, without ACME.',
    details: [
      "The certificate gets the host names and IP addresses in the CSR's common name and SANs, and",
      'those that you add. A profile for people or workloads also takes its common name, URIs, UPNs',
      'and email addresses. There is no challenge, so check the names with --dry-run first. Prints',
      'the certificate and its intermediates as PEM.',
    ],
    argument: { name: 'CSR', doc: 'File with the CSR in PEM or DER, or - for standard input.' },
    options: [
      { name: 'name', value: 'NAME', isList: true, doc: `Add a name: ${NAME_FORMS}. Repeatable.` },
      COMMON_NAME,
      { name: 'replace-names', doc: 'Certify only --name and --common-name.' },
      DRY_RUN,
      CHAIN_OUT,
      ...ISSUER_OPTIONS,
      ...MANUAL_OPTIONS,
    ],
    run: lazy(async () => (await import('./manual/cli.ts')).signCsr),
  },
  {
    words: ['cert', 'create'],
    summary: 'Generate a key and issue a certificate for it, without ACME.',
    details: [
      'The key is generated on this machine and never sent to the server. Writes NAME.crt and',
      'NAME.key, or NAME.p12 with --format pkcs12. If the profile allows common names, the first',
      'NAME can be one, such as "Jane Doe".',
    ],
    argument: {
      name: 'NAME',
      isList: true,
      isOptional: true,
      doc: `Names to certify: ${NAME_FORMS}.`,
    },
    options: [
      COMMON_NAME,
      DRY_RUN,
      ...keyOptions(DEFAULT_KEY_TYPE),
      ...ISSUER_OPTIONS,
      ...MANUAL_OPTIONS,
    ],
    run: lazy(async () => (await import('./manual/cli.ts')).createCertificate),
  },
  {
    words: ['cert', 'renew'],
    summary: 'Issue a certificate with the names and profile of an earlier one.',
    details: [
      'Generates a new key like cert create, or signs --csr like cert sign. Given a file, a new key',
      'and certificate replace the old ones where they are, which needs --force. The',
      'current policy applies, and a revoked certificate is refused. The old certificate stays valid.',
      'An imported certificate has no profile, so pass --profile for a person or a workload.',
    ],
    argument: {
      name: 'SERIAL',
      doc: "Serial number in hex, a unique prefix of it, or the certificate's file.",
    },
    options: [
      {
        name: 'csr',
        value: 'FILE',
        doc: 'Certify the key in this CSR, or - for standard input. Its names are ignored.',
      },
      DRY_RUN,
      ...keyOptions('that of the old key'),
      {
        name: 'profile',
        value: 'PROFILE',
        doc: "Certificate profile. Default: the old certificate's.",
      },
      {
        name: 'ca',
        value: 'ID',
        doc: "Issuing CA. Default: the profile's CA, or the old certificate's.",
      },
      ...MANUAL_OPTIONS,
    ],
    run: lazy(async () => (await import('./manual/cli.ts')).renewCertificate),
  },
  {
    words: ['account', 'list'],
    summary: 'List and search ACME accounts.',
    details: ['Sorted newest first.'],
    options: [...routeOptions(ACCOUNT_QUERY), ...SEARCH_OPTIONS],
    run: lazy(async () => (await import('./cli/accounts.ts')).listAccounts),
  },
  {
    words: ['account', 'show'],
    summary: 'Show an ACME account.',
    details: [],
    argument: { name: 'ID', doc: 'Account ID (the last part of the account URL).' },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./cli/accounts.ts')).showAccount),
  },
  {
    words: ['account', 'deactivate'],
    summary: 'Permanently deactivate the account of a client, a device or a workload.',
    details: [
      'The account can no longer make requests (RFC 8555 section 7.3.6), but its certificates',
      'stay valid. At a terminal, it asks for confirmation. To shut out a person, disable them',
      'at their provider instead, and run `akamu cert revoke --exact-name ADDRESS`.',
    ],
    argument: { name: 'ID', doc: 'Account ID (the last part of the account URL).' },
    options: [YES, ...SERVER_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./cli/accounts.ts')).deactivateAccount),
  },
  {
    words: ['order', 'list'],
    summary: 'List recent orders, with the reason for each failure.',
    details: ['Sorted newest first. Orders are deleted one day after they expire.'],
    options: [...routeOptions(ORDER_QUERY), ...SEARCH_OPTIONS],
    run: lazy(async () => (await import('./cli/accounts.ts')).listOrders),
  },
  {
    words: ['order', 'show'],
    summary: 'Show an order and its validation results.',
    details: [],
    argument: { name: 'ID', doc: 'Order ID (the last part of the order URL).' },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./cli/accounts.ts')).showOrder),
  },
  {
    words: ['eab', 'create'],
    summary: 'Create an EAB (external account binding) key.',
    details: [
      'Prints the key ID and the HMAC key, which is shown only once. The key works on every node',
      'immediately and registers one account, unless you pass --shared. A host that loses its',
      'account key needs a new or shared EAB key to register again.',
      '',
      'With --grant, anyone who has the key gets certificates for those names without proving',
      'control of them, until you revoke it. A device can use such a key to enroll over EST.',
    ],
    options: [...routeOptions(EAB_KEY_BODY), ...SERVER_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./cli/accounts.ts')).createKey),
  },
  {
    words: ['eab', 'list'],
    summary: 'List EAB keys and the accounts that used them.',
    details: ['HMAC keys are never shown.'],
    options: SEARCH_OPTIONS,
    run: lazy(async () => (await import('./cli/accounts.ts')).listKeys),
  },
  {
    words: ['eab', 'revoke'],
    summary: 'Permanently revoke an EAB key.',
    details: [
      'The key can no longer register accounts. Accounts already registered with it stay active,',
      'but lose its granted names, so its EST devices can no longer renew. You can run this on any',
      'node of a cluster. If the key is in [server.eab_keys], remove it there too.',
    ],
    argument: { name: 'KID', doc: 'Key ID, as shown by `akamu eab list`.' },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./cli/accounts.ts')).revokeKey),
  },
];
