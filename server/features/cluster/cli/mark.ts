// `akamu cluster mark`: marks a config file that the server cannot or does not mark itself.
// Invariant: it does not reload, which would also apply the operator's other edits.

import { withAdvice, withDetails } from '../../../../core/lib/explanation.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { printable } from '../../../../io/printable.ts';
import { callRoute } from '../../../cli/admin-client.ts';
import { type Context, type OptionValues, textOption } from '../../../cli/command.ts';
import { localServer, requireConfig } from '../../../cli/server-command.ts';
import { setsKey, settingLine } from '../../../config/edit.ts';
import { markFile, missingSettings, readClusterFile } from '../mark/config-file.ts';

export async function markMember(values: OptionValues, context: Context): Promise<void> {
  const loaded = requireConfig(await context.schema(), textOption(values, 'config'), 'none');
  const { config } = loaded;
  const file = readClusterFile(config);
  if (file === undefined) {
    throw new OperatorError({
      problem: 'found no config file with [gossip]',
      fix: "name a cluster node's file with --config",
    });
  }
  if (missingSettings(file.gossip, []).length === 0) {
    context.stderr(`${config.sourceFile} already has existing_cluster and peers\n`);
    return;
  }
  const server = localServer(loaded, context);
  const status = await callRoute(server, 'GET /admin/gossip/status', {}, 'members');
  if (!status.ready && !status.isCutOff) {
    throw new OperatorError({
      problem: 'this node is not ready',
      fix: 'try again after',
      command: 'akamu ready --wait',
    });
  }
  const urls = status.members.map(({ url }) => url).filter((url) => url !== status.url);
  // The list is empty once all peers are removed. Before any has joined, there is no list.
  if (urls.length === 0 && file.gossip.existingCluster && setsKey(file.text, 'gossip', 'peers')) {
    context.stderr(
      `${config.sourceFile} already has existing_cluster, and the node has no peers\n`,
    );
    return;
  }
  if (urls.length === 0) {
    throw new OperatorError({
      problem: 'no other node has joined yet',
      fix: 'start one, then try again',
    });
  }
  const changes = missingSettings(file.gossip, urls);
  const lines = changes.map((change) => `  ${printable(settingLine(change))}`).join('\n');
  try {
    markFile(file, changes);
  } catch (error) {
    if (!(error instanceof OperatorError)) throw error;
    throw new OperatorError(
      withDetails(withAdvice(error, { fix: 'set this under [gossip] yourself:' }), lines),
    );
  }
  context.stderr(`added to [gossip] in ${config.sourceFile}:\n${lines}\n`);
}
