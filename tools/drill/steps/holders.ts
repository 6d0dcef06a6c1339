// The steps that add a holder, shut one out (docs/topics/est.md, tokens.md), or make one start over.

import { AcmeHost } from '../holders/acme-host.ts';
import type { Holder } from '../holders/holder.ts';
import { PLAIN_HOST } from '../holders/variants.ts';
import { canIssue } from './edits.ts';
import { revokeLeaf } from './revocation.ts';
import type { Context, Step } from './step.ts';

export const HOLDER_STEPS: readonly Step[] = [
  // The new host gets its certificate when the others renew theirs.
  {
    name: 'issue',
    isPossible: canIssue,
    run: async ({ model, site }) => model.holders.push(PLAIN_HOST.create(model, site)),
  },
  { name: 'lose the ACME accounts', isHarmless: true, weight: 4, run: loseAccounts },
  shutOut('shut a device out', 'EST device', deactivate),
  shutOut('shut a workload out', 'workload', deactivate),
  shutOut("revoke a device's EAB key", 'EST device', async ({ model, node }, { id }) => {
    await node.run(`eab revoke ${id}`);
    model.revoke(`access of ${id}`);
  }),
  shutOut("revoke a device's key", 'EST device', revokeKey),
  shutOut('shut a person out', 'person', revokeByAddress),
  shutOut("revoke a person's key", 'person', revokeKey),
];

/** It picks the oldest holder, which a backup is most likely to have. */
function shutOut(
  name: string,
  kind: Holder['kind'],
  withdraw: (context: Context, holder: Holder) => Promise<void>,
): Step {
  const isTarget = (each: Holder) =>
    each.kind === kind && !each.isWithdrawn && each.hasValidCertificate;
  return {
    name,
    weight: 2,
    isPossible: (model) => model.holders.some(isTarget),
    run: (context) => withdraw(context, context.model.holders.find(isTarget)!),
  };
}

async function loseAccounts({ model }: Context): Promise<void> {
  for (const each of model.holders) if (each instanceof AcmeHost) each.loseAccount();
}

function revokeKey(context: Context, { current }: Holder): Promise<void> {
  return revokeLeaf(context, current!.certificate);
}

/** The provider still admits the person, who can therefore log in again. */
async function revokeByAddress({ model, node }: Context, { name, issued }: Holder): Promise<void> {
  await node.run(`cert revoke --exact-name ${name} --yes`);
  for (const {
    certificate: { serial },
  } of issued)
    if (model.stored.has(`certificate ${serial}`)) model.revoke(serial);
}

async function deactivate({ model, node }: Context, { id, current }: Holder): Promise<void> {
  const { stdout } = await node.run(`cert show ${current!.certificate.serial} --json`);
  await node.run(`account deactivate -- ${JSON.parse(stdout).account}`);
  model.revoke(`access of ${id}`);
}
