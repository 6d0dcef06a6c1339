// The commands that set up and configure a node.

import { type Command, lazy } from '../../cli/command.ts';
import {
  DRY_RUN,
  FORCE,
  JSON_OPTION,
  LOCAL_OPTIONS,
  NEW_CONFIG,
  SERVER_CONFIG,
  SERVER_OPTIONS,
  YES,
} from '../../cli/options.ts';
import { CA_OPTION, PASSWORD } from '../ca/commands.ts';
import { addressOption } from '../cluster/commands.ts';

export const INSTALLATION_COMMANDS: readonly Command[] = [
  {
    words: ['init'],
    summary: 'Create a config file.',
    details: [
      'Asks whether this is the first node of a cluster, and for the hostname and port, the',
      'CA name, name constraints, the private networks to validate in, whether to encrypt the CA',
      'keys, and how long to keep expired certificates. Then writes a config file.',
      'Options answer these questions in advance. Without a terminal or any such option, it behaves',
      'like --full. An existing file is only overwritten with --force.',
      'With --from, it also copies the signing key and chain of another CA, such as step-ca,',
      'easy-rsa or `openssl ca`, and lists what is left to do.',
    ],
    options: [
      NEW_CONFIG,
      {
        name: 'from',
        value: 'DIR',
        doc: 'Take over the CA in this directory, which is only read.',
      },
      {
        name: 'from-key',
        value: 'FILE',
        doc: "The old CA's signing key, if several fit or it is not in DIR.",
      },
      {
        name: 'from-password-file',
        value: 'FILE',
        isKeyPassword: true,
        doc: 'File with the password of that key. Default: ask for it.',
      },
      { name: 'cluster', doc: 'Make this the first node of a cluster behind a load balancer.' },
      {
        name: 'host',
        value: 'NAME',
        doc: 'Hostname that clients use. All nodes of a cluster share it.',
      },
      {
        name: 'port',
        value: 'PORT',
        doc: 'Port that clients use. Without a prompt, the default is 8443, or 443 for a cluster.',
      },
      { name: 'ca-name', value: 'NAME', doc: 'Name of the CA. It cannot be changed later.' },
      {
        name: 'name-constraints',
        value: 'LIST',
        doc: 'The only domains and networks that the CA can ever certify, or "none" for no limit.',
      },
      {
        name: 'networks',
        value: 'LIST',
        doc: 'Private networks that validation may connect to, separated by commas, or "none".',
      },
      {
        name: 'key-password-file',
        value: 'FILE',
        writes: 'if-missing',
        doc: 'Encrypt the CA keys with the password in FILE, which is created if it is missing.',
      },
      { name: 'forbid-key-replication', doc: 'Never send a new CA key to other nodes.' },
      {
        name: 'retention',
        value: 'DAYS',
        doc: 'Delete certificates DAYS after they expire. Default: keep them forever.',
      },
      addressOption("this host's first address"),
      { name: 'yes', short: 'y', doc: 'Accept the defaults without prompting.' },
      {
        name: 'full',
        doc: 'Write every setting with its default and an explanation, without prompting.',
      },
      FORCE,
    ],
    run: lazy(async () => (await import('./init.ts')).initialize),
  },
  {
    words: ['ca', 'create'],
    summary: "Create a CA, and print its root's fingerprint.",
    details: [
      'Generates the keys and certificates of a [[ca]] in the config file. No node starts without',
      'them. In a cluster, run this on one node, and copy the files to the others.',
    ],
    options: [SERVER_CONFIG, CA_OPTION],
    run: lazy(async () => (await import('./create-ca.ts')).createCaCommand),
  },
  {
    words: ['ca', 'encrypt'],
    summary: "Encrypt this node's CA key files.",
    details: [
      'Encrypts the intermediate key, the root key if it is here, and the cluster secret with the',
      'password in key_password_file. Set that first, and restart the node afterwards. Without',
      "--ca, it covers every CA that has the default CA's password file.",
    ],
    options: [
      SERVER_CONFIG,
      CA_OPTION,
      {
        name: 'old-password-file',
        value: 'FILE',
        isKeyPassword: true,
        doc: 'To change the password: the file with the previous one.',
      },
      DRY_RUN,
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./ca-keys.ts')).encryptKeys),
  },
  {
    words: ['ca', 'token'],
    summary: 'Set up an existing CA key in a PKCS#11 token.',
    details: [
      'Set key_file to a pkcs11: URI first. A new CA needs no such step: `akamu ca create`, or',
      '`akamu ca csr`, generates its key in the token.',
    ],
    options: [
      SERVER_CONFIG,
      CA_OPTION,
      { name: 'import', value: 'FILE', doc: 'Copy the key in FILE into the token.' },
      PASSWORD,
      {
        name: 'adopt',
        doc: 'Use a key that is already in the token, and that Akamu has never used as a file.',
      },
      { name: 'new-ca', doc: 'Like --adopt, and also create the certificates of a new CA.' },
      { name: 'next', doc: 'Set up the last key of next_key_files instead of key_file.' },
      { name: 'root', doc: 'Set up the key of root_key_file instead of key_file.' },
      DRY_RUN,
    ],
    run: lazy(async () => (await import('./ca-keys.ts')).prepareToken),
  },
  {
    words: ['service', 'install'],
    summary: 'Install this node as a systemd service.',
    details: [
      "Run this as root in the node's directory. It creates the user akamu and the unit, and moves",
      'the config file to /etc/akamu and the data to /var/lib/akamu, for which the node must be',
      'stopped. If the service could not read Akamu or Node.js, they are copied to',
      '/usr/local/lib/akamu. Run it again after an upgrade, or to repair permissions. Without --now,',
      'it does not start the service.',
    ],
    options: [
      {
        ...NEW_CONFIG,
        doc: 'Config file. Default: ./akamu.toml if it exists, otherwise /etc/akamu/akamu.toml.',
      },
      { name: 'force', doc: 'Replace an akamu.service that this command did not write.' },
      {
        name: 'now',
        doc: 'Also start or restart the service, wait until it is ready, and set up and run the nightly backup.',
      },
    ],
    run: lazy(async () => (await import('./service.ts')).installAsService),
  },
  {
    words: ['config', 'check'],
    summary: 'Validate a config file and report all errors.',
    details: [
      'Exits with 1 if the config is invalid, if the server could not use the files that it names,',
      'or if clients would reject its certificate. Warnings do not affect the exit code. Files are',
      "checked as the service's user if the config is the service's, and otherwise as you. Ports",
      'and PKCS#11 tokens are not tried. With --json, prints the effective config or the errors to',
      'standard output.',
    ],
    options: [
      SERVER_CONFIG,
      { name: 'json', doc: 'Print the result as JSON, with secrets redacted.' },
      { name: 'start-only', doc: 'Only warn of problems that do not prevent a start.' },
    ],
    run: lazy(async () => (await import('./config-check.ts')).checkConfig),
  },
  {
    words: ['config', 'show'],
    summary: "Show the running server's config, with secrets redacted.",
    details: ['Edits to the config file appear only after `akamu reload` or a restart.'],
    options: [...SERVER_OPTIONS, JSON_OPTION],
    run: lazy(async () => (await import('./reload.ts')).showConfig),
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
    run: lazy(async () => (await import('./reload.ts')).reloadServer),
  },
  {
    words: ['node', 'rejoin'],
    summary: 'Bring a removed node back, with its data and a new ID.',
    details: [
      'Run this on the stopped node. At its next start it joins as a new member, and its data merges',
      "with the cluster's. That includes its removals of other nodes. So if nodes have removed each",
      'other, stop them all, and run this on each before you start them.',
    ],
    options: [
      ...LOCAL_OPTIONS,
      { name: 'dry-run', doc: 'Only check, and list the nodes that this one knows as removed.' },
      {
        name: 'force',
        doc: "Continue if the server at a removed node's URL cannot be identified.",
      },
      YES,
    ],
    run: lazy(async () => (await import('./rejoin/rejoin.ts')).rejoinCluster),
  },
];
