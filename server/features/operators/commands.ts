// The commands for operators and their actions: `akamu operator …`. Part of the table in
// commands.ts, whose invariants apply.

import { ROLES } from '../../../core/features/operators/role.ts';
import type { Argument, Command, Option } from '../../cli/command.ts';
import { JSON_OPTION, SERVER_OPTIONS } from '../../cli/options.ts';
import { showAudit, verifyAudit } from '../audit/cli.ts';
import {
  changeRole,
  createOperator,
  deleteOperator,
  disableOperator,
  listOperators,
  replaceCredential,
} from './cli.ts';

const NAME: Argument = { name: 'NAME', doc: 'Operator name or ID.' };
const ROLE: Option = {
  name: 'role',
  value: 'ROLE',
  choices: ROLES,
  doc: `Role to assign: ${ROLES.join(', ')}. Each role includes the permissions of those before it.`,
};

const CA: Option = {
  name: 'ca',
  value: 'IDS',
  doc:
    'Limit the operator to viewing and revoking certificates of these CAs, such as ' +
    'internal,lab. Use "*" for all CAs.',
};

export const OPERATOR_COMMANDS: readonly Command[] = [
  {
    words: ['operator', 'create'],
    summary: 'Create an operator and print their token.',
    details: [
      'The token is printed to standard output once and is not stored. It works on every node: in',
      'the web console, with `akamu --server`, and as a Bearer token for the admin API.',
    ],
    argument: {
      name: 'NAME',
      doc: 'Name of the person or program, as it will appear in the audit log.',
    },
    options: [
      ...SERVER_OPTIONS,
      { ...ROLE, doc: `${ROLE.doc} Default: auditor.` },
      CA,
      {
        name: 'certificate',
        value: 'FILE',
        doc: 'Client certificate that the operator can use instead of the token (mTLS).',
      },
      JSON_OPTION,
    ],
    run: createOperator,
  },
  {
    words: ['operator', 'list'],
    summary: 'List operators and their roles.',
    details: ['Disabled operators are listed until you delete them.'],
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: listOperators,
  },
  {
    words: ['operator', 'role'],
    summary: "Change an operator's role.",
    details: [
      'The change applies on each node as soon as it replicates, including to open sessions.',
    ],
    argument: NAME,
    options: [...SERVER_OPTIONS, ROLE, CA, JSON_OPTION],
    run: changeRole,
  },
  {
    words: ['operator', 'token'],
    summary: "Replace an operator's token or client certificate.",
    details: [
      'By default, the old token stops working and the operator is logged out. The new token ' +
        'is printed to standard output once.',
    ],
    argument: NAME,
    options: [
      ...SERVER_OPTIONS,
      {
        name: 'certificate',
        value: 'FILE',
        doc: 'Replace the client certificate (mTLS) with this one, and keep the token.',
      },
      { name: 'remove-certificate', doc: 'Remove the client certificate, and keep the token.' },
      JSON_OPTION,
    ],
    run: replaceCredential,
  },
  {
    words: ['operator', 'disable'],
    summary: 'Permanently disable an operator.',
    details: [
      'Their token and sessions stop working on each node as soon as the change replicates.',
    ],
    argument: NAME,
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: disableOperator,
  },
  {
    words: ['operator', 'delete'],
    summary: 'Delete an operator and free up the name.',
    details: ['The operator loses all access. Their past actions stay in the audit log.'],
    argument: NAME,
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: deleteOperator,
  },
  {
    words: ['audit', 'list'],
    summary: 'Show the audit log of all nodes, newest first.',
    details: [
      'It records changes to certificates, accounts, keys, operators, the config and cluster',
      'membership, as well as logins and failed logins. Every node has the audit logs of the',
      'whole cluster.',
    ],
    options: [
      ...SERVER_OPTIONS,
      {
        name: 'text',
        value: 'WORDS',
        doc: 'Only entries containing all of these words, such as a name, a serial number or "revoked".',
      },
      {
        name: 'since',
        value: 'DATE',
        doc: 'Only entries since this date or time (UTC), such as 2027-01-31.',
      },
      {
        name: 'node',
        value: 'ID',
        doc: 'Only entries written by this node (ID or ID prefix).',
      },
      { name: 'limit', value: 'COUNT', doc: 'Maximum number of entries. Default: 50.' },
      { name: 'json', doc: 'Print each entry as a line of JSON.' },
    ],
    run: showAudit,
  },
  {
    words: ['audit', 'verify'],
    summary: 'Check the audit log for changed or deleted entries.',
    details: [
      "Downloads each node's hash chain and verifies it locally. Exits with 1 if a chain is",
      'broken. Anyone with write access to a database can rebuild a chain, so store the final',
      'hash somewhere else and compare it later.',
    ],
    options: [
      ...SERVER_OPTIONS,
      {
        name: 'file',
        value: 'FILE',
        doc: 'Verify an audit_log_file, or a file written by a syslog daemon, instead.',
      },
      JSON_OPTION,
    ],
    run: verifyAudit,
  },
];
