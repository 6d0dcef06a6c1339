// The commands that read, export and verify the audit log.

import { type Command, lazy } from '../../cli/command.ts';
import { JSON_OPTION, SERVER_OPTIONS } from '../../cli/options.ts';
import { routeOptions } from '../../cli/route-options.ts';
import { AUDIT_FILTERS } from './parameters.ts';

export const AUDIT_COMMANDS: readonly Command[] = [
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
      ...routeOptions(AUDIT_FILTERS),
      { name: 'limit', value: 'COUNT', doc: 'Maximum number of entries. Default: 50.' },
      { name: 'json', doc: 'Print each entry as a line of JSON.' },
    ],
    run: lazy(async () => (await import('./cli.ts')).showAudit),
  },
  {
    words: ['audit', 'export'],
    summary: 'Write the audit log of all nodes to a file.',
    details: [
      'Writes every stored entry as a line of JSON with its hash, chain by chain, oldest first.',
      'Check the file with `akamu audit verify --file`.',
    ],
    argument: {
      name: 'FILE',
      writes: 'always',
      doc: 'File to create. It is compressed if its name ends in .gz.',
    },
    options: [...SERVER_OPTIONS, ...routeOptions(AUDIT_FILTERS, ['since', 'node'])],
    run: lazy(async () => (await import('./cli.ts')).exportAudit),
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
    run: lazy(async () => (await import('./cli.ts')).verifyAudit),
  },
];
