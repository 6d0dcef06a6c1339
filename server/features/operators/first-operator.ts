// Bootstraps a new server's first operator, either with a link printed on the terminal that started
// it, or with the client certificate that its configuration asks for.
// Invariant: nothing happens once an operator exists, and no secret goes into a persistent log.
// Without a terminal, use `akamu operator create`.
// Never here: what the link does (server/features/operators/authentication.ts).

import { hash, X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { operatorEvent } from '../../../core/features/operators/events.ts';
import type { Report } from '../../../core/lib/event.ts';
import { listenText, parseListenAddress } from '../../../io/address.ts';
import { dropPending, settle, writePending } from '../../../io/files/durable-files.ts';
import { describeError } from '../../../io/operator-error.ts';
import { isLoopbackHost } from '../../../io/own-addresses.ts';
import { readCertificates } from '../../../io/pki/credentials.ts';
import type { Config } from '../../config/config.ts';
import type { TlsIdentity } from '../../http/tls.ts';
import type { Engine } from '../../node/engine.ts';
import type { FirstLogin } from './first-login.ts';
import { newToken } from './token.ts';

export interface FirstOperatorOptions {
  readonly config: Config;
  readonly engine: Pick<Engine, 'operator' | 'unreadyReason'>;
  /** Issues a client certificate. `record` stores it in the database. */
  readonly issue: (name: string) => TlsIdentity & { fingerprint: string; record: () => void };
  readonly first: FirstLogin;
  readonly report: Report;
  /** Prints to the terminal that started the server; undefined if there is none. */
  readonly print: ((text: string) => void) | undefined;
}

/** The web console's login page (server/console). */
const LOGIN_PATH = '/login';
const CHECK_MS = 500;

/** Runs the bootstrap once the node is ready. Never rejects. */
export async function welcomeFirstOperator(options: FirstOperatorOptions): Promise<void> {
  const { config, engine, first, print, report } = options;
  const { bootstrapOperatorCertFile: certFile, bootstrapOperatorKeyFile: keyFile } = config.admin;
  // A node with peers can become ready without the cluster's operators, unless it waits for the data.
  const knowsOperators = !config.gossip?.peers.length || config.gossip.existingCluster;
  const isLinked = knowsOperators && print !== undefined && config.log.format === 'text';
  if (certFile === undefined && !isLinked) return;
  while (engine.unreadyReason !== undefined) await sleep(CHECK_MS, undefined, { ref: false });
  if (!(await isWithout(engine))) return;
  if (certFile !== undefined && keyFile !== undefined) {
    await certify(options, certFile, keyFile).catch((error: unknown) => {
      report(operatorEvent({ kind: 'bootstrap-certificate-failed', reason: describeError(error) }));
    });
  } else print?.(invitation(config, first.open(Date.now())));
}

async function isWithout({ operator }: Pick<Engine, 'operator'>): Promise<boolean> {
  const view = operator();
  const answer = view === 'stopped' ? undefined : await view.command({ kind: 'had-operator' });
  return answer?.ok === true && !answer.value.hadOperator;
}

function invitation(config: Config, secret: string): string {
  return [
    '  Open this link to log in to the web console as the first administrator.',
    '  It works once and expires in an hour:',
    '',
    `    ${originOf(config)}${LOGIN_PATH}#first=${secret}`,
    '',
    '',
  ].join('\n');
}

/** Uses plain HTTP only if the connection stays on this host. */
function originOf({ admin, baseUrl }: Config): string {
  const address = parseListenAddress(admin.listenAddr);
  const port = address?.kind === 'tcp' ? address.port : 0;
  const host = address?.kind === 'tcp' ? address.host : '';
  if (isLoopbackHost(host)) return `http://${listenText(host, port)}`;
  return `https://${new URL(baseUrl).hostname}:${port}`;
}

/** Renames the files into place only once the operator exists; until then they are useless. */
async function certify(
  { config, engine, issue, report }: FirstOperatorOptions,
  certFile: string,
  keyFile: string,
): Promise<void> {
  const { bootstrapOperatorName: name } = config.admin;
  const written = operatorEvent({
    kind: 'bootstrap-certificate-written',
    operator: name,
    file: certFile,
  });
  if (existsSync(certFile)) {
    // The file is from an earlier database, or was copied from another node.
    const { raw } = new X509Certificate(readCertificates(certFile));
    if (await create(engine, name, hash('sha256', raw, 'base64url'))) report(written);
    return;
  }
  const issued = issue(name);
  const files = [
    { path: keyFile, content: issued.key, mode: 0o600 },
    { path: certFile, content: issued.cert, mode: 0o644 },
  ];
  try {
    for (const file of files) writePending(file);
    if (!(await create(engine, name, issued.fingerprint))) return;
    issued.record();
    for (const { path } of files) settle(path);
    report(written);
  } finally {
    for (const { path } of files) dropPending(path);
  }
}

/** False if an operator exists by now. */
async function create(
  { operator: view }: Pick<Engine, 'operator'>,
  name: string,
  certificate: string,
): Promise<boolean> {
  const side = view();
  // The token is never shown: this operator authenticates with the certificate.
  const { operator, credential } = newToken();
  const what = { operator, name, role: 'administrator', credential, certificate } as const;
  const answer =
    side === 'stopped'
      ? undefined
      : await side.command({ kind: 'create-operator', ...what, isFirst: true });
  return answer?.ok === true;
}
