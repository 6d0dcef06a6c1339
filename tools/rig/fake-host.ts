// Gives processes a host name and a firewall, without privileges. A process preloads this module, which
// reads both from a file. So a change applies only to the processes that start after it.

import { readFileSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { Socket } from 'node:net';
import os from 'node:os';

interface Settings {
  readonly hostname: string;
  /** Outgoing TCP connections to these ports fail. */
  readonly blockedPorts: readonly number[];
}

export class FakeHost {
  /** The Node.js arguments of a process that runs on this host. */
  readonly nodeArguments: readonly string[];
  readonly #file: string;
  #settings: Settings;

  constructor(file: string, hostname: string) {
    this.nodeArguments = ['--import', `${import.meta.url}?${new URLSearchParams({ file })}`];
    this.#file = file;
    this.#settings = { hostname, blockedPorts: [] };
    this.configure({});
  }

  configure(changes: Partial<Settings>): void {
    this.#settings = { ...this.#settings, ...changes };
    writeFileSync(this.#file, JSON.stringify(this.#settings));
  }
}

function apply({ hostname, blockedPorts }: Settings): void {
  os.hostname = () => hostname;
  syncBuiltinESMExports();
  Socket.prototype.connect = new Proxy(Socket.prototype.connect, {
    apply(connect, socket: Socket, args) {
      // `net.connect` passes its arguments in an array.
      const [target] = args.flat();
      const port = Number(target.port ?? target);
      if (!blockedPorts.includes(port)) return Reflect.apply(connect, socket, args);
      const error = Object.assign(new Error('connect ENETUNREACH'), { code: 'ENETUNREACH' });
      setImmediate(() => socket.destroy(error));
      return Object.assign(socket, { connecting: true });
    },
  });
}

const file = new URL(import.meta.url).searchParams.get('file');
if (file !== null) apply(JSON.parse(readFileSync(file, 'utf8')));
