// `akamu node rejoin`: has a removed node take a new ID at its next start, and keep its data.
// Invariant: it holds the database's lock, so the node is stopped, and it changes no record.
// Never here: when that is refused (core/features/cluster/rejoin.ts).

import { planRejoin, type RejoinPlan } from '../../../../core/features/cluster/rejoin.ts';
import { descriptorFromRecord, NODE } from '../../../../core/gossip/members/descriptor.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import { addEntry, type JournalEntries } from '../../../../core/runtime/journal.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { NODE_KEY_ENTRIES } from '../../../../io/peer/identity/node-keys.ts';
import { printable } from '../../../../io/printable.ts';
import type { Store } from '../../../../io/store/store.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  systemUser,
  textOption,
} from '../../../cli/command.ts';
import {
  confirm,
  note,
  requireConfig,
  requireLocalNode,
  show,
  warn,
} from '../../../cli/server-command.ts';
import type { Config } from '../../../config/config.ts';
import { scanRecords } from '../../../node/scan-records.ts';
import { openStopped } from '../../../node/store.ts';
import { saveRejoin } from '../../cluster/rejoin.ts';
import { findRunningNodes } from '../../cluster/running-nodes.ts';
import { storedVoters } from '../../issuance-log/open.ts';
import { readHistory } from '../../journal/history.ts';

type ShownPlan = Pick<RejoinPlan, 'removed'> & { readonly former: string | null };

const QUESTION =
  'All data of this node will merge into the cluster. Give it a new ID? Type yes to confirm: ';
const REMOVALS_SPREAD = {
  problem: 'the nodes listed as removed will stop serving once they hear from this one',
  fix:
    'if you still use any of them, stop it and run akamu node rejoin there too, before ' +
    'you start this node',
};
const NEXT = 'this node gets a new ID at its next start';
const START = 'next: start it, and run: akamu cluster status';

export async function rejoinCluster(values: OptionValues, context: Context): Promise<ExitCode> {
  requireLocalNode(values, context);
  const file = textOption(values, 'config');
  const { config } = requireConfig(await context.schema(), file, 'database');
  if (config.gossip === undefined) {
    throw new OperatorError({
      problem: 'this node is in single-node mode',
      fix: 'restore its [gossip] section',
    });
  }
  const store = await openStopped(SCHEMA, config.database, 'stop it first');
  try {
    const metadata = await store.meta();
    const self = metadata.get('node');
    const nodes = await readNodes(config, store, context);
    if (self === undefined || !NODE_KEY_ENTRIES.some((name) => metadata.has(name))) {
      const removed = nodes.removed.filter(({ node }) => node !== self);
      showPlan(values, context, { former: self ?? null, removed });
      note(context, `${NEXT} (no change)\n${START}`);
      return EXIT.ok;
    }
    const { peers, discovery } = config.gossip;
    const urls = [...nodes.members, ...nodes.removed].flatMap(({ url }) => url ?? []);
    const probed = await findRunningNodes(config, [...peers, ...urls]);
    const voters = await storedVoters(config, store);
    const isForced = values.has('force');
    const plan = planRejoin({ self, ...nodes, ...probed, isForced, peers, discovery, voters });
    if (!plan.ok) throw new OperatorError({ problem: plan.error, fix: plan.fix });
    const { unchecked, ...shown } = plan.value;
    showPlan(values, context, shown);
    for (const { node, url, reason } of unchecked)
      warn(context, printable(`cannot check whether ${url ?? node} is stopped: ${reason}`));
    if (values.has('dry-run')) {
      note(context, 'nothing was changed');
      return EXIT.ok;
    }
    if (!(await confirm(values, context, QUESTION, 'nothing was changed'))) return EXIT.failure;
    const run = { user: systemUser(context), time: new Date().toISOString() };
    const removed = shown.removed.map(({ node }) => node);
    await saveRejoin(store, { former: self, removed, ...run, isAudited: false });
    note(context, `${NEXT}\n${START}`);
    return EXIT.ok;
  } finally {
    await store.close();
  }
}

async function readNodes(config: Config, store: Store, context: Context) {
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
  return { members: withStatus('member'), removed: withStatus('removed') };
}

function showPlan(values: OptionValues, context: Context, plan: ShownPlan): void {
  show(values, context, plan, planText);
  if (plan.removed.length > 0) warn(context, REMOVALS_SPREAD);
}

function planText({ former, removed }: ShownPlan): string {
  const lines = removed.map(({ node, url }) => `removed    ${node}${url ? ` at ${url}` : ''}\n`);
  return `this node  ${former ?? 'has no ID yet'}\n${lines.join('')}`;
}
