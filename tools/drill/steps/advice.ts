// The steps that follow the advice of a current finding, and the reasons why the others have none.
// Invariant: the judge fails on a finding that is in neither table.

import { execSync } from 'node:child_process';
import type { Certificate } from '../certificate.ts';
import { type Finding, listFindings } from '../findings.ts';
import { ROUTER } from '../policy.ts';
import { eventually, expect } from '../violation.ts';
import { replaceLostToken } from './access.ts';
import { backUp } from './backups.ts';
import { canIssue, MISTYPED_PATH, resetCrlUrl, serveAgain, setCrlUrl } from './edits.ts';
import { reloadNodes } from './policy.ts';
import { revokeLeaf, validLeaves } from './revocation.ts';
import { replaceKey } from './rollover.ts';
import { saveRootKey } from './root-key.ts';
import type { Context, Step } from './step.ts';

/** By default, it is possible while the CA can issue. */
interface Remedy extends Pick<Step, 'weight' | 'isPossible'> {
  /** The finding's fix and command must match this, so that `run` does what they say. */
  readonly advice: RegExp;
  readonly run: (context: Context, finding: Finding) => Promise<unknown>;
}

const REMEDIES: Readonly<Record<string, Remedy>> = {
  'ca-revoked': {
    advice: /akamu ca renew --new-key/,
    weight: 8,
    isPossible: ({ isHalted }) => isHalted,
    run: replaceKey,
  },
  'certificates-rejected': {
    advice: /revoke it and its predecessors/,
    weight: 6,
    run: revokeRejected,
  },
  'certificates-untrusted': { advice: /revoke all its certificates/, weight: 6, run: revokeListed },
  'crl-url-unserved': {
    advice: /set crl_url = /,
    weight: 4,
    run: (context, { fix }) => setCrlUrl(context, /"(.*?)"/.exec(fix)![1]!),
  },
  'data-loss': { advice: /akamu node accept-loss/, weight: 3, run: acceptLoss },
  'devices-cannot-renew': { advice: /revoke their certificates/, weight: 8, run: helpDevices },
  'journal-replaced': { advice: /akamu node accept-loss/, weight: 3, run: acceptLoss },
  'no-backup': { advice: /akamu backup .* --ca-files/, run: (context) => backUp(context) },
  'operator-locked': { advice: /akamu operator token/, weight: 4, run: replaceLostToken },
  'revocations-unpublished': {
    advice: /restore that CA|serve the CRL there/,
    weight: 6,
    // No setting makes a node serve a mistyped URL.
    isPossible: (model) => canIssue(model) && !model.deadUrls.has(MISTYPED_PATH),
    run: serveAgain,
  },
  'secret-readable': {
    advice: /chmod/,
    weight: 4,
    run: async ({ node }, { command }) => execSync(command!, { cwd: node.path('.') }),
  },
  'root-key-online': { advice: /take it offline/, run: async (context) => saveRootKey(context) },
};

/** The judge also leaves out what its own requests cause: see `Model.provoked`. */
const NOT_FOLLOWED: Readonly<Record<string, string>> = {
  'config-blocks-clients': 'the step that denies the names also allows them again',
  'disk-low': 'it depends on the machine',
  'no-notifications': 'no holder depends on notifications',
};

/** `config-doubtful`: the drill restarts nodes often, and sets no password beside a token. */
const OWN_DOUBTS = /unlimited_starts|cluster secret \S+ is not encrypted/;

export const ADVICE_STEPS: readonly Step[] = Object.entries(REMEDIES).map(([code, remedy]) => ({
  name: `follow the advice of ${code}`,
  weight: remedy.weight ?? 1,
  isPossible: (model) => model.findings.has(code) && (remedy.isPossible ?? canIssue)(model),
  run: (context) => follow(context, code, remedy),
}));

export function expectKnown({ code, message, fix }: Finding): void {
  const isKnown = code in REMEDIES || code in NOT_FOLLOWED || OWN_DOUBTS.test(message);
  expect(isKnown, `steps/advice.ts has a remedy or a reason for ${code}`, `${message}: ${fix}`);
}

/** The operator works on each node that still reports the finding. */
async function follow(context: Context, code: string, { advice, run }: Remedy): Promise<void> {
  const { site } = context;
  const findOn = async (node: Context['node']) =>
    (await listFindings(node)).filter((each) => each.code === code);
  const found = await Promise.all(site.nodes.map(findOn));
  expect(found.flat().length > 0, `a node still reports ${code}`);
  for (const node of site.nodes) {
    for (const finding of await findOn(node)) {
      const text = `${finding.fix} ${finding.command}`;
      expect(advice.test(text), `the advice of ${code} matches ${advice}`, text);
      await run({ ...context, node }, finding);
    }
    await site.converge();
    await eventually(async () => {
      const [left] = await findOn(node);
      expect(left === undefined, `its advice ends ${code}`, JSON.stringify(left));
    });
  }
}

function runCommand({ node }: Context, { command }: Finding, options = '') {
  return node.run(`${command!.replace(/^akamu /, '')} ${options}`);
}

async function acceptLoss(context: Context, finding: Finding): Promise<void> {
  await runCommand(context, finding, '--yes');
  context.model.hasDataLoss = false;
}

async function revokeRejected(context: Context, finding: Finding): Promise<void> {
  if (finding.fix.includes('correct the settings')) await resetCrlUrl(context);
  await revokeListed(context, finding);
}

async function revokeListed(context: Context, finding: Finding): Promise<void> {
  const { stdout } = await runCommand(context, finding, '--json');
  const names = leavesIn(context, stdout).map(({ name }) => name);
  const ofTheirHosts = validLeaves(context.model).filter(({ name }) => names.includes(name));
  await retire(context, ofTheirHosts);
}

/** Exempts them from an imposed profile where the finding offers that. */
async function helpDevices(context: Context, { fix, details }: Finding): Promise<void> {
  const kids = /for their EAB keys \((.*?)\)/.exec(fix)?.[1]?.split(', ');
  if (kids === undefined) return retire(context, leavesIn(context, `${details}`));
  await reloadNodes(context, ({ policy }) => {
    for (const kid of kids) policy.bindings = { ...policy.bindings, [kid]: { profile: ROUTER } };
  });
}

function leavesIn({ model }: Context, text: string): readonly Certificate[] {
  return validLeaves(model).filter(({ serial }) => text.includes(serial.slice(0, 12)));
}

async function retire(context: Context, leaves: readonly Certificate[]): Promise<void> {
  for (const leaf of new Set(leaves)) await revokeLeaf(context, leaf, 'cessationOfOperation');
}
