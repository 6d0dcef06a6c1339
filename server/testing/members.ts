// Starts members in a shared directory, stops them when the test ends, and checks what they have
// replicated.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reachesAllPeers } from '../../tools/rig/cluster-status.ts';
import { until } from '../../tools/rig/until.ts';
import { AcmeClient } from './acme-client.ts';
import { Member, type MemberOptions } from './member.ts';

export type Start = (name: string, options?: Partial<MemberOptions>) => Promise<Member>;

/** Passes a start function and the members' directory to the test, then stops all members. */
export async function withMembers(
  run: (
    start: Start,
    atEnd: (close: () => Promise<void>) => void,
    directory: string,
  ) => Promise<void>,
): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'akamu-cluster-'));
  const closes: (() => Promise<void>)[] = [];
  try {
    await run(
      async (name, options = {}) => {
        const member = await Member.start({ directory, name, ...options });
        closes.push(() => member.close());
        return member;
      },
      (close) => closes.push(close),
      directory,
    );
  } finally {
    await Promise.all(closes.map((close) => close().catch(() => {})));
    rmSync(directory, { recursive: true });
  }
}

/** Waits until the members are ready and can call each other. */
export async function untilConnected(members: readonly Member[]): Promise<void> {
  for (const member of members) await member.ready();
  for (const member of members) {
    const connect = async (): Promise<boolean> => {
      if (await isConnected(member, members.length)) return true;
      // A node without configured peers starts no rounds, but it syncs before it adds an account.
      await new AcmeClient().register(member);
      return false;
    };
    await until(connect, () => member.lines.join('\n'));
  }
}

async function isConnected({ engine }: Member, clusterSize: number): Promise<boolean> {
  const view = engine.gossip();
  if (typeof view === 'string') return false;
  const status = await view.driver.command({ kind: 'status' });
  return status?.ok === true && reachesAllPeers(status.value, clusterSize);
}

/** Whether a node can serve a certificate. */
export async function serves(
  client: AcmeClient,
  at: Member,
  url: string,
  pem: string,
): Promise<boolean> {
  const reply = await client.post(at, url);
  return reply.status === 200 && reply.body === pem;
}

export async function receives(
  client: AcmeClient,
  at: Member,
  url: string,
  pem: string,
): Promise<void> {
  await until(
    () => serves(client, at, url, pem),
    () => `${at.url} never had ${url}:\n${at.lines.join('\n')}`,
  );
}
