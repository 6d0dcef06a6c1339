// Adds remedies for the operator to database server and network errors.
// Invariant: messages name the server but never its password.

import { isIP } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { adviceText } from '../../../core/lib/explanation.ts';
import { ownValue } from '../../../core/lib/json.ts';
import { joinLines } from '../../../core/lib/text.ts';
import { FileError } from '../../files/operator-file.ts';
import { readCertificates, readPrivateKey } from '../../pki/credentials.ts';
import { systemRoots } from '../../pki/system-roots.ts';
import { readTlsTrust } from '../../pki/trust-anchors.ts';
import { type DatabaseServer, isSocket, labelOf, SYSTEM_ROOTS } from '../database-url.ts';
import { newerSchema, StoreError } from '../store.ts';
import { MIGRATIONS, type Migration, SCHEMA_MARK } from './schema.ts';
import { ConnectionLost, type ServerOptions, ServerUnavailable } from './session.ts';

/** Codes of Node's sockets, the same for every database. */
const REMEDIES: { readonly [code: string]: string } = {
  ECONNREFUSED: 'start the server, or check the host and port in [database] url',
  ENOENT: 'start the server, or check the socket path in [database] url',
  EACCES: 'give the user that runs Akamu access to the socket',
  ENOTFOUND: 'check the host in [database] url, and that it resolves',
  EAI_AGAIN: 'temporary DNS failure: check the DNS resolver',
  ETIMEDOUT: 'check for a firewall between this host and the server',
  EHOSTUNREACH: 'check the network route from this host to the server',
  ENETUNREACH: 'check the network route from this host to the server',
};

/** Codes of a certificate that fails verification. Each database has its own URL parameters. */
const TLS_REMEDIES = {
  postgres: tlsRemedies('sslrootcert', 'sslmode=verify-ca', 'sslmode=require'),
  mariadb: tlsRemedies('ssl-ca', 'ssl-mode=VERIFY_CA', 'ssl-mode=REQUIRED'),
};

function tlsRemedies(caFile: string, anyName: string, anyServer: string): typeof REMEDIES {
  const add = `add ${caFile}=FILE to [database] url, with the server's`;
  const unverified = `${anyServer} without ${caFile}`;
  const orSkip = `to encrypt without verifying, use ${unverified}`;
  const unknownCa = `${add} CA certificate (to trust all CAs under a root, only that root); ${orSkip}`;
  return {
    SELF_SIGNED_CERT_IN_CHAIN: unknownCa,
    UNABLE_TO_VERIFY_LEAF_SIGNATURE: unknownCa,
    UNABLE_TO_GET_ISSUER_CERT_LOCALLY: unknownCa,
    DEPTH_ZERO_SELF_SIGNED_CERT: `${add} certificate; ${orSkip}`,
    CERT_HAS_EXPIRED: `renew the server's certificate; if this node must issue it, first start the node with ${unverified}`,
    ERR_TLS_CERT_ALTNAME_INVALID:
      "use a hostname that is in the server's certificate; " +
      `to accept any name, use ${anyName} with ${caFile}`,
  };
}

/**
 * Errors that mean the server is unreachable, perhaps temporarily: it is still starting, or is out
 * of connections. Matches PostgreSQL SQLSTATEs, MariaDB codes and socket errors.
 */
const IS_AWAY =
  /^(?:08|57P03|53300|ER_CON_COUNT_ERROR|ER_(?:SOCKET|CONNECTION)_TIMEOUT|ECONN|EPIPE|ETIMEDOUT|EHOST|ENET|ENOENT|ENOTFOUND|EAI_AGAIN)/;

/** Node.js appends its own remedy for an unknown CA, which is a flag of `node`. */
const NODE_ADVICE = /; if the root CA is installed locally.*/;

export interface ServerFailure {
  readonly code: string;
  readonly message: string;
  readonly isLost: boolean;
}

/** The error to raise: what happened where, and the remedy where there is one. */
export function explain(
  server: DatabaseServer,
  { code, message, isLost }: ServerFailure,
  remedies: { readonly [code: string]: string },
): StoreError {
  const remedy = ownValue({ ...REMEDIES, ...TLS_REMEDIES[server.kind], ...remedies }, code);
  const text = joinLines(message, ' ').replace(NODE_ADVICE, '') || code;
  const detail = { problem: `${labelOf(server)}: ${text}`, fix: remedy };
  if (IS_AWAY.test(code)) return new ServerUnavailable(detail);
  return isLost ? new ConnectionLost(detail) : new StoreError('failed', detail);
}

/** The error for a server whose configuration is unsuitable. */
export function unsuitableServer(server: DatabaseServer, why: string, remedy: string): StoreError {
  return new StoreError('failed', { problem: `${labelOf(server)}: ${why}`, fix: remedy });
}

/** The migrations that a schema at version `current` still needs. Throws if it cannot be used. */
export function pendingMigrations(
  server: DatabaseServer,
  current: number,
  { mustExist }: ServerOptions,
): readonly Migration[] {
  const newest = MIGRATIONS.at(-1)?.version ?? 0;
  if (current > newest) throw newerSchema(labelOf(server), current, newest);
  if (current === 0 && mustExist) {
    throw new StoreError('failed', `${labelOf(server)} is unexpectedly empty`);
  }
  return MIGRATIONS.filter(({ version }) => version > current);
}

/** Whether these tables, which have our names, are ours. Throws if another program made them. */
export function hasSchema(
  server: DatabaseServer,
  tables: readonly (readonly [name: string, comment: string])[],
): boolean {
  if (tables.length === 0) return false;
  if (tables.some(([name, comment]) => name === 'migrations' && comment === SCHEMA_MARK))
    return true;
  const names = tables.map(([name]) => name).join(', ');
  const problem = `${labelOf(server)} contains ${names} from another program`;
  throw new StoreError('foreign', { problem, fix: 'give Akamu its own database' });
}

export type TlsSettings = ConnectionOptions & { readonly rejectUnauthorized: boolean };

/** Node's TLS options for the mode; undefined without TLS. Throws StoreError for a bad file. */
export function tlsOptions(server: DatabaseServer): TlsSettings | undefined {
  try {
    return tlsSettings(server);
  } catch (error) {
    if (!(error instanceof FileError)) {
      throw unsuitableServer(
        server,
        (error as Error).message,
        "use a file that contains the server's CA certificate",
      );
    }
    throw unsuitableServer(server, error.problem, adviceText(error));
  }
}

function tlsSettings(server: DatabaseServer): TlsSettings | undefined {
  const { tlsMode, caFile, certFile, keyFile, host } = server;
  if (tlsMode === 'disable' || isSocket(host)) return undefined;
  // As in libpq, naming a CA file turns on verification.
  const isVerified = tlsMode === 'verify-ca' || tlsMode === 'verify-full' || caFile !== undefined;
  const isNameChecked = tlsMode === 'verify-full';
  return {
    rejectUnauthorized: isVerified,
    // Without this, Node would verify the certificate of an IP address against "localhost".
    host,
    ...(isIP(host) === 0 && { servername: host }),
    ...(isNameChecked ? {} : { checkServerIdentity: () => undefined }),
    ...(caFile !== undefined && {
      ca: caFile === SYSTEM_ROOTS ? systemRoots() : readTlsTrust(caFile),
    }),
    ...(certFile !== undefined && { cert: readCertificates(certFile) }),
    ...(keyFile !== undefined && { key: readPrivateKey(keyFile) }),
  };
}
