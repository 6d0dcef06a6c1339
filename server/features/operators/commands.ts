// The commands that manage operators.

import { ROLES } from '../../../core/lib/role.ts';
import { type Argument, type Command, lazy, type Option } from '../../cli/command.ts';
import { JSON_OPTION, SERVER_OPTIONS } from '../../cli/options.ts';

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
    'Limit the operator to these CAs, such as internal,lab. An auditor can view their ' +
    'certificates, and a ca_ra can also issue and revoke them. Use "*" for all CAs.',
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
      { name: 'days', value: 'DAYS', doc: 'Days until the token expires. Default: never.' },
      {
        name: 'certificate',
        value: 'FILE',
        doc: 'Client certificate that the operator can use instead of the token (mTLS).',
      },
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./cli.ts')).createOperator),
  },
  {
    words: ['operator', 'list'],
    summary: 'List operators and their roles.',
    details: [
      'Shows every way in which each operator can log in. Disabled operators are listed until you',
      "delete them. Anyone who can read the cluster secret on a node's host needs no login.",
    ],
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./cli.ts')).listOperators),
  },
  {
    words: ['operator', 'role'],
    summary: "Change an operator's role.",
    details: [
      'The change applies on each node as soon as it replicates, including to open sessions.',
    ],
    argument: NAME,
    options: [...SERVER_OPTIONS, ROLE, CA, JSON_OPTION],
    run: lazy(async () => (await import('./cli.ts')).changeRole),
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
        name: 'days',
        value: 'DAYS',
        doc: 'Days until the new token expires, or 0 for never. Default: as many as the old one had.',
      },
      {
        name: 'certificate',
        value: 'FILE',
        doc: 'Replace the client certificate (mTLS) with this one, and keep the token.',
      },
      { name: 'remove-certificate', doc: 'Remove the client certificate, and keep the token.' },
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./cli.ts')).replaceCredential),
  },
  {
    words: ['operator', 'disable'],
    summary: 'Permanently disable an operator.',
    details: [
      'Their token and sessions stop working on each node as soon as the change replicates.',
    ],
    argument: NAME,
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./cli.ts')).disableOperator),
  },
  {
    words: ['operator', 'delete'],
    summary: 'Delete an operator and free up the name.',
    details: ['The operator loses all access. Their past actions stay in the audit log.'],
    argument: NAME,
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./cli.ts')).deleteOperator),
  },
];
