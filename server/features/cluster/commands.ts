// The commands that set up a cluster and manage its nodes.

import { type Command, lazy, type Option } from '../../cli/command.ts';
import {
  DRY_RUN,
  FORCE,
  JSON_OPTION,
  NEW_CONFIG,
  SERVER_CONFIG,
  SERVER_OPTIONS,
  YES,
} from '../../cli/options.ts';

export function addressOption(usual: string): Option {
  const doc = `IP address at which other nodes reach this one. Default: ${usual}.`;
  return { name: 'address', value: 'IP', doc };
}

export const CLUSTER_COMMANDS: readonly Command[] = [
  {
    words: ['cluster', 'invite'],
    summary: 'Write an encrypted invitation for new nodes.',
    details: [
      "The file holds this node's settings and CA keys, but not the root key. Its passphrase is",
      'printed to standard output. Any number of hosts can join with it until it expires. Keep the',
      'two apart: together they reveal the CA key, even after that. In single-node mode, this also',
      'adds a [gossip] section to the config file, and for the installed service',
      'listen_only_when_ready and existing_cluster. They take effect when you restart the node.',
    ],
    options: [
      SERVER_CONFIG,
      {
        name: 'output',
        value: 'FILE',
        writes: 'always',
        doc: 'File to create. Default: ./akamu.invite.',
      },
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
      addressOption(
        "the address of listen_addr, or this host's first; only used in single-node mode",
      ),
      FORCE,
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./cli/invite.ts')).invite),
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
      doc: 'Output of `akamu cluster invite`, or a URL such as http://node1.acme.internal:8082.',
    },
    options: [
      NEW_CONFIG,
      {
        name: 'passphrase-file',
        value: 'FILE',
        doc: 'Read the passphrase from FILE, or - for standard input. Default: ask for it.',
      },
      addressOption('the one that connects to the cluster'),
      { name: 'force', doc: 'Overwrite the config file. Keys and databases are never replaced.' },
    ],
    run: lazy(async () => (await import('./cli/join-invitation.ts')).join),
  },
  {
    words: ['cluster', 'mark'],
    summary: 'Record in the config file that this node has peers.',
    details: [
      'Adds [gossip] peers and existing_cluster, if they are missing. If the node ever starts without',
      'its data, it then finds its peers, and waits for their data. Run this on the first node once',
      'another has joined. The node must be running, and needs no reload or restart.',
    ],
    options: [SERVER_CONFIG],
    run: lazy(async () => (await import('./cli/mark.ts')).markMember),
  },
  {
    words: ['cluster', 'balancer'],
    summary: 'Print a load balancer configuration for the cluster.',
    details: [
      'The configuration lists all nodes that the running server knows, with health checks. Print',
      'it again after you add or remove a node. It contains only names that resolve on this host.',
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
    run: lazy(async () => (await import('./cli/balancer.ts')).printBalancer),
  },
  {
    words: ['cluster', 'status'],
    summary: 'Show cluster health and replication lag.',
    details: [
      'Shows the cluster as one node sees it, problems first. Exits with 0 if every peer is',
      'reachable and has the same data and shared settings, otherwise with 1. STATUS is the result',
      "of the last sync, up to [gossip] interval_secs ago. LAG OUT counts this node's events that",
      "the peer has not received yet; LAG IN counts the peer's events that this node has not.",
    ],
    options: [
      ...SERVER_OPTIONS,
      { name: 'watch', doc: 'Refresh every two seconds until interrupted.' },
      { name: 'json', doc: 'Print the status as JSON, one line per refresh.' },
    ],
    run: lazy(async () => (await import('./cli/status.ts')).showStatus),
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
    options: [...SERVER_OPTIONS, YES, JSON_OPTION],
    run: lazy(async () => (await import('./cli/rekey.ts')).rekeyCluster),
  },
  {
    words: ['cluster', 'changes'],
    summary: 'After a theft, list changes to access, and undo them.',
    details: [
      'Lists the recalls, nodes, CA keys and chains, EAB keys and their accounts, and operators with',
      'their roles and credentials. A stolen node can forge the time and origin of a change, so only',
      'the list without --since and --node is complete. Undoing a change is permanent.',
    ],
    options: [
      ...SERVER_OPTIONS,
      {
        name: 'since',
        value: 'DATE',
        doc: 'Only changes since this date or time (UTC), such as 2027-01-31.',
      },
      { name: 'node', value: 'ID', doc: 'Only changes made by this node (name, ID or ID prefix).' },
      { name: 'undo', doc: 'Offer to undo each change.' },
      DRY_RUN,
      YES,
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./cli/changes.ts')).reviewChanges),
  },
  {
    words: ['node', 'identity'],
    summary: "Show a node's ID, URL and public keys.",
    details: [
      'Queries the running server, or reads its database if it is stopped. To register this node',
      'manually, pass the --json output to `akamu node register` on another node.',
    ],
    options: [SERVER_CONFIG, { name: 'json', doc: 'Print the full node descriptor as JSON.' }],
    run: lazy(async () => (await import('./cli/node.ts')).showIdentity),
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
    run: lazy(async () => (await import('./cli/node.ts')).rotateKey),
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
    run: lazy(async () => (await import('./cli/node.ts')).registerNode),
  },
  {
    words: ['node', 'remove'],
    summary: 'Permanently remove a node from the cluster.',
    details: [
      'All nodes reject the removed node from then on, and it can only rejoin with a new ID.',
      'Stop the node first: a node that still responds is only removed with --force.',
      'Unless [gossip] discovery is on, also delete its URL from peers on the other nodes.',
    ],
    argument: { name: 'ID', doc: 'Node ID, or its name as shown by `akamu cluster status`.' },
    options: [
      ...SERVER_OPTIONS,
      {
        name: 'force',
        doc: 'Remove the node even if it is running, has data that this node waits for, or is needed by the issuance log.',
      },
      YES,
    ],
    run: lazy(async () => (await import('./cli/node.ts')).removeNode),
  },
  {
    words: ['node', 'stop-waiting'],
    summary: "Make a new node serve without its cluster's data.",
    details: [
      'A new node waits for every listed peer, unless one has the data. Use this only if the missing',
      'peers never had data, or are lost with their backups. The node then serves whatever it has',
      'downloaded: other accounts are unknown to it, and its CRLs leave out other revocations.',
    ],
    options: [...SERVER_OPTIONS, YES, JSON_OPTION],
    run: lazy(async () => (await import('./cli/node.ts')).stopWaiting),
  },
  {
    words: ['node', 'confirm-clock'],
    summary: "Confirm that a node's clock is right.",
    details: [
      'A node doubts its clock after a jump, or if its peers disagree with it. If the time is right,',
      'this ends the doubt: the node serves again, and carries out recalls and pruning that are',
      'due. If peers still disagree, you must confirm it again after a restart.',
    ],
    options: [...SERVER_OPTIONS, YES, JSON_OPTION],
    run: lazy(async () => (await import('./cli/node.ts')).confirmClock),
  },
];
