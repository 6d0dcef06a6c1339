// Moves a process's TCP ports without its knowledge. The process preloads this module, which maps
// the ports that it listens on and connects to.
// Editing a fixture's config files would not be enough: the nodes' addresses are also in their signed
// records, so they would call whichever process has those ports now.

import { Server, Socket } from 'node:net';

/** The real port for each port that a process names. */
export type PortMap = ReadonlyMap<number, number>;

/** The Node.js arguments of a process whose ports are mapped. */
export function portMapArguments(ports: PortMap): readonly string[] {
  const query = new URLSearchParams({ ports: JSON.stringify([...ports]) });
  return ['--import', `${import.meta.url}?${query}`];
}

function install(ports: PortMap): void {
  const { listen, address } = Server.prototype;
  const { connect } = Socket.prototype;
  const reversed = new Map([...ports].map(([named, real]) => [real, named]));
  Server.prototype.listen = function (first?: unknown, ...rest: unknown[]) {
    return Reflect.apply(listen, this, [mapped(first, ports), ...rest]);
  };
  Server.prototype.address = function () {
    return mapped(address.call(this), reversed) as ReturnType<typeof address>;
  };
  Socket.prototype.connect = function (...args: unknown[]) {
    // `net.connect` passes its arguments as one array.
    const [first, ...rest] = args.flat();
    return Reflect.apply(connect, this, [mapped(first, ports), ...rest]);
  };
}

/** Maps a port, or an object that has one. */
function mapped(value: unknown, ports: PortMap): unknown {
  if (typeof value !== 'object' || value === null) return ports.get(Number(value)) ?? value;
  return 'port' in value ? { ...value, port: mapped(value.port, ports) } : value;
}

const ports = new URL(import.meta.url).searchParams.get('ports');
if (ports !== null) install(new Map(JSON.parse(ports)));
