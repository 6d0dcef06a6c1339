// `akamu node rejoin`: has a removed node take a new ID at its next start, and keep its data.
// Invariant: it holds the database's lock, so the node is stopped, and it changes no record.
// Never here: when that is refused (core/features/cluster/rejoin.ts).

import {
  planRejoin,
  type RejoinPlan,
  type RejoinState,
} from '../../../../core/features/cluster/rejoin.ts';
import { descriptorFromRecord, NODE } from '../../../../core/gossip/members/descriptor.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import { addEntry, type JournalEntries } from '../../../../core/runtime/journal.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { NODE_KEY_ENTRIES } from '../../../../io/peer/identity/node-keys.ts';
import { type Store, StoreError } from '../../../../io/store/store.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  systemUser,
  textOption,
} from '../../../cli/command.ts';
import { requireThisHost } from '../../../cli/remote.ts';
import { confirm, note, requireConfig, show, warn } from '../../../cli/server-command.ts';
import type { Config } from '../../../config/config.ts';
import { scanRecords } from '../../../node/scan-records.ts';
import { openStore } from '../../../node/store.ts';
import { saveRejoin } from '../../cluster/rejoin.ts';
import { storedVoters } from '../../issuance-log/open.ts';
import { readHistory } from '../journal/history.ts';
import { findRunningNodes } from './running-nodes.ts';

const QUESTION =
  'All data of this node will merge into the cluster. Give it a new ID? Type yes to confirm: ';
const REMOVALS_SPREAD =
  'the nodes listed as removed will stop serving once they hear from this one; if you still use ' +
  'any of them, stop it and run akamu node rejoin there too, before you start this node';
const NEXT = 'this node gets a new ID at its next start';

export async function rejoinCluster(values: OptionValues, context: Context): Promise<ExitCode> {
  requireThisHost(values, context.env);
  const file = textOption(values, 'config');
  const { config } = requireConfig(await context.schema(), file, 'database');
  if (config.gossip === undefined) {
    throw new OperatorError('this node is in single-node mode; restore its [gossip] section');
  }
  const store = await openStopped(config);
  try {
    const metadata = await store.meta();
    const self = metadata.get('node');
    if (self === undefined || !NODE_KEY_ENTRIES.some((name) => metadata.has(name))) {
      note(context, `${NEXT} (no change)`);
      return EXIT.ok;
    }
    const plan = planRejoin(await readState(self, config, store, context));
    if (!plan.ok) throw new OperatorError(`${plan.error}; ${plan.fix}`);
    show(values, context, plan.value, planText);
    const removed = plan.value.removed.map(({ node }) => node);
    if (removed.length > 0) warn(context, REMOVALS_SPREAD);
    if (values.has('dry-run')) {
      note(context, 'nothing was changed');
      return EXIT.ok;
    }
    if (!(await confirm(values, context, QUESTION, 'nothing was changed'))) return EXIT.failure;
    const run = { user: systemUser(context), time: new Date().toISOString() };
    await saveRejoin(store, { former: self, removed, ...run, isAudited: false });
    note(context, `${NEXT}\nnext: start it, and run: akamu cluster status`);
    return EXIT.ok;
  } finally {
    await store.close();
  }
}

async function readState(
  self: string,
  config: Config,
  store: Store,
  context: Context,
): Promise<RejoinState> {
  const records: JournalEntries = new Map();
  for await (const record of scanRecords(store, NODE.name)) addEntry(SCHEMA, records, record);
  // After a restore, the next start replays these removals.
  const history = await readHistory(config, store, (message) => warn(context, message));
  for (const entry of history?.entries.values() ?? []) {
    if (entry.kind === NODE.name) addEntry(SCHEMA, records, entry);
  }
  const withStatus = (status: 'member' | 'removed') =>
    [...records.values()]
      .filter((record) => NODE.read(record, 'status') === status)
      .map((record) => ({ node: record.id, url: descriptorFromRecord(record)?.url ?? null }));
  const members = withStatus('member');
  const removed = withStatus('removed');
  const { peers, discovery } = config.gossip!;
  const urls = [...members, ...removed].flatMap(({ url }) => url ?? []);
  const running = await findRunningNodes(config, [...peers, ...urls]);
  const voters = await storedVoters(config, store);
  return { self, members, removed, running, peers, discovery, voters };
}

function planText({ former, removed }: RejoinPlan): string {
  const lines = removed.map(({ node, url }) => `removed    ${node}${url ? ` at ${url}` : ''}\n`);
  return `this node  ${former}\n${lines.join('')}`;
}

async function openStopped({ database }: Config): Promise<Store> {
  try {
    return await openStore(SCHEMA, database, { mustExist: true });
  } catch (error) {
    if (!(error instanceof StoreError) || error.fault !== 'locked') throw error;
    throw new OperatorError('the node is running; stop it first');
  }
}
