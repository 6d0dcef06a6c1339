// `akamu cluster balancer`: prints a load balancer configuration for the nodes of the cluster.
// Never here: the configurations themselves (server/features/cluster/setup/balancer.ts).

import { withDetails } from '../../../../core/lib/explanation.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { type Context, type OptionValues, textOption, UsageError } from '../../../cli/command.ts';
import { findServer, warn } from '../../../cli/server-command.ts';
import type { Config } from '../../../config/config.ts';
import { caddy, haproxy, layoutOf, nginx } from '../setup/balancer.ts';
import { type ResolvedHost, resolveCluster, resolveListed } from '../setup/node-addresses.ts';

const PROGRAMS = new Map(Object.entries({ haproxy, nginx, caddy }));

export async function printBalancer(values: OptionValues, context: Context): Promise<void> {
  const render = PROGRAMS.get(textOption(values, 'PROGRAM')!);
  if (render === undefined) {
    throw new UsageError({ problem: 'unknown program', fix: 'use haproxy, nginx or caddy' });
  }
  const config = await findServer(values, context);
  const listed = textOption(values, 'nodes');
  const resolved = await (listed === undefined
    ? knownHosts(config)
    : listedHosts(listed, config, context));
  const layout = layoutOf(config, resolved.map(({ host }) => host).sort());
  // nginx does not start if a name stops resolving, so it gets addresses.
  const nodes = render === nginx ? resolved.map(({ address }) => address).sort() : layout.nodes;
  context.print(render({ ...layout, nodes }));
}

function listedHosts(
  list: string,
  config: Config,
  context: Context,
): Promise<readonly ResolvedHost[]> {
  const hosts = list.split(',').map((host) => host.trim().replace(/^\[(.*)\]$/, '$1'));
  // Rejects invalid names before they are looked up.
  const { nodes } = layoutOf(config, [...new Set(hosts)]);
  return resolveListed(nodes, (text) => warn(context, text));
}

async function knownHosts(config: AdminServer): Promise<readonly ResolvedHost[]> {
  const fix = 'list the nodes with --nodes';
  if (config.gossip === undefined) {
    throw new OperatorError({
      problem: 'this node is in single-node mode',
      fix: `run akamu cluster invite, or ${fix}`,
    });
  }
  const status = await callRoute(config, 'GET /admin/gossip/status', {}, 'members').catch(
    (error) => {
      throw error instanceof AdminFailure
        ? new OperatorError(withDetails(error, `or ${fix}`))
        : error;
    },
  );
  const hosts = await resolveCluster(status);
  if (new Set(hosts.map(({ host }) => host)).size === hosts.length) return hosts;
  throw new OperatorError({
    problem: 'several nodes share a host, so their ACME ports are unknown',
    fix,
  });
}
