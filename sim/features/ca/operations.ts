// What operators do to the CA: renewals, new keys and roots, subordinate CAs and revocations. Like
// the `akamu ca` commands, each builds on what one node knows, so changes on different nodes can
// conflict.

import { unlistedSerials } from '../../../core/features/ca/hierarchy.ts';
import { type CaRevocation, newRecords } from '../../../core/features/ca/records.ts';
import { PROPAGATION_MS } from '../../../core/features/ca/rollover.ts';
import { NO_SUCCESSOR, subordinateId } from '../../../core/features/ca/subordinates.ts';
import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import { SECOND } from '../../lib/clock.ts';
import { type Stream, stream } from '../../lib/prng.ts';
import type { Planner } from '../../plan/plan.ts';
import type { NodeView } from '../../world/world.ts';
import { forAll, type Operator, type OperatorActions, statusIn } from '../operator.ts';
import { planActs } from '../operators/plan.ts';
import {
  CA,
  type ChainFile,
  deriveRecords,
  encodeFile,
  hasCaChanges,
  isCrl,
  keyFilesOn,
  keyOf,
  type Path,
  type SignedFile,
} from './files.ts';
import { type CaView, servedCrl, subordinatesOn, viewFrom } from './watch.ts';

const GAP = stream('ca.gap');
const FLOW = stream('ca.flow');
const NAMES = ['renew-ca', 'new-ca-key', 'new-root', 'switch-root', 'revoke-intermediate'] as const;
const PLANNED = [...NAMES, 'renew-ca', 'new-ca-key', 'revoke-intermediate', 'revoke-intermediate'];
const SUBORDINATE_GAP = stream('ca.subordinate-gap');
const SUBORDINATE_FLOW = stream('ca.subordinate-flow');
const SUBORDINATE_NAMES = ['sign-subordinate', 'revoke-subordinate'] as const;
const MAX_COPY_SECS = 20;
const { superseded, cACompromise } = REVOCATION_REASONS;

/** The files that an operator has signed, and that no node has refused. */
const SIGNED = new WeakMap<Operator, Set<SignedFile>>();

export const planCaChanges: Planner = planOperations(GAP, FLOW, PLANNED);
export const planSubordinates: Planner = planOperations(SUBORDINATE_GAP, SUBORDINATE_FLOW, [
  ...SUBORDINATE_NAMES,
  'sign-subordinate',
]);

export const CA_ACTIONS: Omit<OperatorActions, 'name'> = {
  start: (operator) => {
    const { world } = operator;
    SIGNED.set(operator, new Set());
    if (!hasCaChanges(world.options)) return;
    // Clients cannot get past a revoked key alone, so operators also act during a permanent fault.
    world.schedule((world.options.safetySecs + 1) * SECOND, () => {
      if (world.phase === 'outage') finish(operator);
    });
    if (world.options.rekeySecs === 0) return;
    world.schedule(world.options.rekeySecs * SECOND, () => {
      if (world.phase === 'safety')
        open(operator, 0)?.addKey({ delayMs: PROPAGATION_MS, isLocal: false });
    });
  },
  operations: forAll(
    [...NAMES, ...SUBORDINATE_NAMES, 'withdraw-renewal'],
    (operator, { node, with: what }, name) => {
      const session = open(operator, node);
      const pick = Number(what['pick'] ?? 0);
      const isLocal = pick % 2 === 1;
      const newKey = { isLocal, delayMs: isLocal ? 0 : (pick % 3) * 8000 };
      if (name === 'renew-ca') session?.renew();
      else if (name === 'withdraw-renewal') session?.withdrawRenewal(pick);
      else if (name === 'switch-root') session?.switchRoot();
      else if (name === 'revoke-intermediate') session?.revoke(pick);
      else if (name === 'sign-subordinate') session?.signSubordinate(pick);
      else if (name === 'revoke-subordinate') session?.revokeSubordinate(pick);
      else session?.addKey(newKey, name === 'new-root', pick);
    },
  ),
  heal: finish,
};

function planOperations(gap: Stream, flow: Stream, names: readonly string[]): Planner {
  return planActs(
    ({ caChangesPerHour }) => caChangesPerHour,
    gap,
    (draws, { nodes }, count) => {
      const sequence = draws.sequence(flow, count);
      const node = sequence.below(nodes);
      const operation = sequence.pick(names);
      return { node, operation, with: { pick: sequence.below(1000) } };
    },
  );
}

/** Byzantine nodes could corrupt the JSON files. */
function open(operator: Operator, at: number): Session | undefined {
  const { nodes, options } = operator.world;
  return options.liars === 0 && hasCaChanges(options)
    ? new Session(operator, nodes[operator.member(at)]!)
    : undefined;
}

/** Follows the nodes' warnings until none is left. The liveness deadline bounds this. */
function finish(operator: Operator): void {
  const repaired = operator.world.cluster.filter((_, at) => open(operator, at)?.repair());
  // A held journal may yet bring back a revoked key.
  const { cluster, options } = operator.world;
  const mayHold = cluster.some(({ isUp, journal }) =>
    isUp ? journal?.held.some(({ isDormant }) => !isDormant) : options.journal === 1,
  );
  if (repaired.length > 0 || (mayHold && hasCaChanges(options)))
    operator.later(() => finish(operator));
}

/** One command on one node. */
class Session {
  readonly #operator: Operator;
  readonly #node: NodeView;
  readonly #view: CaView;
  readonly #signed: Set<SignedFile>;
  /** Names the file, and any key or certificate in it. */
  readonly #id: string;
  readonly #newest: ChainFile;
  readonly #isRevoked: boolean;

  constructor(operator: Operator, node: NodeView) {
    this.#operator = operator;
    this.#node = node;
    this.#view = viewFrom(node);
    this.#signed = SIGNED.get(operator)!;
    this.#id = `${Math.floor(operator.world.nowUs / 1000)}-${this.#signed.size}`;
    const { chain, revocation } = this.#view.keys.successors.at(-1) ?? this.#view.keys;
    this.#newest = this.#view.chains.get(chain.id)!;
    this.#isRevoked = revocation !== undefined;
  }

  renew(): void {
    if (!this.#isRevoked) this.#publish(this.#certify(keyOf(this.#newest)));
  }

  addKey(newKey: NonNullable<ChainFile['newKey']>, hasNewRoot = false, pick = 0): void {
    const key = `k${this.#id}`;
    const root = `r${this.#id}`;
    const file = { ...this.#certify(key), newKey };
    if (newKey.isLocal) this.#copyToAll(key, pick);
    const own = { ...file.path[0], parent: root };
    const cross = { key: root, serial: root, parent: file.path[0].parent };
    // A CA moves to one root at a time.
    const moves = hasNewRoot && file.path.length === 1;
    this.#publish(moves ? { ...file, path: [own, cross], alternate: [own] } : file);
  }

  /** Withdraws one of the last two renewals. */
  withdrawRenewal(pick: number): void {
    const renewals = [...this.#view.chains.values()]
      .filter(({ number, newKey, givenRoot }) => number > 0 && !newKey && !givenRoot)
      .sort((a, b) => b.number - a.number);
    const id = (renewals[pick % 2] ?? renewals[0])?.id;
    if (id === undefined) return;
    const { index } = this.#node;
    this.#operator.command(index, { kind: 'withdraw-from-ca', type: 'chain', id }, (reply) => {
      if (statusIn(reply) === 200)
        this.#operator.world.mark('a renewal of the CA was withdrawn', index);
    });
  }

  switchRoot(): void {
    const { path, alternate, notAfterMs } = this.#newest;
    if (alternate === undefined || this.#isRevoked) return;
    this.#publish({
      ...this.#nextChange(),
      notAfterMs,
      path: alternate,
      alternate: path,
      givenRoot: path[0].parent,
    });
  }

  /** Revokes the first certificate of one of the last two keys, or an intermediate of another CA. */
  revoke(pick: number): void {
    const { keys, chains } = this.#view;
    const { chain } = keys.successors.at(pick % 3 === 2 ? -2 : -1) ?? keys;
    const own = [...chains.values()].filter((file) => keyOf(file) === chain.key);
    const oldest = own.reduce((a, b) => (b.notAfterMs < a.notAfterMs ? b : a));
    const { parent, serial } = oldest.path[0];
    const reason = pick % 2 === 1 ? superseded : cACompromise;
    const entry = {
      parent,
      serial: pick % 5 === 4 ? this.#id : serial,
      reason,
      atMs: this.#nowMs(),
    };
    this.#signCrl(parent, [entry]);
    const { world } = this.#operator;
    world.schedule(world.nowUs + (3 + (pick % 7)) * SECOND, () => {
      if (world.phase === 'safety') new Session(this.#operator, this.#node).#replaceRevoked();
    });
  }

  /** Subjects and keys repeat, and a key may be one that a client has reported as compromised. */
  signSubordinate(pick: number): void {
    const [reported] = this.#node.disk.select({ kind: 'compromised-key', limit: 1 });
    const key = reported && pick % 3 === 0 ? reported.id : `subordinate-${pick % 5}`;
    const known = subordinatesOn(this.#node)?.subordinates;
    if (known?.isKeyRevoked(key)) return;
    const subordinate = {
      parent: this.#newest.path[0].parent,
      serial: `s${this.#id}`,
      key,
      subject: `CN=${pick % 2}`,
      notAfterMs: this.#nowMs() + (1 + (pick % 60)) * 1000,
      pem: 'subordinate',
    };
    const { index } = this.#node;
    const old = known?.all[pick % known.all.length];
    const id = old && subordinateId(old);
    // The operator names the predecessor at once, afterwards or never, or says that it is in use.
    const timing = (['at once', 'afterwards', 'never', 'undo'] as const)[(pick >> 1) % 4];
    const named = id !== undefined && timing === 'at once' && { replaces: id };
    const add = { kind: 'add-subordinate-ca', ca: CA, subordinate, ...named } as const;
    this.#operator.command(index, { kind: 'check-subordinate-ca', key });
    this.#operator.command(index, add, (reply) => {
      if (statusIn(reply) === 200) this.#operator.world.mark('a subordinate CA was signed', index);
      if (id === undefined || timing === 'at once' || timing === 'never') return;
      const successor = timing === 'undo' ? NO_SUCCESSOR : subordinateId(subordinate);
      this.#operator.command(index, { kind: 'replace-subordinate-ca', ca: CA, id, successor });
    });
  }

  revokeSubordinate(pick: number): void {
    const all = subordinatesOn(this.#node)?.subordinates.all;
    if (all === undefined) return;
    const { parent, serial } = all[pick % all.length]!;
    const reason = pick % 3 === 0 ? superseded : cACompromise;
    this.#signCrl(parent, [{ parent, serial, reason, atMs: this.#nowMs() }]);
  }

  /** Adds missing files, replaces a revoked key, or completes a CRL. False if all is well. */
  repair(): boolean {
    const { files, hierarchy, keys } = this.#view;
    const lost = [...this.#signed].filter(({ id }) => files.every((file) => file.id !== id));
    for (const file of lost) this.#publish(file);
    const awaitsCopy = keys.missing.length > 0;
    if (lost.length > 0 || awaitsCopy || this.#replaceRevoked()) return true;
    const incomplete = files.filter(isCrl).find(({ root }) => {
      return unlistedSerials(hierarchy.revokedBy(root), servedCrl(this.#view, root)).length > 0;
    });
    if (incomplete !== undefined) this.#signCrl(incomplete.root, []);
    return incomplete !== undefined;
  }

  #replaceRevoked(): boolean {
    if (this.#isRevoked) this.addKey({ delayMs: PROPAGATION_MS, isLocal: false });
    return this.#isRevoked;
  }

  #certify(key: string): ChainFile {
    const { path, alternate, notAfterMs } = this.#newest;
    const renewed = ([own, ...parents]: Path): Path => [
      { ...own, key, serial: this.#id },
      ...parents,
    ];
    return {
      ...this.#nextChange(),
      notAfterMs: notAfterMs + 1000,
      path: renewed(path),
      alternate: alternate && renewed(alternate),
    };
  }

  #nextChange(): Pick<ChainFile, 'id' | 'number' | 'atMs'> {
    const number =
      Math.max(0, ...this.#view.hierarchy.records.chains.map((each) => each.number)) + 1;
    return { id: this.#id, number, atMs: this.#nowMs() };
  }

  #signCrl(root: string, added: readonly CaRevocation[]): void {
    const { files, hierarchy } = this.#view;
    const number = Math.max(0, ...files.filter(isCrl).map((crl) => crl.number)) + 1;
    const signed = { node: this.#node.index, atUs: this.#operator.world.nowUs };
    this.#publish({
      id: this.#id,
      root,
      number,
      signed,
      revoked: hierarchy.revokedBy(root, added),
    });
  }

  #copyToAll(key: string, pick: number): void {
    const { world } = this.#operator;
    keyFilesOn(this.#node).add(key);
    for (const node of world.nodes) {
      const secs = 1 + ((pick + 7 * node.index) % MAX_COPY_SECS);
      world.schedule(world.nowUs + secs * SECOND, () => keyFilesOn(node).add(key));
    }
  }

  #publish(file: SignedFile): void {
    const records = newRecords(deriveRecords([file]), this.#view.hierarchy.records);
    this.#signed.add(file);
    const command = { kind: 'add-ca-file', ca: CA, pem: encodeFile(file), records } as const;
    this.#operator.command(this.#node.index, command, (reply) => {
      if (statusIn(reply) === 409) this.#signed.delete(file);
    });
  }

  #nowMs(): number {
    return Math.max(0, this.#node.now().wallMs);
  }
}
