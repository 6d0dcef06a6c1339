// Runs commands against a member, and reads what the member publishes.

import { parseCrl, type RevocationList } from '../../../../io/pki/x509/crl-reader.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { RELEASE_PARAMETER } from '../../../api/release.ts';
import { AdminFailure } from '../../../cli/admin-client.ts';
import { adminConfig, runCommand } from '../../../cli/testing/command.ts';
import type { Member } from '../../../testing/member.ts';
import { recallTask } from '../recall-job.ts';

const directory = tempDir();

/** Returns stdout, or throws with stderr. A request fails if `beforeRequest` throws. */
export async function akamuAt(
  member: Member,
  args: readonly string[],
  beforeRequest: (request: string) => void = () => {},
): Promise<string> {
  const file = adminConfig(directory, member.port);
  const { code, out, err } = await runCommand([...args, '--config', file], {
    hostProof: async (_, { method, target, body }) => {
      try {
        const url = new URL(target, 'http://admin');
        url.searchParams.delete(RELEASE_PARAMETER);
        beforeRequest(`${method} ${url.pathname}${url.search}`);
      } catch (error) {
        throw new AdminFailure(String(error), { answer: {}, status: 503 });
      }
      return member.asHost(method, target, body).Authorization;
    },
  });
  if (code !== 0) throw new Error(`akamu ${args.join(' ')}: ${err}`);
  return out;
}

export async function currentCrl({ acmeUrl }: Member): Promise<RevocationList> {
  const response = await fetch(`${acmeUrl}/ca/crl`);
  return parseCrl(new Uint8Array(await response.arrayBuffer()));
}

/** Runs the job once, as if `aheadMs` had passed. */
export async function runRecallJob({ engine, reader }: Member, aheadMs = 0): Promise<void> {
  const node = engine.operator();
  if (node === 'stopped') throw new Error(node);
  await recallTask(reader, aheadMs).run(node);
}
