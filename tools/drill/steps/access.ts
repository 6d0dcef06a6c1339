// The steps that give operators and clients their credentials, and take them away (docs/guide/operators.md).
// Invariant: a step withdraws the oldest credential that works, which a backup is most likely to have.

import { SigningKey } from '../../rig/signing-key.ts';
import { accountKey, eabKey, operatorToken } from '../credentials.ts';
import type { Finding } from '../findings.ts';
import type { Credential, Model } from '../model.ts';
import { expect } from '../violation.ts';
import type { Context, Step } from './step.ts';

type Withdraw = (context: Context, credential: Credential) => Promise<unknown>;

/** The usual command for each type of credential. These leave the model as it is. */
export const WITHDRAW: Readonly<Record<Credential['type'], Withdraw>> = {
  token: ({ node }, { holder }) => node.run(`operator delete ${holder}`),
  'EAB key': ({ node }, { holder }) => node.run(`eab revoke -- ${holder}`),
  'account key': ({ node }, { holder }) =>
    node.run(`account deactivate -- ${new URL(holder).pathname.split('/').at(-1)}`),
};

export const ACCESS_STEPS: readonly Step[] = [
  { name: 'add an operator', isHarmless: true, weight: 4, run: addOperator },
  { name: 'add an EAB key', isHarmless: true, run: addEabKey },
  { name: 'add an account', isHarmless: true, weight: 2, run: addAccount },
  withdrawal('replace a token', 'token', replaceToken),
  withdrawal('demote an operator', 'token', ({ node }, { holder }) =>
    node.run(`operator role ${holder} --role auditor`),
  ),
  withdrawal('disable an operator', 'token', ({ node }, { holder }) =>
    node.run(`operator disable ${holder}`),
  ),
  withdrawal('delete an operator', 'token'),
  withdrawal('revoke an EAB key', 'EAB key'),
  withdrawal('deactivate an account', 'account key'),
  withdrawal('replace an account key', 'account key', replaceAccountKey),
];

function withdrawal(
  name: string,
  type: Credential['type'],
  withdraw: Withdraw = WITHDRAW[type],
): Step {
  const select = (model: Model) =>
    model.credentials.find((each) => each.type === type && model.accepts(each));
  return {
    name,
    isHarmless: true,
    weight: 2,
    isPossible: (model) => select(model) !== undefined,
    run: async (context) => {
      const credential = select(context.model)!;
      await withdraw(context, credential);
      context.model.revoke(credential.id);
    },
  };
}

/** Afterwards, a credential of each type works. */
export async function addMissingCredentials(context: Context): Promise<void> {
  const { model } = context;
  const types = model.credentials.filter((each) => model.accepts(each)).map(({ type }) => type);
  if (!types.includes('token')) await addOperator(context);
  if (!types.includes('EAB key')) await addEabKey(context);
  if (!types.includes('account key')) await addAccount(context);
}

async function addOperator({ model, site, node }: Context): Promise<void> {
  const name = site.uniqueName('operator');
  const { stdout } = await node.run(`operator create ${name} --role administrator --json`);
  model.addCredential(operatorToken(site, name, JSON.parse(stdout).token));
}

async function addEabKey({ model, site, node }: Context): Promise<void> {
  const { kid, secret } = JSON.parse((await node.run('eab create --shared --json')).stdout);
  model.addCredential(eabKey(site, kid, secret));
}

async function addAccount({ model, site, node }: Context): Promise<void> {
  const key = new SigningKey();
  const { location } = await site.asClient(node, key, (client) => client.register());
  model.addCredential(accountKey(site, location, key));
}

async function replaceToken({ model, site, node }: Context, { holder }: Credential): Promise<void> {
  const { stdout } = await node.run(`operator token ${holder} --json`);
  model.addCredential(operatorToken(site, holder, JSON.parse(stdout).token));
}

/** RFC 8555 §7.3.5. */
async function replaceAccountKey({ model, site, node }: Context, old: Credential): Promise<void> {
  const account = old.holder;
  const key = new SigningKey();
  await site.asClient(node, old.key!, async (client) => {
    const { keyChange } = await client.session.directory();
    const inner = key.jws({ jwk: key.jwk }, keyChange, undefined, {
      account,
      oldKey: client.key.jwk,
    });
    client.kid = account;
    await client.step('key change', keyChange, inner);
  });
  model.addCredential(accountKey(site, account, key));
}

export async function replaceLostToken(context: Context, { command }: Finding): Promise<void> {
  const { model } = context;
  const lost = model.lostTokens.filter(({ holder }) => command!.endsWith(` ${holder}`));
  expect(lost.length > 0, 'only an operator whose token was lost is locked', command);
  await replaceToken(context, lost[0]!);
  for (const { id } of lost) model.revoke(id);
}
