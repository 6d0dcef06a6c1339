// The commands that revoke, recall and import certificates.

import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import { type Command, lazy, type Option } from '../../cli/command.ts';
import { DRY_RUN, JSON_OPTION, SERVER_OPTIONS, YES } from '../../cli/options.ts';
import { CERTIFICATE_FILTERS } from '../certificates/commands.ts';

const REASON: Option = {
  name: 'reason',
  value: 'REASON',
  choices: Object.keys(REVOCATION_REASONS),
  doc:
    'RFC 5280 revocation reason, by name or code, such as keyCompromise or 4. Default: ' +
    'unspecified.',
};

const WITHOUT_CERTIFICATE: readonly Option[] = [
  {
    name: 'without-certificate',
    doc: 'Revoke a certificate that Akamu has no record of. Needs its full serial number, --ca and an administrator.',
  },
  {
    name: 'force',
    doc: 'With --without-certificate: accept a serial number that looks like a mistake.',
  },
];

const SERIAL = {
  name: 'SERIAL',
  doc: 'Serial number in hex, its first 12 digits as shown by `akamu cert list`, or a certificate file.',
};

export const REVOCATION_COMMANDS: readonly Command[] = [
  {
    words: ['cert', 'revoke'],
    summary: 'Revoke one certificate, or all that match a filter.',
    details: [
      'With a filter, lists the matches and asks for confirmation; in scripts, pass --yes.',
      'Certificates that are already revoked are skipped, so you can rerun it after a failure.',
      'With --key, the reason keyCompromise also replaces their earlier reason.',
      '',
      'Use --exact-name NAME for a person or a host. An address also selects what its person',
      'has under other addresses. The command fails if a filter matches no stored certificate at',
      'all, not even a revoked or an expired one.',
    ],
    argument: { ...SERIAL, isOptional: true },
    options: [
      ...CERTIFICATE_FILTERS,
      REASON,
      ...WITHOUT_CERTIFICATE,
      DRY_RUN,
      YES,
      ...SERVER_OPTIONS,
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./cli/bulk-revoke.ts')).revokeCertificates),
  },
  {
    words: ['cert', 'import'],
    summary: 'Import certificates and CRLs signed by this CA.',
    details: [
      'Use it after moving from other CA software, or to bring back what a restore has lost. It',
      'lists what it skips, and counts the certificates that no current CRL covers. It never',
      'replaces a certificate or undoes a revocation, and is safe to repeat. Imported revocations',
      'are permanent. Needs an administrator.',
    ],
    argument: {
      name: 'PATH',
      isList: true,
      doc: "PEM or DER files, OpenSSL's index.txt, archives from `akamu cert export`, directories, or - for standard input.",
    },
    options: [
      {
        name: 'trust-index',
        value: 'CA',
        doc: 'PATH is the index.txt of this CA: also take its revocations that have no certificate.',
      },
      DRY_RUN,
      ...SERVER_OPTIONS,
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./import/cli.ts')).importPaths),
  },
  {
    words: ['cert', 'vouch'],
    summary: 'Accept imported certificates that no CRL covers.',
    details: [
      'Lists the imported certificates that the old CA may have revoked, and asks you to confirm',
      'that it has not. This ends the finding about them. First revoke any that you doubt. Needs',
      'an administrator.',
    ],
    options: [
      { name: 'ca', value: 'ID', doc: 'Only the certificates of this CA.' },
      { name: 'index-lines', doc: 'Review the lines of index.txt that were not applied instead.' },
      { ...DRY_RUN, doc: 'Only list them.' },
      YES,
      ...SERVER_OPTIONS,
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./import/vouch.ts')).vouchForImports),
  },
  {
    words: ['revoke'],
    summary: 'Revoke a certificate by serial number or file.',
    details: [
      "Works for any account's certificate, on any node of a cluster. Revocation is permanent,",
      'and revoking a certificate again has no effect. If Akamu does not know the certificate in a',
      'file, it imports it first, which needs an administrator.',
    ],
    argument: SERIAL,
    options: [
      ...SERVER_OPTIONS,
      REASON,
      ...WITHOUT_CERTIFICATE,
      { name: 'ca', value: 'ID', doc: 'With --without-certificate: the CA that issued it.' },
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./cli/revoke.ts')).revokeCertificate),
  },
  {
    words: ['recall', 'start'],
    summary: 'Force early renewal of certificates that match a filter.',
    details: [
      'Lists the matches and asks for confirmation. Clients that support ARI (RFC 9773) are told',
      'to renew now; most check a few times a day. Other clients, EST devices, workloads and',
      'people keep their usual schedule. Use --revoke-in to set a deadline.',
    ],
    options: [
      ...CERTIFICATE_FILTERS,
      { name: 'revoke-replaced', doc: 'Revoke each certificate an hour after it is replaced.' },
      {
        name: 'revoke-in',
        value: 'DAYS',
        doc: 'Revoke all recalled certificates after DAYS, replaced or not.',
      },
      { ...REASON, doc: 'Revocation reason, as for `akamu revoke`. Default: superseded.' },
      {
        name: 'explanation',
        value: 'URL',
        doc: 'Web page explaining the recall, which clients show to their users.',
      },
      {
        name: 'as',
        value: 'RECALL',
        doc: 'Name of the recall. Use an existing name to add certificates to that recall.',
      },
      YES,
      ...SERVER_OPTIONS,
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./cli/recall.ts')).startRecall),
  },
  {
    words: ['recall', 'list'],
    summary: 'Show the progress of recalls (forced renewals).',
    details: [
      'A certificate counts as replaced once the same holder has a new one for exactly the same',
      'names.',
    ],
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./cli/recall.ts')).listRecalls),
  },
  {
    words: ['recall', 'end'],
    summary: 'End a recall and cancel its pending revocations.',
    details: [],
    argument: { name: 'RECALL', doc: 'Name of the recall, as shown by `akamu recall list`.' },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./cli/recall.ts')).endRecall),
  },
];
