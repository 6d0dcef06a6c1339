// The commands that set up a node or a cluster, with their options.

import { type Command, later, type Option } from './command.ts';
import { initialize } from './init.ts';
import { SERVER_CONFIG } from './options.ts';

const NEW_CONFIG: Option = {
  name: 'config',
  short: 'c',
  value: 'FILE',
  doc: 'Config file to create. Default: ./akamu.toml.',
};
const FORCE: Option = { name: 'force', doc: 'Overwrite the file if it exists.' };

function address(usual: string): Option {
  const doc = `IP address at which other nodes reach this one. Default: ${usual}.`;
  return { name: 'address', value: 'IP', doc };
}

export const INIT_COMMAND: Command = {
  words: ['init'],
  summary: 'Create a config file.',
  details: [
    'Asks whether this is the first node of a cluster, and for the hostname that clients use, the',
    'CA name, name constraints, the private networks to validate in, and whether to encrypt the CA',
    'keys. Then writes a config file.',
    'Options answer these questions in advance. Without a terminal or any such option, it behaves',
    'like --full. An existing file is only overwritten with --force.',
  ],
  options: [
    NEW_CONFIG,
    { name: 'cluster', doc: 'Make this the first node of a cluster behind a load balancer.' },
    {
      name: 'host',
      value: 'NAME',
      doc: "Hostname that clients use. In a cluster, this is the load balancer's name.",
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
      doc: 'Encrypt the CA keys with the password in FILE, which is created if it is missing.',
    },
    address("this host's first address"),
    { name: 'yes', short: 'y', doc: 'Accept the suggested answers without prompting.' },
    {
      name: 'full',
      doc: 'Write every setting with its default and an explanation, without prompting.',
    },
    FORCE,
  ],
  run: initialize,
};

export const CLUSTER_SETUP_COMMANDS: readonly Command[] = [
  {
    words: ['cluster', 'invite'],
    summary: 'Write an encrypted invitation for new nodes.',
    details: [
      "The file holds this node's settings and CA keys, but not the root key. Its passphrase is",
      'printed to standard output. Any number of hosts can join with it until it expires. Keep the',
      'two apart: together they reveal the CA key, even after that. In single-node mode, this also',
      'adds a [gossip] section to the config file, which takes effect when you restart the node.',
    ],
    options: [
      SERVER_CONFIG,
      { name: 'output', value: 'FILE', doc: 'File to create. Default: ./akamu.invite.' },
      {
        name: 'valid-for',
        value: 'TIME',
        doc: 'Time until the invitation expires, such as 30m, 2h or 7d (the maximum). Default: 24h.',
      },
      {
        name: 'passphrase-file',
        value: 'FILE',
        doc: 'Use the passphrase in FILE, or - for standard input. Default: generate one.',
      },
      address("this host's first address; only used in single-node mode"),
      FORCE,
    ],
    run: later(async () => (await import('../features/cluster/cli/invite.ts')).invite),
  },
  {
    words: ['cluster', 'join'],
    summary: 'Set up a new node from an invitation.',
    details: [
      'Run this on the new host, in an empty directory. It asks for the passphrase, and writes the',
      'config file and the CA files. The node joins the cluster when you start it. If you have',
      'copied the CA files yourself, pass the gossip URL of a running node instead of a file.',
    ],
    argument: {
      name: 'FILE',
      doc: 'Output of `akamu cluster invite`, or a URL such as http://node1.acme.internal:8081.',
    },
    options: [
      NEW_CONFIG,
      {
        name: 'passphrase-file',
        value: 'FILE',
        doc: 'Read the passphrase from FILE, or - for standard input. Default: ask for it.',
      },
      address('the one that connects to the cluster'),
      { name: 'force', doc: 'Overwrite the config file. Keys and databases are never replaced.' },
    ],
    run: later(async () => (await import('../features/cluster/cli/join-invitation.ts')).join),
  },
  {
    words: ['cluster', 'balancer'],
    summary: 'Print a load balancer configuration for the cluster.',
    details: [
      'The configuration lists all nodes that the running server knows, with health checks. Print',
      'it again after you add or remove a node.',
    ],
    argument: {
      name: 'PROGRAM',
      choices: ['haproxy', 'nginx', 'caddy'],
      doc: 'haproxy, nginx or caddy.',
    },
    options: [
      SERVER_CONFIG,
      {
        name: 'nodes',
        value: 'LIST',
        doc: 'Hostnames or IP addresses of the nodes, separated by commas. Default: ask the server.',
      },
    ],
    run: later(async () => (await import('../features/cluster/cli/balancer.ts')).printBalancer),
  },
];

export const SERVICE_COMMAND: Command = {
  words: ['service', 'install'],
  summary: 'Install this node as a systemd service.',
  details: [
    "Run this as root in the node's directory, while the node is stopped. It creates the user",
    'akamu and the unit, and moves the config file to /etc/akamu and the data to /var/lib/akamu.',
    'If the service could not read Akamu or Node.js, they are copied to /usr/local/lib/akamu. Run',
    'it again after an upgrade, or to repair permissions. It does not start the service.',
  ],
  options: [
    {
      name: 'config',
      short: 'c',
      value: 'FILE',
      doc: 'Config file. Default: ./akamu.toml if it exists, otherwise /etc/akamu/akamu.toml.',
    },
    { name: 'force', doc: 'Replace a unit file that this command did not write.' },
  ],
  run: later(async () => (await import('./service.ts')).installAsService),
};
