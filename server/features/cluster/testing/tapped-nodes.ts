// Server processes that reach each other only through taps, so that a test can cut one off and see
// the status of each call.

import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { NODE_ID_HEADER } from '../../../../io/peer/channel/channel.ts';
import { GOSSIP_PATHS, type GossipPathName } from '../../../../io/peer/paths.ts';
import { createNode } from '../../../../tools/load/akamu.ts';
import type { AkamuProcess } from '../../../../tools/rig/akamu-process.ts';
import { getText } from '../../../../tools/rig/connection.ts';
import { openTestbed, type Testbed } from '../../../../tools/rig/testbed.ts';
import { readSecretFile } from '../../../ca/files/cluster-secret-file.ts';
import { type CommandRun, runCommand } from '../../../cli/testing/command.ts';
import { type Passed, startTap, type Tap } from '../../../testing/tap.ts';
import type { SecretStatus } from '../schemas.ts';

export interface Backup {
  readonly file: string;
  readonly caDirectory: string;
}

export interface Rig {
  readonly testbed: Testbed;
  /** Creates a node with a copy of these CA files, but does not start it. */
  add(name: string, caFrom?: string): Promise<TappedNode>;
}

export class TappedNode {
  readonly server: AkamuProcess;
  readonly tap: Tap;
  readonly secretFile: string;
  id = '';
  token = '';
  /** The calls that fail, in both directions. `syncs` spares handshakes, so a rekey can start. */
  cut: 'all' | 'syncs' | undefined;

  constructor(server: AkamuProcess, tap: Tap) {
    this.server = server.setGossip({ advertise_url: tap.url });
    this.tap = tap;
    this.secretFile = join(server.caDirectory, 'cluster-secret.pem');
  }

  get savedFingerprint(): string {
    return readSecretFile(this.secretFile)!.secret.fingerprint;
  }

  setPeers(...nodes: readonly TappedNode[]): this {
    const peers = nodes.filter((node) => node !== this).map(({ tap }) => tap.url);
    this.server.setGossip({ peers });
    return this;
  }

  /** Kills the process if it runs, and waits until the new one answers the admin API. */
  async restart(): Promise<void> {
    await this.server.kill();
    await this.server.startListening();
    await this.identify();
  }

  async identify(): Promise<void> {
    await this.until('show its ID', async () => {
      const identity = await this.api<{ node: string }>('gossip/identity').catch(() => undefined);
      this.id = identity?.node ?? this.id;
      return identity !== undefined;
    });
  }

  until(goal: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    return this.server.until(goal, holds, 30_000);
  }

  async run(...args: readonly string[]): Promise<CommandRun> {
    const run = await runCommand([...args, '--config', this.server.configFile]);
    assert.is(run.code, 0, run.err);
    return run;
  }

  async api<T>(path: string, body?: object): Promise<T> {
    const response = await fetch(`${this.server.adminUrl}/admin/${path}`, {
      headers: { Authorization: `Bearer ${this.token}`, 'Content-Type': 'application/json' },
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
    });
    const text = await response.text();
    assert.ok(response.ok, `${path}: ${text}`);
    return JSON.parse(text);
  }

  /** The first sample whose name starts with `akamu_gossip_` and this prefix. */
  async metric(prefix: string): Promise<number> {
    const lines = (await getText(`${this.server.adminUrl}/metrics`))?.split('\n');
    return Number(lines?.find((line) => line.startsWith(`akamu_gossip_${prefix}`))?.split(' ')[1]);
  }

  /** Returns a check for whether this node has since answered such a call with this status. */
  watch(from: TappedNode, name: GossipPathName, status: number): () => boolean {
    const start = this.tap.passed.length;
    const matches = (call: Passed): boolean =>
      call.path === GOSSIP_PATHS[name].path && call.status === status && isFrom(from, call);
    return () => this.tap.passed.slice(start).some(matches);
  }

  /** Writes a replicated record, and returns its ID. */
  async write(): Promise<string> {
    let kid = '';
    // It is refused until the node has noticed that a peer is cut off.
    await this.until('create an EAB key', async () => {
      ({ kid } = await this.api<{ kid: string }>('eab', {}).catch(() => ({ kid })));
      return kid !== '';
    });
    return kid;
  }

  async has(id: string): Promise<boolean> {
    return JSON.stringify(await this.api('eab')).includes(id);
  }

  /** Waits until all members have confirmed. */
  rekey(): Promise<CommandRun> {
    return this.run('cluster', 'rekey', '--yes');
  }

  /** Returns the new fingerprint, without waiting for the other members. */
  async startRekey(): Promise<string> {
    return (await this.api<SecretStatus>('gossip/secret', {})).fingerprint;
  }

  secret(): Promise<SecretStatus> {
    return this.api('gossip/secret');
  }

  async backUp(): Promise<Backup> {
    const file = join(this.server.directory, 'backup');
    await this.run('backup', file);
    cpSync(this.server.caDirectory, `${file}-ca`, { recursive: true });
    return { file, caDirectory: `${file}-ca` };
  }

  /** Leaves the node stopped, with its current CA files and secret. */
  async restoreDatabase({ file }: Backup): Promise<void> {
    await this.server.kill();
    for (const suffix of ['', '-wal', '-shm'])
      rmSync(this.server.databaseFile + suffix, { force: true });
    await this.run('restore', file, '--yes');
  }

  async restoreAll(backup: Backup): Promise<void> {
    await this.server.kill();
    rmSync(this.server.caDirectory, { recursive: true, force: true });
    this.server.copyCa(backup.caDirectory);
    await this.restoreDatabase(backup);
  }
}

/** Runs a test on a new cluster whose nodes have synced. */
export async function withNodes(
  size: number,
  run: (rig: Rig, ...nodes: TappedNode[]) => Promise<void>,
): Promise<void> {
  const testbed = await openTestbed();
  const nodes: TappedNode[] = [];
  const add: Rig['add'] = async (name, caFrom) => {
    const baseUrl = nodes[0]?.server.baseUrl;
    const server = await createNode(testbed, name, {
      gossip: { interval_secs: 1 },
      caFrom,
      baseUrl,
    });
    const drops = (call: Passed): boolean =>
      nodes
        .filter((node) => node.server === server || isFrom(node, call))
        .some(({ cut }) => cut === 'all' || (cut === 'syncs' && !isHandshake(call)));
    const node = new TappedNode(server, await startTap(server.gossipUrl, drops));
    node.token = nodes[0]?.token ?? '';
    nodes.push(node);
    return node;
  };
  try {
    for (const name of 'abc'.slice(0, size)) await add(name);
    const [first, ...others] = nodes.map((node) => node.setPeers(...nodes));
    await first!.server.startListening();
    for (const { server } of others) server.copyCa(first!.server.caDirectory);
    await Promise.all([first!.server.untilReady(), ...others.map(({ server }) => server.start())]);
    const { out } = await first!.run(
      'operator',
      'create',
      'jane',
      '--role=administrator',
      '--json',
    );
    for (const node of nodes) {
      node.token = JSON.parse(out).token;
      await node.identify();
    }
    await untilSynced(...nodes);
    await run({ testbed, add }, ...nodes);
  } finally {
    await Promise.all(nodes.flatMap(({ server, tap }) => [server.kill(), tap.close()]));
    testbed.close();
  }
}

export async function restart(...nodes: readonly TappedNode[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.restart()));
}

/** Waits until the nodes are ready, and each has a new write of every other. */
export async function untilSynced(...nodes: readonly TappedNode[]): Promise<void> {
  for (const node of nodes) await node.until('get ready', () => node.server.isReady());
  for (const id of await Promise.all(nodes.map((node) => node.write())))
    for (const node of nodes) await node.until('receive a write', () => node.has(id));
}

/** Waits until each node has saved this secret, and knows that all members have confirmed it. */
export async function untilConfirmed(
  fingerprint: string,
  ...nodes: readonly TappedNode[]
): Promise<void> {
  for (const node of nodes) {
    await node.until('see all confirmations', async () => {
      const { members, fingerprint: used } = await node.secret();
      return used === fingerprint && members.every(({ share }) => share === 'confirmed');
    });
    assert.is(node.savedFingerprint, fingerprint);
  }
}

function isHandshake({ path }: Passed): boolean {
  return path === GOSSIP_PATHS.identity.path;
}

function isFrom({ id }: TappedNode, { headers }: Passed): boolean {
  return headers[NODE_ID_HEADER.toLowerCase()] === id;
}
