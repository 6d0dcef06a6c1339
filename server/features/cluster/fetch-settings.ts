// Fetches the shared settings that a joining node needs from a running one, and diagnoses the
// failure if something else responds. The request changes nothing on that node, and the response is
// used only if it comes from a holder of the cluster secret.

import { REFUSALS } from '../../../core/channel/refusal.ts';
import { type Explained, withContext } from '../../../core/lib/explanation.ts';
import { isJsonObject } from '../../../core/lib/json.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { NODE_ID_HEADER } from '../../../io/peer/channel/channel.ts';
import { concludeJoinRequest, makeJoinRequest } from '../../../io/peer/channel/join-config.ts';
import { PeerClient, type PeerResponse } from '../../../io/peer/https-client.ts';
import { GOSSIP_PATHS } from '../../../io/peer/paths.ts';
import type { ClientTls } from '../../../io/pki/client-tls.ts';
import { printable } from '../../../io/printable.ts';
import { stableAddress } from '../../../io/stable-address.ts';
import { checkFormat } from '../../config/setting/format.ts';
import type { JoinRoute, JoinSettings } from './joined-config.ts';

const NO_NODE = {
  problem: 'no Akamu node found',
  fix: 'use its gossip URL, as in [gossip] peers, not its ACME URL',
};
const UNREACHED =
  'check that the node is running and that this machine can reach its [gossip] or [admin] ' +
  'listen_addr';
const SAME_MACHINE = {
  problem: 'that node is on this machine, and two nodes cannot share ports',
  fix: 'run this command on the new machine',
};

/** The cluster was rekeyed after this machine's copy of the secret was made. */
export class OutdatedJoinError extends OperatorError {}

export interface JoinConfig extends JoinRoute {
  readonly settings: JoinSettings;
}

/** Rejects with an OperatorError that names the fix. */
export async function fetchJoinConfig(
  url: string,
  clusterSecret: Uint8Array,
  tls: ClientTls,
): Promise<JoinConfig> {
  const client = new PeerClient(tls);
  try {
    const joinRequest = makeJoinRequest(clusterSecret);
    const { path, type, maxBytes, timeoutMs } = GOSSIP_PATHS.settings;
    const headers = { 'Content-Type': type };
    const request = { url, path, headers, body: joinRequest, timeoutMs, maxBytes };
    const answer = await client.post(request).catch((error) => {
      throw new OperatorError({ problem: `${url}: ${(error as Error).message}`, fix: UNREACHED });
    });
    if (answer.status === REFUSALS.secret.status) {
      throw new OutdatedJoinError({
        problem: 'this machine has an outdated cluster secret',
        fix: 'copy cluster-secret.pem from a current node, or join with a new invitation',
      });
    }
    const { own = '', peer } = client.addresses;
    const ownAddress = stableAddress(own);
    const reason = refusalIn(answer) ?? (own === peer ? SAME_MACHINE : undefined);
    if (reason !== undefined) throw new OperatorError(withContext(url, reason));
    if (answer.status !== 200) throw new OperatorError(withContext(url, NO_NODE));
    const settings = readJoinSettings(url, () =>
      concludeJoinRequest(clusterSecret, joinRequest, answer.body),
    );
    return { url, ownAddress, settings };
  } finally {
    client.close();
  }
}

/** Explains an error response. Undefined if it did not clearly come from an Akamu node. */
function refusalIn({ status, headers, body }: PeerResponse): Explained | undefined {
  if (status === 200) return undefined;
  const words = printable(body.toString('utf8', 0, 200).split('\n', 1)[0]!);
  // A single node sends no header that marks it as Akamu.
  if (words.startsWith('this node')) return `it responded: ${words}`;
  if (headers[NODE_ID_HEADER.toLowerCase()] === undefined) return undefined;
  if (status !== 404) return `it returned HTTP ${status}: ${words}`;
  return {
    problem: 'its CA key or cluster secret differs from the one on this machine',
    fix: 'copy the CA files from that node, including cluster-secret.pem',
  };
}

function readJoinSettings(url: string, read: () => unknown): JoinSettings {
  try {
    const settings = read() as JoinSettings;
    const areIds = settings.cas.every(({ id }) => checkFormat('ca-id', id) === undefined);
    const tables = [settings.settings, settings.attestationRoots, settings.jwksFiles];
    if (areIds && Array.isArray(settings.urls) && tables.every(isJsonObject)) return settings;
  } catch {
    // Reported below.
  }
  throw new OperatorError({
    problem: `${url}: the response is not from a node of this CA`,
    fix: 'check the URL, and that the node runs this version',
  });
}
