// `akamu cluster balancer`: prints a load balancer configuration for the nodes of the cluster.
// Never here: the configurations themselves (server/features/cluster/setup/balancer.ts).

import { OperatorError } from '../../../../io/operator-error.ts';
import { AdminFailure } from '../../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  textOption,
} from '../../../cli/command.ts';
import { withConfig } from '../../../cli/server-command.ts';
import type { Config } from '../../../config/setting/config.ts';
import { caddy, haproxy, layoutOf, nginx } from '../setup/balancer.ts';
import { nodeUrls } from './node-urls.ts';

const PROGRAMS = new Map(Object.entries({ haproxy, nginx, caddy }));

export async function printBalancer(values: OptionValues, context: Context): Promise<ExitCode> {
  const render = PROGRAMS.get(textOption(values, 'PROGRAM')!);
  if (render === undefined) {
    context.tell('akamu cluster balancer: unknown program; use haproxy, nginx or caddy\n');
    return EXIT.usage;
  }
  return withConfig('akamu cluster balancer', values, context, async (config) => {
    const listed = textOption(values, 'nodes')?.split(',');
    const hosts = (listed ?? (await knownHosts(config))).map((host) => {
      return host.trim().replace(/^\[(.*)\]$/, '$1');
    });
    context.print(render(layoutOf(config, [...new Set(hosts)].sort())));
  });
}

async function knownHosts(config: Config): Promise<readonly string[]> {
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
