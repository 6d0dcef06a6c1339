// Starts members in a shared directory, stops them when the test ends, and checks what they have
// replicated.

import { tempDir } from '../../io/testing/temp-dir.ts';
import { until } from '../../tools/rig/until.ts';
import type { AcmeClient } from './acme-client.ts';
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
  const directory = tempDir();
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
  }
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
