// Calls a node's admin API as a command on its host does, with a proof of the cluster secret. That
// costs far less than a command, and needs neither an operator nor a node that is ready.

import { join } from 'node:path';
import { readSecretFile } from '../../server/ca/files/cluster-secret-file.ts';
import type { SignedRequest } from '../../server/cli/command.ts';
import { hostProof } from '../../server/features/operators/host-proof.ts';

const TIMEOUT_MS = 30_000;

export interface AdminTarget {
  readonly adminUrl: string;
  readonly caDirectory: string;
  /** The time on the node's clock. */
  readonly nowMs: number;
}

/** The Authorization header of a request. Undefined until the node has written its secret. */
export function proofFor(node: AdminTarget, request: SignedRequest): string | undefined {
  const saved = readSecretFile(join(node.caDirectory, 'cluster-secret.pem'));
  return saved && hostProof(saved.secret.key('host'), request, node.nowMs);
}

/** Sends a GET request, or a POST request if there is a body. */
export function fetchAdmin(node: AdminTarget, target: string, content?: object): Promise<Response> {
  const body = content === undefined ? '' : JSON.stringify(content);
  const method = content === undefined ? 'GET' : 'POST';
  const proof = proofFor(node, { method, target, body });
  const headers = {
    'Content-Type': 'application/json',
    // A connection that is kept alive would break when the node restarts.
    Connection: 'close',
    ...(proof && { Authorization: proof }),
  };
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  return fetch(node.adminUrl + target, { method, headers, body: body || null, signal });
}

/** The body of a successful GET request. Undefined if the node is down or refuses it. */
export function getAdminText(node: AdminTarget, target: string): Promise<string | undefined> {
  return fetchAdmin(node, target)
    .then(async (response) => {
      const text = await response.text();
      return response.ok ? text : undefined;
    })
    .catch(() => undefined);
}
