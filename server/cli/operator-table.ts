// The commands for operators and what they did: `akamu operator …`.
// Invariant: as for commands.ts, of which this is a part.

import { ROLES } from '../../core/contract/role.ts';
import { showAudit, verifyAudit } from './audit.ts';
import type { Argument, Command, Option } from './command.ts';
import {
  changeRole,
  createOperator,
  deleteOperator,
  disableOperator,
  listOperators,
  renewToken,
} from './operator.ts';
import { JSON_OPTION, SERVER_OPTIONS } from './options.ts';

const NAME: Argument = { name: 'NAME', doc: 'The name of the operator, or his id.' };
const ROLE: Option = {
  name: 'role',
  value: 'ROLE',
  choices: ROLES,
  doc: `What he may do: ${ROLES.join(', ')}, each with all that those before it may.`,
};

const CA: Option = {
  name: 'ca',
  value: 'IDS',
  doc: 'He only sees and revokes certificates of these CAs, such as internal,lab; "*" for all.',
};

export const OPERATOR_COMMANDS: readonly Command[] = [
  {
    words: ['operator', 'create'],
    summary: 'Create an operator, and print his token.',
    details: [
      'The token goes to standard output, this one time: no node keeps it. It is good on every node,',
      'for logging in with a browser, for `akamu --server`, and as a Bearer token over HTTP.',
    ],
    argument: { name: 'NAME', doc: 'What the log is to call him: a person, or a program.' },
    options: [
      ...SERVER_OPTIONS,
      { ...ROLE, doc: `${ROLE.doc} Without it auditor.` },
      CA,
      {
        name: 'certificate',
        value: 'FILE',
        doc: 'A client certificate that is to be as good as the token.',
      },
      JSON_OPTION,
    ],
    run: createOperator,
  },
  {
    words: ['operator', 'list'],
    summary: 'List the operators with their roles.',
    details: ['Those that are disabled are listed too, until they are deleted.'],
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: listOperators,
  },
  {
    words: ['operator', 'role'],
    summary: 'Give an operator another role.',
    details: ['It is in force on every node once that has heard of it, also in open sessions.'],
    argument: NAME,
    options: [...SERVER_OPTIONS, ROLE, CA, JSON_OPTION],
    run: changeRole,
  },
  {
    words: ['operator', 'token'],
    summary: 'Give an operator a new token; the old one is void.',
    details: ['His sessions end. The new token goes to standard output, this one time.'],
    argument: NAME,
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: renewToken,
  },
  {
    words: ['operator', 'disable'],
    summary: 'Disable an operator for good.',
    details: ['His token and his sessions are void on every node once that has heard of it.'],
    argument: NAME,
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: disableOperator,
  },
  {
    words: ['operator', 'delete'],
    summary: 'Delete an operator; another may have the name then.',
    details: ['Also ends all that he can do. The audit log keeps what he did.'],
    argument: NAME,
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: deleteOperator,
  },
  {
    words: ['audit', 'list'],
    summary: 'Show who did what, on all nodes, the newest first.',
    details: [
      'What operators and the CA did: certificates, accounts, keys, operators, logins and their failures,',
      'the configuration, members. Any node has the logs of all.',
    ],
    options: [
      ...SERVER_OPTIONS,
      {
        name: 'text',
        value: 'WORDS',
        doc: 'Only lines with all these words: a name, a serial number, "revoked".',
      },
      { name: 'since', value: 'DATE', doc: 'Only since this day or moment: 2027-01-31, in UTC.' },
      {
        name: 'node',
        value: 'ID',
        doc: 'Only what this node has written; the beginning of its id will do.',
      },
      { name: 'limit', value: 'COUNT', doc: 'How many lines at most; 50 without.' },
      { name: 'json', doc: 'Write each line as JSON.' },
    ],
    run: showAudit,
  },
  {
    words: ['audit', 'verify'],
    summary: 'Check that no line of an audit log was changed or removed.',
    details: [
      'Checks the chain of each node here, on what is stored. Exits with 1 when one is broken. Whoever can',
      'write to a database can make a new chain: keep the hash of the end elsewhere, and compare later.',
    ],
    options: [
      ...SERVER_OPTIONS,
      {
        name: 'file',
        value: 'FILE',
        doc: 'Check this file instead, which [server] audit_log_file has made.',
      },
      JSON_OPTION,
    ],
    run: verifyAudit,
  },
];
