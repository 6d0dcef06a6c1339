// The cluster secret as a command on a node's host finds it, and the proof of it that authenticates
// the command to the local server. Invariant: the secret is read but never sent.

import { OperatorError, unlessThrown } from '../../../io/operator-error.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { caPaths } from '../../ca/config.ts';
import { firstSecret, readSecretFile } from '../../ca/files/cluster-secret-file.ts';
import { openKey } from '../../ca/files/read.ts';
import type { SignedRequest } from '../../cli/command.ts';
import type { Config } from '../../config/config.ts';
import { hostProof } from '../operators/host-proof.ts';
import { clusterSecretFile } from './settings/cas.ts';

/** An Authorization header for a request; undefined where this user cannot read the secret. */
export function proofFor(config: Config, request: SignedRequest): string | undefined {
  // A user who may read only the CA key has the secret too, as long as it comes from that key.
  const secret =
    unlessThrown(OperatorError, () => savedSecret(config)) ??
    unlessThrown(OperatorError, () => derivedSecret(config));
  return secret && hostProof(secret.key('host'), request, Date.now());
}

/** Throws an OperatorError if the secret is there but cannot be read. */
export function hostSecret(config: Config): ClusterSecret | undefined {
  return savedSecret(config) ?? derivedSecret(config);
}

function savedSecret(config: Config): ClusterSecret | undefined {
  return readSecretFile(clusterSecretFile(config), config.ca)?.secret;
}

function derivedSecret({ ca }: Config): ClusterSecret | undefined {
  const own = ca.find(({ isDefault }) => isDefault)!;
  const key = openKey('key_file', own.keyFile, caPaths(own));
  return key && firstSecret(key);
}
