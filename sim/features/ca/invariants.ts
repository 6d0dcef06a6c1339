// The invariants of CA rollover and of revoked intermediates, written from docs/topics/rollover.md and
// docs/internals/reference/ca.md. Misses: mistakes in parsing and verifying X.509, which the server does.

import type { CaPolicy } from '../../../core/features/ca/policy.ts';
import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import type { Checker, Observed } from '../../check/checker.ts';
import { peersIn } from '../../check/peers.ts';
import { storedBy } from '../../check/writes.ts';
import { isDisplaced } from '../../invariant/history.ts';
import type { NodeView, WorldView } from '../../world/world.ts';
import {
  type ChainFile,
  caIdOf,
  decodeChain,
  decodeFile,
  decodeText,
  encodeChain,
  FIRST,
  filesIn,
  hasCaChanges,
  isChain,
  isCrl,
  keyFilesOn,
  keyOf,
  type SignedFile,
} from './files.ts';
import { caChecker, type Judge, LAG_US, ownKeys, sentIn } from './knowledge.ts';

export function rollover(): Checker {
  const distributed = new Set<string>();
  const members: (readonly string[])[] = [];
  const latestMs: number[] = [];
  /** By node and key: since when the key should have been issuing. */
  const overdueUs = new Map<string, number>();
  const timing: Judge = ({ node, now, atUs }, { cas, sent, applied }, world) => {
    const [issuing, ...idle] = cas.map((ca) => ({ ...ca, file: introductionOf(ca, sent) }));
    const isDue = (file: ChainFile, ms: number): boolean =>
      file.atMs + (file.newKey?.delayMs ?? 0) <= ms &&
      (!file.newKey?.isLocal || distributed.has(keyOf(file)));
    const { id, file, isRevoked } = issuing!;
    if (idle.length > 0) world.judged();
    const replacesRevoked = idle.some((ca) => ca.isRevoked && ca.file.number <= file.number);
    if (!isDue(file, latestMs[node]!) && !replacesRevoked) return `issues from ${id} too early`;
    if (isRevoked && idle.some((ca) => !ca.isRevoked && ca.file.number > file.number))
      return `keeps the revoked ${id}`;
    const next = applied()
      .filter(isChain)
      .find((each) => {
        return (
          each.newKey?.isLocal === false && each.number > file.number && isDue(each, now.wallMs)
        );
      });
    const name = `${node} ${id}`;
    if (next === undefined) overdueUs.delete(name);
    else if (!overdueUs.has(name)) overdueUs.set(name, atUs);
    if (next === undefined || atUs <= overdueUs.get(name)! + LAG_US) return undefined;
    return `issues from ${id}, although ${keyOf(next)} is due`;
  };
  const judge: Judge = (step, known, world) => {
    const { node, now, effects } = step;
    latestMs[node] = Math.max(latestMs[node] ?? 0, now.wallMs);
    for (const effect of effects) if (effect.kind === 'members') members[node] = peersIn(effect);
    for (const key of distributedIn(step).filter((each) => !distributed.has(each))) {
      distributed.add(key);
      const peers = world.cluster.filter(({ id }) => members[node]?.includes(id));
      const lacking = peers.find((one) => !keyFilesOn(one).has(key) && !isDisplaced(one.id, world));
      if (lacking) return `switches to ${key}, which n${lacking.index} does not have`;
    }
    if (!known.isDue) return undefined;
    const absent = known.cas
      .map((ca) => introductionOf(ca, known.sent))
      .find((file) => {
        if (file.newKey?.isLocal) return !keyFilesOn(world.nodes[node]!).has(keyOf(file));
        return known.filesOn(node, Infinity).every(({ id }) => id !== file.id);
      });
    return absent ? `uses ${keyOf(absent)} without having it` : timing(step, known, world);
  };
  return {
    ...caChecker(
      'rollover',
      'a new CA key takes over when it is due, on the nodes that have it',
      judge,
    ),
    skipsIdleSteps: false,
    unsettled: (world) => {
      const { cluster, nodes } = world;
      const waiting = storedFiles({ cluster })
        .filter(isChain)
        .find((file) => file.newKey?.isLocal && !distributed.has(keyOf(file)));
      if (waiting === undefined) return undefined;
      // A member that is gone holds up a local key until it is removed.
      const isGone = (id: string): boolean => cluster.every((each) => each.id !== id);
      const lacksMember = cluster.length < nodes.length || members.flat().some(isGone);
      if (world.excused('unreachable-member', lacksMember)) return undefined;
      return {
        reason: `the CA key ${keyOf(waiting)} has not taken over`,
        records: [`ca-file/${waiting.id}`],
      };
    },
  };
}

export function revokedKeys(): Checker {
  return caChecker(
    'revoked-keys',
    'no node signs with a key that it knows to be revoked',
    ({ effects }, { cas, sent, applied, isDue }, world) => {
      const signing = effects.flatMap((effect) =>
        effect.kind === 'issue' ? [effect.request.ca] : [],
      );
      if (!isDue && signing.length === 0) return undefined;
      const known = compromisedIn(applied());
      if (known.size > 0) world.judged();
      const used = signing.find((id) => known.has(id));
      if (used !== undefined) return `signs with the revoked ${used}`;
      const compromised = compromisedIn(sent);
      const listed = serialsIn(sent);
      const wrong = cas.find(({ id, isRevoked, chainPem }) => {
        if (!isRevoked) return known.has(id);
        return !compromised.has(id) && !listed.includes(decodeChain(chainPem)[0]!.serial);
      });
      return wrong && `treats ${wrong.id} as ${wrong.isRevoked ? 'revoked' : 'valid'}`;
    },
  );
}

export function rootCrls(): Checker {
  const judge: Judge = (step, { cas, filesOn, applied, isDue }, world) => {
    for (const crl of sentIn(step).filter(isCrl)) {
      world.judged();
      const before = serialsIn(filesOn(crl.signed.node, crl.signed.atUs), crl.root);
      const dropped = before.find((serial) => !serialsIn([crl]).includes(serial));
      if (dropped !== undefined) return `gets a new CRL of ${crl.root} without ${dropped}`;
    }
    const crls = isDue ? applied().filter(isCrl) : [];
    for (const ca of crls.length > 0 ? cas : []) {
      const { root, serials } = servedBy(ca);
      const longer = crls.find((crl) => crl.root === root && crl.revoked.length > serials.length);
      if (longer) return `serves a shorter CRL of ${root} than ${longer.id}`;
    }
    return undefined;
  };
  return {
    ...caChecker('root-crls', "a root's CRL never loses an entry", judge),
    unsettled: (world) => {
      if (!hasCaChanges(world.options)) return undefined;
      const files = storedFiles(world);
      const behind = world.cluster.find(({ policy }) => {
        return ownKeys(policy)
          .map(servedBy)
          .some(({ root, serials }) =>
            serialsIn(files, root).some((each) => !serials.includes(each)),
          );
      });
      return (
        behind && {
          reason: `n${behind.index} serves an incomplete root CRL`,
          records: files.map(({ id }) => `ca-file/${id}`),
        }
      );
    },
  };
}

export function servedChains(): Checker {
  /** The IDs of the chains that an operator has tried to withdraw. */
  const withdrawn = new Set<string>();
  const checker = caChecker(
    'served-chains',
    'a node serves its latest chain, to a root that clients were given',
    ({ input, effects }, { cas, sent, applied, isDue }, world) => {
      if (input.kind === 'command' && input.command.kind === 'withdraw-from-ca')
        withdrawn.add(input.command.id);
      for (const effect of effects) {
        // An alternate chain exists for the clients that already trust another root.
        if (effect.kind !== 'respond' || effect.response.route === 'cert-alternate') continue;
        const { body } = effect.response;
        if (typeof body !== 'string' || !body.startsWith('-----BEGIN CERT')) continue;
        const error = chainError(body, sent);
        if (error !== undefined) return error;
      }
      for (const { id, chainPem, validUntilMs } of isDue ? cas : []) {
        world.judged();
        if (caIdOf(decodeChain(chainPem)[0]!.key) !== id)
          return `has another key's chain for ${id}`;
        const renewal = applied()
          .filter(isChain)
          .filter((file) => !withdrawn.has(file.id))
          .find((file) => caIdOf(keyOf(file)) === id && file.notAfterMs > validUntilMs);
        const error = renewal ? `ignores the renewal ${renewal.id}` : chainError(chainPem, sent);
        if (error !== undefined) return error;
      }
      return undefined;
    },
  );
  return {
    ...checker,
    unsettled: ({ cluster }) => {
      const stale = withdrawn.size > 0 ? cluster.find(servesWithdrawnChain) : undefined;
      return (
        stale && {
          reason: `n${stale.index} serves a withdrawn chain`,
          records: [...withdrawn].map((id) => `ca-chain/${id}`),
        }
      );
    },
  };
}

/** Switches of the root can repeat a path, so it counts only if all its files are withdrawn. */
function servesWithdrawnChain(node: NodeView): boolean {
  const chains = storedFiles({ cluster: [node] }).filter(isChain);
  return ownKeys(node.policy).some(({ chainPem }) => {
    const files = chains.filter(({ path }) => encodeChain(path) === chainPem);
    return (
      files.length > 0 &&
      files.every(({ id }) => node.disk.get('ca-chain', id)?.fields['withdrawn'])
    );
  });
}

function chainError(pem: string, sent: readonly SignedFile[]): string | undefined {
  const roots = [FIRST.path[0].parent, ...sent.filter(isChain).map(({ givenRoot }) => givenRoot)];
  const path = decodeChain(pem).filter(({ key, parent }) => key !== parent);
  const broken = path.find(({ parent }, at) =>
    at + 1 < path.length ? path[at + 1]!.key !== parent : !roots.includes(parent),
  );
  return broken && `serves a chain to ${broken.parent}, which clients cannot verify`;
}

/** The file that added this CA's key. */
function introductionOf({ id }: CaPolicy, sent: readonly SignedFile[]): ChainFile {
  return sent.filter(isChain).find((file) => file.newKey && caIdOf(keyOf(file)) === id) ?? FIRST;
}

function distributedIn(step: Observed<'step'>): readonly string[] {
  return storedBy(step)
    .filter(({ kind, fields }) => kind === 'ca-issuer' && 'distributed' in fields)
    .map(({ id }) => id.split('/')[1]!);
}

/** The IDs of the CAs that have a certificate which is revoked, other than as superseded. */
function compromisedIn(files: readonly SignedFile[]): ReadonlySet<string> {
  const entries = files.filter(isCrl).flatMap(({ revoked }) => revoked);
  const serials = new Set(
    entries.flatMap(({ serial, reason }) =>
      reason === REVOCATION_REASONS.superseded ? [] : [serial],
    ),
  );
  return new Set(
    files
      .filter(isChain)
      .filter(({ path }) => serials.has(path[0].serial))
      .map(keyOf)
      .map(caIdOf),
  );
}

function serialsIn(files: readonly SignedFile[], root?: string): readonly string[] {
  const crls = files.filter(isCrl).filter((crl) => root === undefined || crl.root === root);
  return crls.flatMap(({ revoked }) => revoked.map(({ serial }) => serial));
}

function servedBy({ chainPem, rootListDer = '' }: CaPolicy) {
  return {
    root: decodeChain(chainPem)[0]?.parent,
    serials: serialsIn(decodeFile(decodeText(rootListDer))),
  };
}

function storedFiles({ cluster }: Pick<WorldView, 'cluster'>): readonly SignedFile[] {
  return cluster.flatMap(({ disk }) => filesIn(disk.select({ kind: 'ca-file', limit: Infinity })));
}
