// What the outgoing calls (calls.ts) and the endpoints (peers.ts) of one simulated process share: its
// channel, its view of its peers' clocks, and the network.

import { type LocalState, PeerHealth } from '../../core/gossip/clocks/peer-health.ts';
import type { StartTimer } from '../../core/runtime/exchanges.ts';
import type { Host } from '../../core/runtime/host/host.ts';
import type { Endpoint } from '../plan/plan.ts';
import { Channel, type ChannelOwner } from './channel.ts';
import type { Connections } from './connections.ts';
import type { Environment } from './environment.ts';
import type { ClockReport, Content } from './message.ts';
import type { Command, SimApp } from './types.ts';

/** The process that the transport belongs to. */
export interface Owner extends ChannelOwner, LocalState {
  readonly boot: number;
  readonly host: Host<SimApp, Command>;
  readonly connections: Connections;
  readonly startTimer: StartTimer;
  isDuplicate(): boolean;
}

/** The boot ID of a process. */
export function processOf(machine: Endpoint, boot: number): string {
  return `${machine}.${boot}`;
}

export class Transport {
  readonly env: Environment;
  readonly owner: Owner;
  readonly channel: Channel;
  readonly clocks: PeerHealth;

  constructor(env: Environment, owner: Owner) {
    this.env = env;
    this.owner = owner;
    this.channel = new Channel(env, owner);
    this.clocks = new PeerHealth(owner);
  }

  send(to: Endpoint, content: Content): void {
    this.env.network.send(this.owner.index, to, content);
  }

  observeClock(peer: string, theirMs: number): void {
    const { members } = this.channel.sessions.admission;
    this.clocks.observe(peer, theirMs, this.owner.now(), members.get(peer)?.url);
  }

  health(): ClockReport {
    return this.clocks.canServe(this.owner.now()) ? {} : { isUnhealthy: true };
  }
}
