// The commands that back up and restore a node.

import { type Command, lazy } from '../../cli/command.ts';
import { JSON_OPTION, LOCAL_OPTIONS, YES } from '../../cli/options.ts';

export const BACKUP_COMMANDS: readonly Command[] = [
  {
    words: ['backup'],
    summary: 'Back up a node, even while it is running.',
    details: [
      'The backup is a consistent snapshot in an SQLite file, whichever database the node uses.',
      "Run this on the node's host, as root or as the user that runs the server.",
    ],
    argument: { name: 'FILE', writes: 'always', doc: 'Backup file to create.' },
    options: [
      ...LOCAL_OPTIONS,
      {
        name: 'ca-files',
        value: 'FILE',
        doc: 'Include the CA keys, the config file and the files that it names, encrypted with the passphrase in FILE.',
      },
      { name: 'force', doc: 'Replace an earlier backup of this CA.' },
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./backup.ts')).saveBackup),
  },
  {
    words: ['restore'],
    summary: 'Restore a stopped or lost node from a backup.',
    details: [
      'First verifies the checksum, and that the backup fits the CA files and the key password.',
      'The database must be empty. A cluster node with a running peer needs no backup, because it',
      "copies that peer's data. Otherwise later accounts and certificates are lost, but the journal",
      'on this host keeps later revocations and other withdrawals in force.',
    ],
    argument: { name: 'FILE', doc: 'Backup file created by `akamu backup`.' },
    options: [
      ...LOCAL_OPTIONS,
      {
        name: 'ca-files',
        value: 'FILE',
        doc: 'Also restore the missing keys, config file and service, using the passphrase in FILE.',
      },
      { name: 'force', doc: 'Rename an existing SQLite database and restore in its place.' },
      { name: 'dry-run', doc: 'Verify the backup and show what is missing, but change nothing.' },
      YES,
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./restore.ts')).restoreBackup),
  },
];
