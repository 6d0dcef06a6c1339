// Checks that each response has a status and problem type that a correct CA would give from the
// node's current records (sim/features/acme/model/model.ts).
// Detects: wrongly rejected or granted requests, including deferred responses. transactions.ts checks
// the rest of a response, and history.ts that the records are recent enough.

import { sameJson } from '../../../../core/crdt/canonical.ts';
import { registerMember } from '../../../../core/crdt/fields.ts';
import { accountKey } from '../../../../core/features/acme/records/records.ts';
import type { Now } from '../../../../core/lib/time.ts';
import type { WebRequest, WebResponse } from '../../../../core/lib/web.ts';
import type { Command, EffectOf } from '../../../../core/modules.ts';
import { type Checker, type Finding, type Observed, perProcess } from '../../../check/checker.ts';
import { recordFinding } from '../../../check/explanation.ts';
import type { WorldView } from '../../../world/world.ts';
import { isInvalidCommand } from '../../results.ts';
import { metadataOf, problemOf } from '../client/exchange-metadata.ts';
import { type CaCommand, idOf, isAct } from '../commands.ts';
import { wrongBody, wrongForm } from '../model/body.ts';
import { wrongCommandAnswer } from '../model/command.ts';
import { validOutcomes } from '../model/model.ts';
import { modelStores, type NodeModelStore } from '../model/store.ts';
import { wrongTaskAnswer } from '../model/task.ts';
import { isTask, type TaskCommand } from '../server-tasks.ts';

export const INVARIANT = 'responses match the reference model';

interface AtNode {
  readonly model: NodeModelStore;
  /** Requests that have not been answered yet. */
  readonly open: Map<number, WebRequest>;
  /** Open requests whose key was their account's when it changed. A signature is checked once. */
  readonly authenticated: WeakSet<WebRequest>;
  /** Commands that have not been answered yet. */
  readonly commands: Map<number, Command>;
}

/** The responses that nodes have produced for each request, forwarded or not. */
type ResponseHistory = WeakMap<WebRequest, WebResponse[]>;

export function answers(): Checker {
  const createStore = modelStores();
  const responses: ResponseHistory = new WeakMap();
  return {
    name: 'answers',
    skipsIdleSteps: true,
    // Nodes act on records from Byzantine peers, which the model does not account for.
    assumesHonestPeers: true,
    ...perProcess(
      (seen, world): AtNode => {
        const model = createStore(seen, world);
        return { model, open: new Map(), authenticated: new WeakSet(), commands: new Map() };
      },
      (node, step, world) => follow(node, responses, step, world),
    ),
  };
}

function follow(
  at: AtNode,
  responses: ResponseHistory,
  { node, input, effects, now }: Observed<'step'>,
  world: WorldView,
): Finding | undefined {
  const { model, open, commands } = at;
  if (input.kind === 'request') open.set(input.request, input.web);
  if (input.kind === 'abandon') open.delete(input.request);
  if (input.kind === 'configure') model.policy = input.policy;
  if (input.kind === 'command') commands.set(input.request, input.command);
  let finding: Finding | undefined;
  for (const effect of effects) {
    if (effect.kind === 'persist') persist(at, effect);
    if (effect.kind === 'issue') finding ??= taken(at, effect.request, now, node, world);
    if (effect.kind === 'release' && effect.outcome !== 'rejected') open.delete(effect.request);
    if (effect.kind !== 'respond') continue;
    const web = open.get(effect.request);
    // In strict mode, a 503 may still take the place of a held response.
    if (!effect.isHeld) open.delete(effect.request);
    const isRequest = input.kind === 'request' || input.kind === 'command';
    const isNew = isRequest && input.request === effect.request;
    const command = commands.get(effect.request);
    commands.delete(effect.request);
    const error = command && wrongResult(command, effect.response, model, isNew);
    if (error) {
      const id = isAct(command.kind) ? idOf(command as CaCommand) : '';
      finding ??= recordFinding(world, INVARIANT, node, id, `runs ${command.kind} ${id}: ${error}`);
    }
    if (web !== undefined && effect.response.handedBack === undefined) {
      world.judged();
      const { response } = effect;
      const wrong =
        response.from === undefined
          ? wrongWith(at, web, response, now, isNew)
          : wrongRelay(responses.get(web) ?? [], response);
      if (response.from === undefined) responses.getOrInsert(web, []).push(response);
      if (wrong !== undefined) finding ??= found(world, node, web, wrong);
    }
    model.settle();
  }
  model.settle();
  return finding;
}

function persist(
  { model, open, authenticated }: AtNode,
  { records, forget }: EffectOf<'persist'>,
): void {
  for (const web of records.some(({ kind }) => kind === 'account') ? open.values() : []) {
    const { account, thumbprint } = metadataOf(web);
    if (thumbprint !== undefined && keyOf(model, account) === thumbprint) authenticated.add(web);
  }
  model.apply(records, forget);
}

function keyOf(model: NodeModelStore, id = ''): string | undefined {
  const account = model.get('account', id);
  return account && accountKey(account).thumbprint;
}

/** The valid outcomes of a request, which may have been authenticated before a key change. */
function outcomesOf({ model, authenticated }: AtNode, web: WebRequest, { wallMs }: Now) {
  const metadata = metadataOf(web);
  const signers = [metadata];
  if (authenticated.has(web))
    signers.push({ ...metadata, thumbprint: keyOf(model, metadata.account) });
  return signers.map((signer) => validOutcomes(signer, model, wallMs));
}

/** Checks a finalize request when its CSR is stored; by response time the state looks correct. */
function taken(
  at: AtNode,
  { order, csr }: EffectOf<'issue'>['request'],
  now: Now,
  node: number,
  world: WorldView,
): Finding | undefined {
  const requests = [...at.open.values()].filter((web) => {
    const { route, ids, payload } = metadataOf(web);
    return route === 'finalize' && ids[0] === order && payload?.['csr'] === csr;
  });
  return at.model.lookingBack(() => {
    const before = at.model.get('order', order);
    if (requests.length === 0 || (before && registerMember(before, 'csr', 'csr') === csr))
      return undefined;
    const right = requests.flatMap((web) => outcomesOf(at, web, now));
    if (right.some((errors) => errors.length === 0)) return undefined;
    const wrong = `accepted where a correct CA answers ${right.flat().join(' or ')}`;
    return found(world, node, requests[0]!, wrong);
  });
}

function wrongResult(command: Command, answer: WebResponse, model: NodeModelStore, isNew: boolean) {
  // results.ts judges these.
  if (isInvalidCommand(command) || 'cas' in command) return undefined;
  if (isTask(command.kind)) return wrongTaskAnswer(command as TaskCommand, answer, model);
  return isAct(command.kind) && wrongCommandAnswer(command as CaCommand, answer, model, isNew);
}

function wrongWith(
  at: AtNode,
  web: WebRequest,
  response: WebResponse,
  now: Now,
  isNew: boolean,
): string | undefined {
  const form = wrongForm(web, response);
  if (form !== undefined) return form;
  const problem = problemOf(response);
  if (problem === 'badNonce' || response.status === 503) return undefined;
  const metadata = metadataOf(web);
  const actual = problem === undefined ? String(response.status) : `${response.status} ${problem}`;
  const { model } = at;
  const before = model.lookingBack(() => outcomesOf(at, web, now).flat());
  // A parked request may have been woken by the preceding persist, and so have seen it.
  const right = isNew ? before : [...before, ...outcomesOf(at, web, now).flat()];
  if (!right.some((outcome) => matches(outcome, actual))) {
    return `${actual} where a correct CA answers ${[...new Set(right)].join(' or ') || 'only after doing the work'}`;
  }
  return problem === undefined ? wrongBody(metadata, response, model, now.wallMs) : undefined;
}

/** A forwarded response must equal one that another node gave; it was checked on that node. */
function wrongRelay(responses: readonly WebResponse[], response: WebResponse): string | undefined {
  const isSame = responses.some(({ status, body, headers }) => {
    return (
      status === response.status && body === response.body && sameJson(headers, response.headers)
    );
  });
  return isSame ? undefined : `forwards a response that ${response.from} did not give`;
}

function matches(outcome: string, actual: string): boolean {
  return outcome === actual || outcome === '*' || (outcome === '4xx' && actual.startsWith('4'));
}

function found(world: WorldView, node: number, web: WebRequest, wrong: string): Finding {
  const what = `answers ${web.method} ${web.target}: ${wrong}`;
  return recordFinding(world, INVARIANT, node, metadataOf(web).ids[0] ?? web.target, what);
}
