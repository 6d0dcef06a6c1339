// Every command of `akamu`, with its options and its handler.
// Invariant: no two commands have the same words, and none is the beginning of another's.
// An option means the same wherever it stands, since it may come before its command.

import { REVOCATION_REASONS } from '../../core/object/revocation-reason.ts';
import { deactivateAccount, revokeCertificate, revokeKey } from './ca-commands.ts';
import { showStatus } from './cluster-status.ts';
import { type Command, later, type Option } from './command.ts';
import { printCompletion } from './completion.ts';
import { FOUND_COMMANDS } from './found-table.ts';
import { initialize } from './init.ts';
import { LOG_COMMANDS } from './log-commands.ts';
import { handOverReply } from './mail-reply.ts';
import { OPERATOR_COMMANDS } from './operator-table.ts';
import { CONFIG, HERE_OPTIONS, SERVER_CONFIG, SERVER_OPTIONS } from './options.ts';
import { showReadiness } from './ready.ts';
import { reloadServer } from './reload.ts';
import { SHELLS } from './shells.ts';
import { startSimulator } from './simulate.ts';
import { startServer } from './start-server.ts';

const ROOT_OPTIONS: readonly Option[] = [
  { name: 'ca', value: 'ID', doc: 'Which [[ca]]; the default one without.' },
  { name: 'root-key', value: 'FILE', doc: 'The key of the root; root_key_file without.' },
];

export const COMMANDS: readonly Command[] = [
  {
    words: ['serve'],
    summary: 'Run the server.',
    details: ['Runs until SIGTERM or SIGINT. The log goes to standard error.'],
    options: [CONFIG],
    run: startServer,
  },
  {
    words: ['init'],
    summary: 'Write a configuration file.',
    details: [
      'Asks for the name of this machine, the name of the CA, and the networks in which hosts may get',
      'certificates, and writes a short ./akamu.toml, or FILE. Without a terminal nothing is asked,',
      'and the file has every setting, explained. A file that exists stays unless --force is given.',
    ],
    options: [
      {
        name: 'config',
        short: 'c',
        value: 'FILE',
        doc: 'The file to write; ./akamu.toml without.',
      },
      { name: 'yes', short: 'y', doc: 'Ask nothing, and take the answers that are proposed.' },
      { name: 'full', doc: 'Ask nothing, and write every setting with its default, explained.' },
      { name: 'force', doc: 'Replace the file if it exists.' },
    ],
    run: initialize,
  },
  {
    words: ['config', 'check'],
    summary: 'Check a configuration file and show every mistake in it.',
    details: [
      'Exits with 0 when the server would take the configuration and with 1 when not. Warnings, about',
      'settings that do not seem to agree, change nothing in that. Of the files that it names, only the',
      'certificates of CAs are looked at: the server reads them when it starts.',
      'With --json the configuration in force, or the mistakes, go to standard output.',
    ],
    options: [CONFIG, { name: 'json', doc: 'Write the result as JSON; secrets are left out.' }],
    run: later(async () => (await import('./config-check.ts')).checkConfig),
  },
  {
    words: ['reload'],
    summary: 'Have the running server read its configuration again.',
    details: [
      'Shows what is in force now and what waits for a restart. With a mistake in the file, or without',
      'the file, nothing changes, and it exits with 1. SIGHUP does the same and tells the log.',
    ],
    options: [...SERVER_OPTIONS, { name: 'json', doc: 'Write what came of it as JSON.' }],
    run: reloadServer,
  },
  {
    words: ['ready'],
    summary: 'Say whether the running server can serve clients now, and why not.',
    details: ['Exits with 0 when it can and with 1 when not, as health checks want it.'],
    options: [SERVER_CONFIG],
    run: showReadiness,
  },
  {
    words: ['backup'],
    summary: 'Save the database of a node in a file, while it runs.',
    details: [
      'Whatever database it is, the file is one of SQLite, as it was at one moment. To be run where the',
      'configuration is, as the user that runs the server.',
    ],
    argument: { name: 'FILE', doc: 'The file to write.' },
    options: [
      ...HERE_OPTIONS,
      {
        name: 'ca-files',
        value: 'FILE',
        doc: 'Save keys and certificates of the CAs as well, under the passphrase in this file.',
      },
      { name: 'force', doc: 'Replace the file if it exists.' },
      { name: 'json', doc: 'Write what was saved as JSON.' },
    ],
    run: later(async () => (await import('./backup.ts')).saveBackup),
  },
  {
    words: ['restore'],
    summary: 'Fill the database of a node that does not run from a backup.',
    details: [
      'The database has to be empty. In a cluster the node gets what is newer from the others once it',
      'runs; a single node has lost that.',
    ],
    argument: { name: 'FILE', doc: 'What `akamu backup` wrote.' },
    options: [
      ...HERE_OPTIONS,
      {
        name: 'ca-files',
        value: 'FILE',
        doc: 'Restore missing files of the CAs as well, with the passphrase in this file.',
      },
      { name: 'force', doc: 'Keep an SQLite database that is there under another name.' },
      { name: 'json', doc: 'Write what was restored as JSON.' },
    ],
    run: later(async () => (await import('./backup.ts')).restoreBackup),
  },
  ...FOUND_COMMANDS,
  {
    words: ['revoke'],
    summary: 'Revoke a certificate, whoever ordered it.',
    details: [
      'Asks the running server through its admin listener, which is for callers of this host. In a',
      'cluster any node will do. What is revoked stays revoked; to say it again changes nothing.',
    ],
    argument: {
      name: 'SERIAL',
      doc: 'The serial number in hexadecimal, or its first 12 digits, as `akamu cert list` shows them.',
    },
    options: [
      ...SERVER_OPTIONS,
      {
        name: 'reason',
        value: 'REASON',
        choices: Object.keys(REVOCATION_REASONS),
        doc: 'A name or number of RFC 5280, such as keyCompromise or 4; unspecified without.',
      },
      { name: 'json', doc: 'Write what stands now as JSON.' },
    ],
    run: revokeCertificate,
  },
  {
    words: ['account', 'deactivate'],
    summary: 'Deactivate an account for good.',
    details: [
      'It can do nothing more (RFC 8555 section 7.3.6); its certificates stay valid. In a cluster any',
      'node will do.',
    ],
    argument: { name: 'ID', doc: 'The id of the account, the last part of its URL.' },
    options: [...SERVER_OPTIONS, { name: 'json', doc: 'Write what stands now as JSON.' }],
    run: deactivateAccount,
  },
  {
    words: ['eab', 'revoke'],
    summary: 'Withdraw an external account key for good.',
    details: [
      'No account can be made with it any more; one that was made with it stays. In a cluster any',
      'node will do. Take the key out of [server.eab_keys] as well.',
    ],
    argument: { name: 'KID', doc: 'The key identifier, as `akamu eab list` shows it.' },
    options: [...SERVER_OPTIONS, { name: 'json', doc: 'Write what stands now as JSON.' }],
    run: revokeKey,
  },
  {
    words: ['mail-reply'],
    summary: 'Hand over an answer to a mail of this CA, as mail servers do.',
    details: [
      'For certificates of mail addresses: see [email_challenge]. In a cluster any node will do. Exits',
      'with 0 when the answer was looked at, whatever came of it, and with 75 when the mail server is to',
      'try again.',
    ],
    argument: { name: 'FILE', doc: 'The mail with its header; - for standard input.' },
    options: [...SERVER_OPTIONS, { name: 'json', doc: 'Write what came of it as JSON.' }],
    run: handOverReply,
  },
  {
    words: ['ca', 'renew'],
    summary: 'Give a CA its next issuing certificate, while the cluster runs.',
    details: [
      'Signs it with the key of the root, which is read here and never sent, and hands it to the',
      'running server; all other nodes hear of it. Certificates that are out stay valid. Without a',
      'running server the certificate file of this host is written.',
    ],
    options: [
      SERVER_CONFIG,
      ...ROOT_OPTIONS,
      { name: 'new-key', doc: 'Make a new key as well; the lists of the old one go on.' },
      { name: 'json', doc: 'Write what was made as JSON.' },
    ],
    run: later(async () => (await import('./ca-renewal.ts')).renewCa),
  },
  {
    words: ['ca', 'root-list'],
    summary: 'Sign the next revocation list of the root of a CA.',
    details: [
      'Only issuing certificates stand on it; `akamu revoke` is for those of clients. Signs with the',
      'key of the root, which is read here and never sent; all nodes serve the new list.',
    ],
    options: [
      SERVER_CONFIG,
      ...ROOT_OPTIONS,
      {
        name: 'revoke',
        value: 'SERIAL',
        doc: 'Revoke the issuing certificate with this serial number (hexadecimal).',
      },
      {
        name: 'reason',
        value: 'REASON',
        choices: Object.keys(REVOCATION_REASONS),
        doc: 'Why, as for `akamu revoke`; cACompromise without.',
      },
      { name: 'json', doc: 'Write what is on the list as JSON.' },
    ],
    run: later(async () => (await import('./ca-renewal.ts')).renewRootList),
  },
  ...LOG_COMMANDS,
  {
    words: ['cluster', 'join'],
    summary: 'Write the configuration of a new node, as a running one tells it.',
    details: [
      'To be run on the new machine, in the folder where the node is to run. The key of the CA is never',
      'sent: without it, this says which files to copy, with the command for it, and exits with 1. The',
      'other nodes hear of the new one only when it is started.',
    ],
    argument: {
      name: 'URL',
      doc: 'Where nodes call the running one, as in [gossip] peers: http://node1.acme.internal:8081',
    },
    options: [
      {
        name: 'config',
        short: 'c',
        value: 'FILE',
        doc: 'The file to write; ./akamu.toml without.',
      },
      { name: 'force', doc: 'Replace the file if it exists.' },
    ],
    run: later(async () => (await import('./join.ts')).joinCluster),
  },
  {
    words: ['cluster', 'status'],
    summary: 'Show the nodes of the cluster, as the node of this host sees them.',
    details: [
      'Asks the running server through its admin listener, which is for callers of this host.',
      'Exits with 0 when every other node is reachable and no digest differs, and with 1 when not.',
      'REACHABLE is as of the last exchange, up to [gossip] interval_secs ago. LACKS: events of this',
      'node that the other one has yet to get; OWES US: events of others that it has and this one',
      'has not. DIGEST is unknown until both have seen the same events and could be compared.',
    ],
    options: [
      ...SERVER_OPTIONS,
      { name: 'watch', doc: 'Show it anew every two seconds, until it is interrupted.' },
      { name: 'json', doc: 'Write the status as JSON, one line each time.' },
    ],
    run: showStatus,
  },
  {
    words: ['node', 'identity'],
    summary: 'Show the id, the URL and the public keys of a node.',
    details: [
      'Asks the running server; when none runs, looks into its database.',
      'What --json writes is what `akamu node register` reads on another node.',
    ],
    options: [SERVER_CONFIG, { name: 'json', doc: 'Write the whole descriptor as JSON.' }],
    run: later(async () => (await import('./node.ts')).showIdentity),
  },
  {
    words: ['node', 'rotate'],
    summary: 'Give a running node a new ML-KEM key, to which the others seal from then on.',
    details: [
      'The node goes on working and keeps its id; the others hear of the key by themselves. What is',
      'sealed to the key before opens until the next rotation, and that is refused while a node that',
      'is there may not know the present key yet. Shows what `akamu node identity` shows.',
    ],
    options: [...SERVER_OPTIONS, { name: 'json', doc: 'Write the whole descriptor as JSON.' }],
    run: later(async () => (await import('./node.ts')).rotateKey),
  },
  {
    words: ['node', 'register'],
    summary: 'Make a node known by hand, where introductions cannot travel.',
    details: ['Nodes introduce themselves to their peers; this is only needed when they cannot.'],
    argument: {
      name: 'FILE',
      doc: 'What `akamu node identity --json` wrote on that node; - for standard input.',
    },
    options: [...SERVER_OPTIONS],
    run: later(async () => (await import('./node.ts')).registerNode),
  },
  {
    words: ['node', 'remove'],
    summary: 'Remove a node from the cluster for good.',
    details: [
      'Every node refuses it from now on, for ever. Stop the node first: while it answers, this is',
      'refused. To come back it needs a new database. Take its URL out of [gossip] peers on the others.',
    ],
    argument: { name: 'ID', doc: 'The id of the node, as `akamu cluster status` shows it.' },
    options: [
      ...SERVER_OPTIONS,
      { name: 'force', doc: 'Remove it even while it answers; it is told, and stops serving.' },
    ],
    run: later(async () => (await import('./node.ts')).removeNode),
  },
  ...OPERATOR_COMMANDS,
  {
    words: ['sim'],
    summary:
      'Run the simulator: whole clusters in virtual time, with everything that can go wrong.',
    details: [
      'It has options and exit codes of its own, which `akamu sim --help` shows. No server is asked, and',
      'nothing is written but the files that are named.',
    ],
    options: [],
    readsItself: true,
    run: startSimulator,
  },
  {
    words: ['completion'],
    summary: 'Print a script that completes commands and options in a shell.',
    details: [
      'For bash: source <(akamu completion bash) in ~/.bashrc. For zsh the same in ~/.zshrc, after',
      'compinit. For fish: akamu completion fish > ~/.config/fish/completions/akamu.fish',
    ],
    argument: { name: 'SHELL', choices: Object.keys(SHELLS), doc: 'bash, zsh or fish.' },
    options: [],
    run: printCompletion(() => COMMANDS),
  },
];
