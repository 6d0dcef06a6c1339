// The steps that issue and revoke certificates (docs/guide/revocation.md) and intermediates
// (docs/topics/rollover.md).

import { type Certificate, isRoot } from '../certificate.ts';
import { type Model, SECOND_CA_PATH } from '../model.ts';
import { expect } from '../violation.ts';
import { addKey, awaitNewKey, finishMove } from './rollover.ts';
import { rootKeyOptions } from './root-key.ts';
import type { Context, Step } from './step.ts';

export const REVOCATION_STEPS: readonly Step[] = [
  revocation('revoke the newest certificate', (model) => validLeaves(model).at(-1), revokeLeaf),
  revocation('revoke the oldest certificate', (model) => validLeaves(model)[0], revokeLeaf),
  revocation(
    'revoke a superseded certificate',
    (model) => validLeaves(model)[0],
    (context, leaf) => revokeLeaf(context, leaf, 'superseded'),
  ),
  revocation(
    'revoke a certificate of the second CA',
    (model) => validLeaves(model).find(isFromSecondCa),
    revokeLeaf,
  ),
  revocation('recall a certificate', recallableLeaf, recallLeaf),
  { ...revocation('revoke the previous key', previousIssuer, revokeKey), weight: 6 },
  revocation('revoke the previous key by a short prefix', previousIssuer, revokeByPrefix),
  revocation('revoke the current key', currentIssuer, revokeKey),
  revocation('revoke the current key while the next one waits', currentIssuer, revokeForSuccessor),
  {
    ...revocation('revoke a superseded intermediate', supersededIssuer, revokeSuperseded),
    weight: 4,
  },
  {
    name: 'revoke the root by mistake',
    isPossible: ({ hierarchy }) => !hierarchy.root.isImported,
    run: (context) =>
      context.node.refuse(
        revocationLine(context, context.model.hierarchy.root.certificate),
        /the root itself/,
      ),
  },
  { name: 'retire the old root', weight: 4, isPossible: hasRetirableRoot, run: retireRoot },
  {
    name: 'try dry runs',
    isPossible: (model) => currentIssuer(model) !== undefined,
    run: tryDryRuns,
  },
];

function revocation(
  name: string,
  select: (model: Model) => Certificate | undefined,
  revoke: (context: Context, certificate: Certificate) => Promise<void>,
): Step {
  return {
    name,
    weight: 2,
    isPossible: (model) => select(model) !== undefined,
    run: (context) => revoke(context, select(context.model)!),
  };
}

export function validLeaves({ paths, stored, revoked }: Model): readonly Certificate[] {
  return paths
    .map(({ leaf }) => leaf)
    .filter(({ serial }) => stored.has(`certificate ${serial}`) && !revoked.has(serial));
}

function isFromSecondCa({ crlUrl = '' }: Certificate): boolean {
  return crlUrl.includes(SECOND_CA_PATH);
}

/** The oldest, which a backup is most likely to have. */
function recallableLeaf(model: Model): Certificate | undefined {
  return validLeaves(model).find(({ serial }) => !model.revoked.has(`recall of ${serial}`));
}

export function currentIssuer({ hierarchy: { issuer }, isHalted }: Model): Certificate | undefined {
  return isHalted || isRoot(issuer) ? undefined : issuer;
}

function previousIssuer({ validIntermediates, hierarchy }: Model): Certificate | undefined {
  return validIntermediates.findLast(({ keyId }) => keyId !== hierarchy.issuer.keyId);
}

function supersededIssuer({
  validIntermediates,
  hierarchy: { issuer },
}: Model): Certificate | undefined {
  return validIntermediates.find(({ keyId, parentKeyId, notAfterMs }) => {
    return (
      keyId === issuer.keyId && parentKeyId === issuer.parentKeyId && notAfterMs < issuer.notAfterMs
    );
  });
}

export async function revokeLeaf(
  { model, node }: Context,
  leaf: Certificate,
  reason = 'keyCompromise',
): Promise<void> {
  const { serial } = leaf;
  const line = `revoke ${serial} --reason ${reason}`;
  if (isFromSecondCa(leaf) && !model.servesSecondCa) {
    const { code, text } = await node.attempt(line);
    expect(code === 1 && text.includes('no CRL lists it'), 'a missing CRL is reported', text);
  } else await node.run(line);
  model.revoke(serial);
  if (reason === 'keyCompromise') model.revoke(`key of ${serial}`);
}

async function recallLeaf({ model, node }: Context, { serial }: Certificate): Promise<void> {
  await node.run(`recall start --serial ${serial} --yes`);
  model.revoke(`recall of ${serial}`);
}

/** Names only the key's latest certificate from each root that has signed it. */
async function revokeKey(context: Context, { keyId }: Certificate): Promise<void> {
  const { model, node } = context;
  const certificates = model.validIntermediates.filter((each) => each.keyId === keyId);
  for (const latest of new Map(certificates.map((each) => [each.parentKeyId, each])).values()) {
    await node.run(`${revocationLine(context, latest)} --reason cACompromise`);
  }
  model.revoke(keyId);
}

async function revokeByPrefix(context: Context, issuer: Certificate): Promise<void> {
  const line = revocationLine(context, { ...issuer, serial: issuer.serial.slice(0, 6) });
  await context.node.refuse(line, /pass all of it/);
  await revokeKey(context, issuer);
}

async function revokeForSuccessor(context: Context, issuer: Certificate): Promise<void> {
  await addKey(context, '--delay 3600');
  await revokeKey(context, issuer);
  await awaitNewKey(context);
}

async function revokeSuperseded(context: Context, issuer: Certificate): Promise<void> {
  await context.node.run(`${revocationLine(context, issuer)} --reason superseded`);
  context.model.revoke(issuer.serial);
}

function hasRetirableRoot({ hierarchy: { oldRoot }, first, isHalted }: Model): boolean {
  return oldRoot !== undefined && oldRoot.certificate !== first.issuer && !isHalted;
}

async function retireRoot(context: Context): Promise<void> {
  const { model, node } = context;
  const oldRoot = model.hierarchy.oldRoot!;
  const line = `ca retire-root ${rootKeyOptions(context, oldRoot)}`;
  await finishMove(context, line);
  await node.run(line);
  for (const each of model.paths.flatMap(({ intermediates }) => intermediates)) {
    if (model.parentOf(each) === oldRoot && model.stored.has(`certificate ${each.serial}`))
      model.revoke(each.serial);
  }
  model.hierarchy = { ...model.hierarchy, oldRoot: undefined };
}

async function tryDryRuns(context: Context): Promise<void> {
  const { model, site, node } = context;
  await node.dryRun(revocationLine(context, model.hierarchy.issuer));
  await node.dryRun(`cluster changes --undo --since ${site.administrator.since}`);
}

export function revocationLine(context: Context, certificate: Certificate): string {
  const options = rootKeyOptions(context, context.model.parentOf(certificate));
  return `ca root-list ${options} --revoke ${certificate.serial}`;
}
