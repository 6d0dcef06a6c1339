// The commands for searches and bulk revocation: `akamu cert`, `account`, `order`, `eab`, `stats`.
// Part of the table in commands.ts, whose invariants apply.

import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import type { Command, Option } from '../../../cli/command.ts';
import { JSON_OPTION, SERVER_OPTIONS } from '../../../cli/options.ts';
import { showConfig, showStatistics } from '../../../cli/statistics.ts';
import { endRecall, listRecalls, startRecall } from '../../revocation/recall-commands.ts';
import { ACCOUNT_STATES, CERTIFICATE_STATES, ORDER_STATES } from '../queries/states.ts';
import {
  createKey,
  listAccounts,
  listKeys,
  listOrders,
  showAccount,
  showOrder,
} from './accounts.ts';
import { listCertificates, revokeCertificates, showCertificate } from './certificates.ts';
import { MANUAL_COMMANDS } from './manual-commands.ts';

const NAME: Option = {
  name: 'name',
  value: 'NAME',
  doc: "Filter by name: a substring, or a pattern such as '*.example.com'.",
};
const ACCOUNT: Option = { name: 'account', value: 'ID', doc: 'Filter by account ID.' };
const LIMIT: Option = {
  name: 'limit',
  value: 'COUNT',
  doc: 'Maximum number of results. Default: 50.',
};
const KEY: Option = {
  name: 'key',
  value: 'HASH',
  doc: 'Filter by public key hash, as shown by `akamu cert show`.',
};
const WHICH: readonly Option[] = [
  NAME,
  { name: 'serial', value: 'SERIAL', doc: 'Filter by serial number prefix.' },
  ACCOUNT,
  KEY,
  { name: 'within', value: 'DAYS', doc: 'Only certificates expiring within DAYS, soonest first.' },
  { name: 'not-renewed', doc: 'Only certificates that their account has not renewed.' },
  { name: 'ca', value: 'ID', doc: 'Filter by CA, including its earlier keys.' },
  {
    name: 'issued-after',
    value: 'TIME',
    doc: 'Only certificates issued after TIME, such as 2027-01-31 or 2027-01-31T12:00Z.',
  },
  { name: 'issued-before', value: 'TIME', doc: 'Only certificates issued before TIME.' },
];
const REASON: Option = {
  name: 'reason',
  value: 'REASON',
  choices: Object.keys(REVOCATION_REASONS),
  doc:
    'RFC 5280 revocation reason, by name or code, such as keyCompromise or 4. Default: ' +
    'unspecified.',
};
const YES: Option = { name: 'yes', short: 'y', doc: 'Skip the confirmation prompt.' };

function stateOption(states: readonly string[]): Option {
  return {
    name: 'state',
    value: 'STATE',
    choices: states,
    doc: `Filter by state: ${states.join(', ')}.`,
  };
}

export const FOUND_COMMANDS: readonly Command[] = [
  {
    words: ['cert', 'list'],
    summary: 'List and search certificates.',
    details: [
      'Results are sorted by expiry, latest first. A certificate is shown as `renewed` if the',
      'same account has newer certificates for all of its names.',
    ],
    options: [...WHICH, stateOption(CERTIFICATE_STATES), LIMIT, ...SERVER_OPTIONS, JSON_OPTION],
    run: listCertificates,
  },
  {
    words: ['cert', 'show'],
    summary: "Show a certificate's details and PEM.",
    details: [],
    argument: { name: 'SERIAL', doc: 'Serial number in hex, or a unique prefix of it.' },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: showCertificate,
  },
  ...MANUAL_COMMANDS,
  {
    words: ['cert', 'revoke'],
    summary: 'Revoke all valid certificates that match a filter.',
    details: [
      'Lists the matches and asks for confirmation; in scripts, pass --yes. Certificates that are',
      'already revoked are skipped, so you can rerun the command after a failure. To revoke a',
      'single certificate, use `akamu revoke`.',
    ],
    options: [...WHICH, REASON, YES, ...SERVER_OPTIONS, JSON_OPTION],
    run: revokeCertificates,
  },
  {
    words: ['recall', 'start'],
    summary: 'Force early renewal of certificates that match a filter.',
    details: [
      'Lists the matches and asks for confirmation. Clients that support ARI (RFC 9773) are told',
      'to renew now; most check a few times a day. Other clients keep their usual schedule. Use',
      '--revoke-in to set a deadline.',
    ],
    options: [
      ...WHICH,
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
    run: startRecall,
  },
  {
    words: ['recall', 'list'],
    summary: 'Show the progress of recalls (forced renewals).',
    details: [
      'A certificate counts as replaced once the same account has a new one for exactly the same',
      'names.',
    ],
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: listRecalls,
  },
  {
    words: ['recall', 'end'],
    summary: 'End a recall and cancel its pending revocations.',
    details: [],
    argument: { name: 'RECALL', doc: 'Name of the recall, as shown by `akamu recall list`.' },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: endRecall,
  },
  {
    words: ['account', 'list'],
    summary: 'List and search ACME accounts.',
    details: ['Sorted newest first.'],
    options: [
      {
        name: 'contact',
        value: 'TEXT',
        doc: 'Filter by contact: a substring, or a pattern with *.',
      },
      { ...KEY, doc: 'Filter by account key thumbprint (RFC 7638).' },
      stateOption(ACCOUNT_STATES),
      LIMIT,
      ...SERVER_OPTIONS,
      JSON_OPTION,
    ],
    run: listAccounts,
  },
  {
    words: ['account', 'show'],
    summary: 'Show an ACME account.',
    details: [],
    argument: { name: 'ID', doc: 'Account ID (the last part of the account URL).' },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: showAccount,
  },
  {
    words: ['order', 'list'],
    summary: 'List recent orders, with the reason for each failure.',
    details: ['Sorted newest first. Orders are deleted one day after they expire.'],
    options: [NAME, ACCOUNT, stateOption(ORDER_STATES), LIMIT, ...SERVER_OPTIONS, JSON_OPTION],
    run: listOrders,
  },
  {
    words: ['order', 'show'],
    summary: 'Show an order and its validation results.',
    details: [],
    argument: { name: 'ID', doc: 'Order ID (the last part of the order URL).' },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: showOrder,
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
      'control of them, until you revoke it.',
    ],
    options: [
      { name: 'kid', value: 'KID', doc: 'Key ID. Default: random.' },
      {
        name: 'shared',
        doc: 'Allow any number of accounts to use the key, such as a fleet of hosts.',
      },
      {
        name: 'grant',
        value: 'NAMES',
        isList: true,
        doc:
          "Issue these names without a challenge: a name, '*.domain' for everything below a " +
          'domain, or an IP address or network. Repeat the option, or separate them with commas.',
      },
      { name: 'profile', value: 'NAME', doc: 'Impose this profile on all orders of its accounts.' },
      ...SERVER_OPTIONS,
      JSON_OPTION,
    ],
    run: createKey,
  },
  {
    words: ['eab', 'list'],
    summary: 'List EAB keys and the accounts that used them.',
    details: ['HMAC keys are never shown.'],
    options: [LIMIT, ...SERVER_OPTIONS, JSON_OPTION],
    run: listKeys,
  },
  {
    words: ['stats'],
    summary: 'Show expiry, issuance and failure statistics.',
    details: ['Times are in UTC. Revoked certificates are not counted as expiring.'],
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: showStatistics,
  },
  {
    words: ['config', 'show'],
    summary: "Show the running server's config, with secrets redacted.",
    details: ['Edits to the config file appear only after `akamu reload` or a restart.'],
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: showConfig,
  },
];
