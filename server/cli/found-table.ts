// The commands that search, show and revoke many: `akamu cert`, `account`, `order`, `eab`, `stats`.
// Invariant: as for commands.ts, of which this is a part.

import { REVOCATION_REASONS } from '../../core/object/revocation-reason.ts';
import { ACCOUNT_STATES, CERTIFICATE_STATES } from '../records/states.ts';
import {
  createKey,
  listAccounts,
  listKeys,
  listOrders,
  showAccount,
  showOrder,
} from './accounts.ts';
import { listCertificates, revokeCertificates, showCertificate } from './certificates.ts';
import type { Command, Option } from './command.ts';
import { JSON_OPTION, SERVER_OPTIONS } from './options.ts';
import { endRecall, listRecalls, startRecall } from './recalls.ts';
import { showConfig, showStatistics } from './statistics.ts';

const NAME: Option = {
  name: 'name',
  value: 'NAME',
  doc: "A part of a name, or all of it with * for anything: '*.example.com'.",
};
const ACCOUNT: Option = { name: 'account', value: 'ID', doc: 'Those of this account.' };
const LIMIT: Option = { name: 'limit', value: 'COUNT', doc: 'How many at most; 50 without.' };
const KEY: Option = {
  name: 'key',
  value: 'HASH',
  doc: 'By the hash of its public key, as `show` has it.',
};
const WHICH: readonly Option[] = [
  NAME,
  { name: 'serial', value: 'SERIAL', doc: 'By the beginning of the serial number.' },
  ACCOUNT,
  KEY,
  { name: 'within', value: 'DAYS', doc: 'Those that end within so many days, the first first.' },
  { name: 'not-renewed', doc: 'Only those with a name that no later certificate has.' },
  { name: 'ca', value: 'ID', doc: 'Those of this CA, with any of its keys.' },
  { name: 'issued-after', value: 'TIME', doc: 'A date or time: 2027-01-31 or 2027-01-31T12:00Z.' },
  { name: 'issued-before', value: 'TIME', doc: 'The same.' },
];
const REASON: Option = {
  name: 'reason',
  value: 'REASON',
  choices: Object.keys(REVOCATION_REASONS),
  doc: 'A name or number of RFC 5280, such as keyCompromise or 4; unspecified without.',
};
const YES: Option = { name: 'yes', short: 'y', doc: 'Do not ask.' };

function stateOption(states: readonly string[]): Option {
  return { name: 'state', value: 'STATE', choices: states, doc: `One of ${states.join(', ')}.` };
}

export const FOUND_COMMANDS: readonly Command[] = [
  {
    words: ['cert', 'list'],
    summary: 'Find certificates.',
    details: [
      'Those that end last come first. `renewed` means that later ones have all its names.',
    ],
    options: [...WHICH, stateOption(CERTIFICATE_STATES), LIMIT, ...SERVER_OPTIONS, JSON_OPTION],
    run: listCertificates,
  },
  {
    words: ['cert', 'show'],
    summary: 'Show a certificate, with its PEM.',
    details: [],
    argument: { name: 'SERIAL', doc: 'Its serial number in hexadecimal, or as much as is unique.' },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: showCertificate,
  },
  {
    words: ['cert', 'revoke'],
    summary: 'Revoke all valid certificates that are found, after a look at them.',
    details: [
      'Shows them and asks; without a terminal it takes --yes. What was revoked before is passed over,',
      'so after a failure the same command goes on. `akamu revoke` is for a single one.',
    ],
    options: [...WHICH, REASON, YES, ...SERVER_OPTIONS, JSON_OPTION],
    run: revokeCertificates,
  },
  {
    words: ['recall', 'start'],
    summary: 'Have clients renew all valid certificates that are found, now.',
    details: [
      'Shows them and asks. Clients that ask when to renew (ARI, RFC 9773) hear that it is overdue; most',
      'ask a few times a day. All others renew when they would anyway: for them there is --revoke-in.',
    ],
    options: [
      ...WHICH,
      { name: 'revoke-replaced', doc: 'Revoke each an hour after it was replaced.' },
      { name: 'revoke-in', value: 'DAYS', doc: 'Revoke all then, replaced or not.' },
      { ...REASON, doc: 'With which they are revoked; superseded without.' },
      { name: 'explanation', value: 'URL', doc: 'A page for people, which clients show.' },
      {
        name: 'as',
        value: 'RECALL',
        doc: 'What it is called; with a name that is there, it grows.',
      },
      YES,
      ...SERVER_OPTIONS,
      JSON_OPTION,
    ],
    run: startRecall,
  },
  {
    words: ['recall', 'list'],
    summary: 'Show how far recalls are.',
    details: ['Replaced: the same account has a new certificate for exactly these names.'],
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: listRecalls,
  },
  {
    words: ['recall', 'end'],
    summary: 'End a recall: what was not revoked yet stays valid.',
    details: [],
    argument: { name: 'RECALL', doc: 'What it is called, as `akamu recall list` has it.' },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: endRecall,
  },
  {
    words: ['account', 'list'],
    summary: 'Find accounts.',
    details: ['The newest come first.'],
    options: [
      { name: 'contact', value: 'TEXT', doc: 'A part of a contact, or all of it with *.' },
      { ...KEY, doc: 'By the thumbprint of its key (RFC 7638).' },
      stateOption(ACCOUNT_STATES),
      LIMIT,
      ...SERVER_OPTIONS,
      JSON_OPTION,
    ],
    run: listAccounts,
  },
  {
    words: ['account', 'show'],
    summary: 'Show an account.',
    details: [],
    argument: { name: 'ID', doc: 'The id of the account, the last part of its URL.' },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: showAccount,
  },
  {
    words: ['order', 'list'],
    summary: 'Find orders of the last days, and why they failed.',
    details: ['The newest come first. Orders are removed a day after they have expired.'],
    options: [NAME, ACCOUNT, LIMIT, ...SERVER_OPTIONS, JSON_OPTION],
    run: listOrders,
  },
  {
    words: ['order', 'show'],
    summary: 'Show an order, and how its names were proven.',
    details: [],
    argument: { name: 'ID', doc: 'The id of the order, the last part of its URL.' },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: showOrder,
  },
  {
    words: ['eab', 'create'],
    summary: 'Make an external account key, which is good on every node at once.',
    details: [
      'Prints its identifier and, this one time, the key. A host that has lost its account key gets in',
      'again with a new one, or with one that is shared.',
    ],
    options: [
      { name: 'kid', value: 'KID', doc: 'What it is to be called; something random without.' },
      { name: 'shared', doc: 'Good for any number of accounts, as a fleet of hosts needs it.' },
      ...SERVER_OPTIONS,
      JSON_OPTION,
    ],
    run: createKey,
  },
  {
    words: ['eab', 'list'],
    summary: 'List external account keys and who has used them.',
    details: ['Secrets are not shown: nobody can read them.'],
    options: [LIMIT, ...SERVER_OPTIONS, JSON_OPTION],
    run: listKeys,
  },
  {
    words: ['stats'],
    summary: 'Count what ends soon, what was issued, and what failed and why.',
    details: ['Times are UTC. A revoked certificate ends no more.'],
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: showStatistics,
  },
  {
    words: ['config', 'show'],
    summary: 'Show the configuration in force, without secrets.',
    details: [
      'As the running server has it, which may be older than the file: see `akamu reload`.',
    ],
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: showConfig,
  },
];
