// A cluster of three members, for tests of request forwarding.

import { AcmeClient } from './acme-client.ts';
import type { Member } from './member.ts';
import type { Start } from './members.ts';

/** An interval that is much longer than an exchange, however busy the machine is. */
export const INTERVAL = { intervalSecs: 2 };

export async function three(start: Start): Promise<Member[]> {
  const a = await start('a', { gossip: INTERVAL });
  const b = await start('b', { gossip: { ...INTERVAL, peers: [a.url] } });
  const c = await start('c', { gossip: { ...INTERVAL, peers: [a.url, b.url] } });
  const members = [a, b, c];
  // The first exchanges are slow, because their code is still being compiled.
  for (const member of members) await new AcmeClient().register(member);
  return members;
}

/** The number of requests that a node has forwarded, by outcome. */
export function relays(member: Member): { readonly [outcome: string]: number } {
  const found = member.metrics().matchAll(/relays_total\{outcome="([^"]+)"\} (\d+)/g);
  return Object.fromEntries([...found].map(([, outcome, count]) => [outcome, Number(count)]));
}
