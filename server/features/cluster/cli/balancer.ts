// `akamu cluster balancer`: prints a load balancer configuration for the nodes of the cluster.
// Never here: the configurations themselves (server/features/cluster/setup/balancer.ts).

import { OperatorError } from '../../../../io/operator-error.ts';
import { AdminFailure, type AdminServer } from '../../../cli/admin-client.ts';
import { type Context, type OptionValues, textOption, UsageError } from '../../../cli/command.ts';
import { findServer, warn } from '../../../cli/server-command.ts';
import { caddy, haproxy, layoutOf, nginx } from '../setup/balancer.ts';
import { resolveNodes } from '../setup/node-addresses.ts';
import { nodeUrls } from './node-urls.ts';

const PROGRAMS = new Map(Object.entries({ haproxy, nginx, caddy }));

export async function printBalancer(values: OptionValues, context: Context): Promise<void> {
  const render = PROGRAMS.get(textOption(values, 'PROGRAM')!);
  if (render === undefined) {
    throw new UsageError('unknown program; use haproxy, nginx or caddy');
  }
  const config = await findServer(values, context);
  const listed = textOption(values, 'nodes')?.split(',');
  const hosts = (listed ?? (await knownHosts(config))).map((host) => {
    return host.trim().replace(/^\[(.*)\]$/, '$1');
  });
  const layout = layoutOf(config, [...new Set(hosts)].sort());
  const nodes =
    render === nginx
      ? await resolveNodes(layout.nodes, (text) => warn(context, text))
      : layout.nodes;
  context.print(render({ ...layout, nodes }));
}

async function knownHosts(config: AdminServer): Promise<readonly string[]> {
  const fix = 'list the nodes with --nodes';
  if (config.gossip === undefined) {
    throw new OperatorError(
      `this node is in single-node mode; run akamu cluster invite, or ${fix}`,
    );
  }
  const urls = await nodeUrls(config).catch((error) => {
    throw error instanceof AdminFailure ? new OperatorError(`${error.message}\nor ${fix}`) : error;
  });
  const hosts = urls.map((url) => new URL(url).hostname);
  if (new Set(hosts).size === hosts.length) return hosts;
  throw new OperatorError(`several nodes share a host, so their ACME ports are unknown; ${fix}`);
}
