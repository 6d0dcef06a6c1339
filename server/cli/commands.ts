// The table of `akamu` commands, with their options and handlers.
// Invariant: no command's words equal, or are a prefix of, another's. An option means the same in
// every command, since it may come before the command.

import { REVOCATION_REASONS } from '../../core/lib/x509.ts';
import { FOUND_COMMANDS } from '../features/acme/cli/commands.ts';
import { handOverReply } from '../features/acme/cli/mail-reply.ts';
import { deactivateAccount, revokeCertificate, revokeKey } from '../features/acme/cli/revoke.ts';
import { KEY_COMMANDS, ROLLOVER_COMMANDS } from '../features/ca/cli/commands.ts';
import { showStatus } from '../features/cluster/cli/status.ts';
import { LOG_COMMANDS } from '../features/issuance-log/cli/commands.ts';
import { OPERATOR_COMMANDS } from '../features/operators/commands.ts';
import { type Command, later } from './command.ts';
import { printCompletion } from './completion.ts';
import { CONFIG, HERE_OPTIONS, JSON_OPTION, SERVER_CONFIG, SERVER_OPTIONS } from './options.ts';
import { showReadiness } from './ready.ts';
import { reloadServer } from './reload.ts';
import { CLUSTER_SETUP_COMMANDS, INIT_COMMAND, SERVICE_COMMAND } from './setup-table.ts';
import { SHELLS } from './shells.ts';
import { startServer } from './start-server.ts';
import { CA_SHOW_COMMAND, STATUS_COMMAND } from './status-table.ts';

export const COMMANDS: readonly Command[] = [
  {
    words: ['serve'],
    summary: 'Run the server.',
    details: ['Runs in the foreground until SIGTERM or SIGINT, and logs to standard error.'],
    options: [CONFIG],
    run: startServer,
  },
  INIT_COMMAND,
  SERVICE_COMMAND,
  {
    words: ['config', 'check'],
    summary: 'Validate a config file and report all errors.',
    details: [
      'Exits with 0 if the config is valid and 1 if it is not. Warnings do not affect the exit',
      'code. The certificate and key files that the config refers to are checked too, if you can',
      'read them. With --json, prints the effective config or the errors to standard output.',
    ],
    options: [
      SERVER_CONFIG,
      { name: 'json', doc: 'Print the result as JSON, with secrets redacted.' },
    ],
    run: later(async () => (await import('./config-check.ts')).checkConfig),
  },
  {
    words: ['reload'],
    summary: 'Reload the config file without a restart.',
    details: [
      'Shows which changes were applied and which need a restart. If the file is invalid or',
      'missing, the server keeps its current config and the command exits with 1. Sending SIGHUP',
      'also reloads the config, and logs the result.',
    ],
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: reloadServer,
  },
  {
    words: ['notify', 'test'],
    summary: 'Send a test notification through every channel.',
    details: [
      'The running server sends it by webhook, by email and to audit_syslog. Shows the outcome ' +
        'for each, and exits with 1 if any delivery failed or no channel is configured.',
    ],
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: later(async () => (await import('../features/notifications/cli.ts')).testNotifications),
  },
  STATUS_COMMAND,
  {
    words: ['ready'],
    summary: 'Check whether the server is ready to serve clients.',
    details: [
      'Exits with 0 if it is ready. Otherwise prints the reason and exits with 1. Use it as a',
      'health check.',
    ],
    options: [SERVER_CONFIG],
    run: showReadiness,
  },
  {
    words: ['backup'],
    summary: "Back up a node's database, even while it is running.",
    details: [
      'The backup is a consistent snapshot in an SQLite file, whichever database the node uses.',
      "Run this on the node's host, as the user that runs the server.",
    ],
    argument: { name: 'FILE', doc: 'Backup file to create.' },
    options: [
      ...HERE_OPTIONS,
      {
        name: 'ca-files',
        value: 'FILE',
        doc: 'Include the CA keys and certificates, encrypted with the passphrase in FILE.',
      },
      { name: 'force', doc: 'Overwrite the file if it exists.' },
      JSON_OPTION,
    ],
    run: later(async () => (await import('./backup.ts')).saveBackup),
  },
  {
    words: ['restore'],
    summary: "Restore a stopped node's database from a backup.",
    details: [
      'The database must be empty. In a cluster, the node catches up from its peers when it',
      'starts. In single-node mode, changes made after the backup are lost.',
    ],
    argument: { name: 'FILE', doc: 'Backup file created by `akamu backup`.' },
    options: [
      ...HERE_OPTIONS,
      {
        name: 'ca-files',
        value: 'FILE',
        doc: 'Also restore missing CA keys and certificates, using the passphrase in FILE.',
      },
      { name: 'force', doc: 'Rename an existing SQLite database and restore in its place.' },
      JSON_OPTION,
    ],
    run: later(async () => (await import('./backup.ts')).restoreBackup),
  },
  ...FOUND_COMMANDS,
  {
    words: ['revoke'],
    summary: 'Revoke a certificate by serial number.',
    details: [
      "Works for any account's certificate, on any node of a cluster. Revocation is permanent,",
      'and revoking a certificate again has no effect.',
    ],
    argument: {
      name: 'SERIAL',
      doc: 'Serial number in hex, or its first 12 digits as shown by `akamu cert list`.',
    },
    options: [
      ...SERVER_OPTIONS,
      {
        name: 'reason',
        value: 'REASON',
        choices: Object.keys(REVOCATION_REASONS),
        doc:
          'RFC 5280 revocation reason, by name or code, such as keyCompromise or 4. Default: ' +
          'unspecified.',
      },
      JSON_OPTION,
    ],
    run: revokeCertificate,
  },
  {
    words: ['account', 'deactivate'],
    summary: 'Permanently deactivate an ACME account.',
    details: [
      'The account can no longer make requests (RFC 8555 section 7.3.6), but its certificates',
      'stay valid. You can run this on any node of a cluster.',
    ],
    argument: { name: 'ID', doc: 'Account ID (the last part of the account URL).' },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: deactivateAccount,
  },
  {
    words: ['eab', 'revoke'],
    summary: 'Permanently revoke an EAB key.',
    details: [
      'The key can no longer register accounts. Accounts already registered with it stay active,',
      'but lose its granted names. You can run this on any node of a cluster. If the key is in',
      '[server.eab_keys], remove it there too.',
    ],
    argument: { name: 'KID', doc: 'Key ID, as shown by `akamu eab list`.' },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: revokeKey,
  },
  {
    words: ['mail-reply'],
    summary: 'Submit the reply to an email challenge.',
    details: [
      'Your mail server runs this for each reply to an S/MIME challenge; see [email_challenge].',
      'It can use any node of a cluster. Exits with 0 once the reply is processed, whether or not',
      'it was accepted, and with 75 if the mail server should retry later.',
    ],
    argument: { name: 'FILE', doc: 'The email including its headers, or - for standard input.' },
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: handOverReply,
  },
  CA_SHOW_COMMAND,
  ...ROLLOVER_COMMANDS,
  ...KEY_COMMANDS,
  ...LOG_COMMANDS,
  ...CLUSTER_SETUP_COMMANDS,
  {
    words: ['cluster', 'status'],
    summary: 'Show cluster health and replication lag.',
    details: [
      'Shows the cluster as one node sees it. Exits with 0 if every peer is reachable and no',
      'digest differs, otherwise with 1. REACHABLE is the result of the last sync, up to [gossip]',
      "interval_secs ago. LAG OUT counts this node's events that the peer has not received yet;",
      "LAG IN counts the peer's events that this node has not. DIGEST compares the data on both",
      'nodes, and is unknown until they have seen the same events.',
    ],
    options: [
      ...SERVER_OPTIONS,
      { name: 'watch', doc: 'Refresh every two seconds until interrupted.' },
      { name: 'json', doc: 'Print the status as JSON, one line per refresh.' },
    ],
    run: showStatus,
  },
  {
    words: ['cluster', 'rekey'],
    summary: 'Rotate the cluster secret, for example after a node was stolen.',
    details: [
      'Gives all current nodes a new cluster secret while they run. After that, earlier copies of',
      'the CA files can neither join the cluster nor decrypt new data. Remove a lost node first:',
      'every remaining node must be reachable. Web console sessions end; tokens and EAB keys keep',
      'working. This does not replace the CA key: see `akamu ca renew --new-key`.',
    ],
    options: [
      ...SERVER_OPTIONS,
      { name: 'yes', short: 'y', doc: 'Skip the confirmation prompt.' },
      { name: 'json', doc: 'Print the result as JSON.' },
    ],
    run: later(async () => (await import('../features/cluster/cli/rekey.ts')).rekeyCluster),
  },
  {
    words: ['node', 'identity'],
    summary: "Show a node's ID, URL and public keys.",
    details: [
      'Queries the running server, or reads its database if it is stopped. To register this node',
      'manually, pass the --json output to `akamu node register` on another node.',
    ],
    options: [SERVER_CONFIG, { name: 'json', doc: 'Print the full node descriptor as JSON.' }],
    run: later(async () => (await import('../features/cluster/cli/node.ts')).showIdentity),
  },
  {
    words: ['node', 'rotate'],
    summary: "Rotate a node's gossip encryption key (ML-KEM).",
    details: [
      'The node keeps running and keeps its ID, and its peers learn the new key automatically.',
      'The previous key stays usable until the next rotation. Rotation is refused while a',
      'reachable peer may not have the current key yet. Prints the same output as `akamu node',
      'identity`.',
    ],
    options: [...SERVER_OPTIONS, { name: 'json', doc: 'Print the full node descriptor as JSON.' }],
    run: later(async () => (await import('../features/cluster/cli/node.ts')).rotateKey),
  },
  {
    words: ['node', 'register'],
    summary: 'Register a node manually.',
    details: [
      'Nodes normally register with their peers automatically. You only need this if that',
      'handshake cannot get through.',
    ],
    argument: {
      name: 'FILE',
      doc: 'Output of `akamu node identity --json` on the node to register, or - for standard input.',
    },
    options: [...SERVER_OPTIONS],
    run: later(async () => (await import('../features/cluster/cli/node.ts')).registerNode),
  },
  {
    words: ['node', 'remove'],
    summary: 'Permanently remove a node from the cluster.',
    details: [
      'All nodes reject the removed node from then on, and it can only rejoin with a new',
      'database. Stop the node first: a node that still responds is only removed with --force.',
      'Unless [gossip] discovery is on, also delete its URL from peers on the other nodes.',
    ],
    argument: { name: 'ID', doc: 'Node ID, as shown by `akamu cluster status`.' },
    options: [
      ...SERVER_OPTIONS,
      {
        name: 'force',
        doc: 'Remove the node even if it is running. It is notified and stops serving.',
      },
    ],
    run: later(async () => (await import('../features/cluster/cli/node.ts')).removeNode),
  },
  ...OPERATOR_COMMANDS,
  {
    words: ['sim'],
    summary: 'Run the deterministic cluster simulator.',
    details: [
      'Runs whole clusters in virtual time and injects faults. It contacts no server and writes',
      'only the files you specify. See `akamu sim --help` for its options and exit codes.',
    ],
    options: [],
    readsItself: true,
    run: async (_, context, args) => (await context.simulator()).run(args),
  },
  {
    words: ['completion'],
    summary: 'Print a shell completion script.',
    details: [
      'For bash, add `source <(akamu completion bash)` to ~/.bashrc. For zsh, add `source <(akamu',
      'completion zsh)` to ~/.zshrc, after compinit. For fish, run `akamu completion fish >',
      '~/.config/fish/completions/akamu.fish`.',
    ],
    argument: { name: 'SHELL', choices: Object.keys(SHELLS), doc: 'bash, zsh or fish.' },
    options: [],
    run: printCompletion(() => COMMANDS),
  },
];
