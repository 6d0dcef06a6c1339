// `akamu node …`: shows a node's identity, rotates its key, registers or removes nodes, and overrules
// a node's caution, after saying what follows.
// Invariant: only `identity` works while the server is down, and it changes nothing then.

import { Schema } from '../../../../core/crdt/schema.ts';
import type { NodeDescriptor } from '../../../../core/gossip/members/descriptor.ts';
import { explainError, withContext } from '../../../../core/lib/explanation.ts';
import { parseJson } from '../../../../core/lib/json.ts';
import { formatTime } from '../../../../core/lib/time.ts';
import { readTextFile } from '../../../../io/files/operator-file.ts';
import { readDescriptor } from '../../../../io/peer/identity/descriptor.ts';
import { NODE_ID } from '../../../../io/peer/identity/node-id.ts';
import { printable, quote } from '../../../../io/printable.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  textOption,
} from '../../../cli/command.ts';
import { confirm, findServer, report, show, warn } from '../../../cli/server-command.ts';
import type { Config } from '../../../config/config.ts';
import { renderErrors } from '../../../config/error.ts';
import { loadConfig } from '../../../config/load.ts';
import { nodeName } from '../../../health/check.ts';
import type { ClusterStatus } from '../schemas.ts';

const STOP_WAITING =
  'This node will serve without the data that it is missing. Revoked certificates may then be ' +
  'reported as good. Stop waiting? Type yes to confirm: ';

export const LOG_ENDED = {
  problem: 'the issuance log has lost its majority',
  fix: 'start a new log',
};
const DESCRIPTOR_KEY = 'node-key/descriptor';

/** Prints the node's descriptor: from the running server, else from its database. */
export async function showIdentity(values: OptionValues, context: Context): Promise<void> {
  const config = await findServer(values, context);
  const descriptor = await callRoute(config, 'GET /admin/gossip/identity', {}).catch((error) => {
    if (!(error instanceof AdminFailure && error.isDown)) throw error;
    return storedDescriptor({ ...config, ...withDatabaseSecrets(config, values) });
  });
  show(values, context, descriptor, pageOf);
}

export async function rotateKey(values: OptionValues, context: Context): Promise<void> {
  const config = await findServer(values, context);
  const descriptor = await callRoute(config, 'POST /admin/gossip/rotate', {});
  show(values, context, descriptor, pageOf);
}

/** Removes a node from the cluster permanently. It asks only at a terminal. */
export async function removeNode(values: OptionValues, context: Context): Promise<ExitCode> {
  const config = await findServer(values, context);
  const status = await callRoute(config, 'GET /admin/gossip/status', {}, 'members');
  const given = textOption(values, 'ID')!;
  const node = findNode(status, given);
  const question = `Permanently remove node ${printable(nodeName(status.names, node))}? Type yes to confirm: `;
  if (context.prompt && !(await confirm(values, context, question, 'nothing was removed')))
    return EXIT.failure;
  const force = values.has('force');
  const { successor, endsLog } = await callRoute(config, 'POST /admin/gossip/remove', {
    node,
    force,
  });
  context.stderr(`${printable(given)} was removed permanently; all nodes will reject it\n`);
  if (endsLog) warn(context, LOG_ENDED);
  if (successor !== undefined) {
    context.stderr(
      `node ${printable(nodeName(status.names, successor))} now uses its URL, so there is nothing more to do\n`,
    );
    return EXIT.ok;
  }
  const peers = config.gossip?.discovery
    ? ''
    : 'delete its URL from [gossip] peers on the other nodes, run akamu reload\n  on them, and ';
  context.stderr(`next: ${peers}delete the CA files from the removed host\n`);
  context.stderr('if you cannot, that host can join again until you run: akamu cluster rekey\n');
  return EXIT.ok;
}

function findNode({ names }: ClusterStatus, nameOrId: string): string {
  const node = Object.keys(names).find((id) => names[id] === nameOrId) ?? nameOrId;
  if (NODE_ID.test(node)) return node;
  throw new AdminFailure({
    problem: `unknown or ambiguous node ${quote(nameOrId)}`,
    fix: 'list the nodes with',
    command: 'akamu cluster status',
  });
}

/** Pins a node whose descriptor was obtained out of band. */
export async function registerNode(values: OptionValues, context: Context): Promise<void> {
  const config = await findServer(values, context);
  const descriptor = readDescriptorFile(textOption(values, 'FILE')!);
  await callRoute(config, 'POST /admin/gossip/register', descriptor);
  context.stderr(`${descriptor.node} at ${descriptor.url} is registered\n`);
}

/** Read only when the server is down, so that asking a running server needs no secrets. */
function withDatabaseSecrets(config: Config, values: OptionValues): Config {
  if (!config.externalSecrets.some(({ path }) => path[0] === 'database')) return config;
  const loaded = loadConfig(config.schema, textOption(values, 'config'), 'database');
  if (loaded.ok) return loaded.config;
  const errors = renderErrors(loaded.errors).trimEnd();
  throw new AdminFailure(
    `the server is not running, and its database cannot be opened:\n${errors}`,
  );
}

async function storedDescriptor({ database, gossip, startAdvice }: AdminServer): Promise<unknown> {
  let text: string | undefined;
  // Imported lazily: database drivers take half of the startup time.
  const { openStore } = await import('../../../node/store.ts');
  try {
    // No kinds are needed to read metadata.
    const store = await openStore(new Schema([]), database, { mustExist: true });
    text = (await store.meta()).get(DESCRIPTOR_KEY);
    await store.close();
  } catch (error) {
    const reason = explainError(error);
    throw new AdminFailure(
      withContext('the server is not running, and its database cannot be read', reason),
    );
  }
  if (text !== undefined) return JSON.parse(text);
  throw new AdminFailure(
    gossip === undefined
      ? { problem: 'this node has no keys', fix: 'add a [gossip] section, and start it once' }
      : { problem: 'this node has no keys yet', ...startAdvice },
  );
}

function readDescriptorFile(file: string): NodeDescriptor {
  const json = parseJson(readTextFile(file));
  const read = json === undefined ? { error: 'not valid JSON' } : readDescriptor(json);
  if (!('error' in read)) return read;
  throw new AdminFailure({
    problem: `${file} is not a node descriptor (${read.error})`,
    fix: 'create it on that node with',
    command: 'akamu node identity --json',
  });
}

function pageOf(json: unknown): string {
  const read = readDescriptor(json);
  if ('error' in read) throw new AdminFailure(`invalid node descriptor: ${read.error}`);
  const rows = [
    ['node', read.node],
    ['url', read.url],
    ['created', new Date(read.madeMs).toISOString()],
    ['kem', `ML-KEM-768 ${read.kem.slice(0, 24)}…`],
    ['certificate', `ECDSA P-256 ${read.certificate.slice(0, 24)}…`],
  ] as const;
  return rows.map(([name, value]) => `${name.padEnd(13)}${value}\n`).join('');
}

export async function stopWaiting(values: OptionValues, context: Context): Promise<ExitCode> {
  const server = await findServer(values, context);
  const { awaitsData, source } = await callRoute(server, 'GET /admin/gossip/status', {}, 'members');
  // Otherwise the server refuses, and says why.
  const mayStop = awaitsData && source === null;
  if (mayStop) await warnOfHeld(server, context);
  if (mayStop && !(await confirm(values, context, STOP_WAITING, 'the node is still waiting')))
    return EXIT.failure;
  const result = await callRoute(server, 'POST /admin/gossip/stop-waiting', {}, 'missingPeers');
  report(values, context, result, ({ missingPeers }) => {
    const next =
      missingPeers.length > 0
        ? '\nnext: start, remove or unlist the missing nodes; see: akamu status'
        : '';
    return `this node now serves, although its data may be incomplete${next}`;
  });
  return EXIT.ok;
}

/** The node's earlier journal may be all that is left of the cluster's revocations. */
async function warnOfHeld(server: AdminServer, context: Context): Promise<void> {
  const { journals } = await callRoute(server, 'GET /admin/journal/held', {}, 'journals');
  const summaries = journals.flatMap(({ summary }) => summary || []);
  if (summaries.length === 0) return;
  warn(context, {
    problem: `this node holds ${summaries.join(' and ')} from an earlier journal`,
    fix: "unless they are a thief's, put them in force before it serves",
    command: 'akamu journal held --apply',
  });
}

export async function confirmClock(values: OptionValues, context: Context): Promise<ExitCode> {
  const server = await findServer(values, context);
  const question =
    `Is it ${formatTime(Date.now())} (UTC) now? The node will sign with this date even if its peers ` +
    'disagree, and carry out the recalls and pruning that are due. Type yes to confirm: ';
  if (!(await confirm(values, context, question, 'the clock was not confirmed')))
    return EXIT.failure;
  const body = { timeMs: Date.now() };
  const result = await callRoute(server, 'POST /admin/clock/confirm', body, 'timeMs');
  report(values, context, result, ({ timeMs }) => {
    return `the node trusts its clock, which shows ${formatTime(timeMs)}`;
  });
  return EXIT.ok;
}
