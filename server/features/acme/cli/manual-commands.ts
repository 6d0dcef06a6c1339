// The commands for manual issuance. Part of the table in commands.ts, whose invariants apply.

import { KEY_TYPES } from '../../../../io/pki/x509/key-type.ts';
import { type Command, later, type Option } from '../../../cli/command.ts';
import { JSON_OPTION, SERVER_OPTIONS } from '../../../cli/options.ts';
import { DEFAULT_KEY_TYPE, KEY_FORMATS } from '../../ca/authority/key-formats.ts';

const SHARED: readonly Option[] = [
  { name: 'profile', value: 'PROFILE', doc: "Certificate profile. Default: the CA's settings." },
  { name: 'ca', value: 'ID', doc: "Issuing CA. Default: the profile's CA, or the default CA." },
  {
    name: 'days',
    value: 'DAYS',
    doc: 'Validity. Default and maximum: that of the profile or the CA.',
  },
  { name: 'force', doc: 'Overwrite existing files.' },
  ...SERVER_OPTIONS,
  JSON_OPTION,
];

export const MANUAL_COMMANDS: readonly Command[] = [
  {
    words: ['cert', 'sign'],
    summary: 'Issue a certificate for a CSR, without ACME.',
    details: [
      "The certificate gets the host names and IP addresses in the CSR's common name and SANs, and",
      'those that you add. There is no challenge, so check the names with --dry-run first. Prints',
      'the certificate and its intermediates as PEM.',
    ],
    argument: { name: 'CSR', doc: 'File with the CSR in PEM or DER, or - for standard input.' },
    options: [
      { name: 'name', value: 'NAME', isList: true, doc: 'Add a name or IP address. Repeatable.' },
      { name: 'replace-names', doc: 'Certify only the names given with --name.' },
      { name: 'dry-run', doc: 'Show what would be issued, and issue nothing.' },
      { name: 'out', short: 'o', value: 'FILE', doc: 'Write the certificate chain to FILE.' },
      ...SHARED,
    ],
    run: later(async () => (await import('./manual.ts')).signCsr),
  },
  {
    words: ['cert', 'create'],
    summary: 'Generate a key and issue a certificate for it, without ACME.',
    details: [
      'The key is generated on this machine and never sent to the server. Writes NAME.crt and',
      'NAME.key, or NAME.p12 with --format pkcs12.',
    ],
    argument: { name: 'NAME', isList: true, doc: 'DNS names or IP addresses to certify.' },
    options: [
      {
        name: 'format',
        value: 'FORMAT',
        choices: KEY_FORMATS,
        doc:
          'pem, pkcs12, or pkcs12-legacy (3DES and SHA-1, for old devices). Default: pkcs12 if ' +
          '--out ends in .p12 or .pfx, otherwise pem.',
      },
      {
        name: 'key-type',
        value: 'TYPE',
        choices: KEY_TYPES,
        doc: `One of ${KEY_TYPES.join(', ')}. Default: ${DEFAULT_KEY_TYPE}.`,
      },
      { name: 'out', short: 'o', value: 'FILE', doc: 'File for the certificate chain or PKCS#12.' },
      { name: 'key-out', value: 'FILE', doc: 'File for the PEM key. May be the same as --out.' },
      {
        name: 'password-file',
        value: 'FILE',
        doc: 'Read the PKCS#12 password from FILE, or - for standard input. Default: generate one.',
      },
      ...SHARED,
    ],
    run: later(async () => (await import('./manual.ts')).createCertificate),
  },
];
