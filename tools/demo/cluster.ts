// Starts the demo's cluster: the rig's nodes, load balancer and name server, an operator, and
// the script of an EST device.
// Invariant: every run has a new CA in an empty directory, and shares no port or file with another
// running demo or with `npm start`.

import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { NEW_CLUSTER_TTL_SECS } from '../../core/lease/leases.ts';
import { runAkamu } from '../rig/akamu-command.ts';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import { TestCluster } from '../rig/cluster.ts';
import { untilEqual } from '../rig/cluster-status.ts';
import { startNameServer } from '../rig/dns.ts';
import { freeStablePort } from '../rig/ports.ts';
import { writeEstScript } from './est.ts';
import { countCertificates, DemoNode } from './node.ts';
import { ORPHAN_GUARD_FLAG } from './orphan-guard.ts';

export interface Demo {
  readonly directory: string;
  readonly directoryUrl: string;
  /** The load balancer's TLS certificate. */
  readonly trustFile: string;
  readonly challengePort: number;
  /** Enrolls a device over EST, or renews its certificate. */
  readonly estScript: string;
  /** An administrator's token. Unlike a one-time login link, it works on every node. */
  readonly token: string;
  readonly nodes: readonly DemoNode[];
}

const NAMES = ['node1', 'node2', 'node3'];

/** Resolves once any one node can serve without the others. */
export async function startDemo(parent: string): Promise<Demo> {
  const challengePort = await freeStablePort();
  // The port is reserved for this process, so no running demo can be using this directory.
  const directory = join(parent, `demo-${challengePort}`);
  rmSync(directory, { recursive: true, force: true, maxRetries: 10 });
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const cluster = await startCluster(directory, challengePort);
  await untilEqual(cluster.nodes);
  // Any earlier, this setting would keep the new cluster from forming.
  for (const node of cluster.nodes) node.setGossip({ existing_cluster: true });
  const first = cluster.nodes[0]!;
  const token = await createAdministrator(first);
  const estScript = await writeEstScript(directory, cluster.nodes);
  for (const node of cluster.nodes) {
    const accepts = async () => (await countCertificates(node, token)) !== undefined;
    await node.until('accept the token', accepts);
  }
  const nodes = cluster.nodes.map(
    (node, index) => new DemoNode(node, token, (isUsed) => cluster.balancer.use(index, isUsed)),
  );
  const { directoryUrl, trustFile } = first;
  return { directory, directoryUrl, trustFile, challengePort, estScript, token, nodes };
}

async function startCluster(directory: string, port: number): Promise<TestCluster> {
  const nameServer = await startNameServer();
  return TestCluster.start({
    directory,
    names: NAMES,
    databases: NAMES.map(() => 'sqlite'),
    validation: { dnsAddress: `127.0.0.1:${nameServer.port}`, httpPort: port, tlsAlpnPort: port },
    isDirect: true,
    each: {
      hasEst: true,
      hasStartBudget: true,
      // A node that restarts alone waits two intervals for its peers, so the interval is short.
      gossip: { interval_secs: 1, ownership_ttl_secs: NEW_CLUSTER_TTL_SECS },
      nodeArguments: [ORPHAN_GUARD_FLAG],
    },
  });
}

async function createAdministrator({ configFile, directory }: AkamuProcess): Promise<string> {
  const args = ['operator', 'create', 'demo', '--role', 'administrator', '--json'];
  const output = await runAkamu([...args, '--config', configFile], directory, [ORPHAN_GUARD_FLAG]);
  return (JSON.parse(output) as { token: string }).token;
}
