// Builds a simulated node's CAs from its own disk and key files, and keeps them up to date, as
// server/features/ca/watch.ts does.

import { type CaKeys, Hierarchy } from '../../../core/features/ca/hierarchy.ts';
import { ca as caModule } from '../../../core/features/ca/module.ts';
import { type CaPolicy, defaultCa } from '../../../core/features/ca/policy.ts';
import {
  type CaRecords,
  mergeRecords,
  newRecords,
  readCaRecords,
} from '../../../core/features/ca/records.ts';
import { issuingFirst } from '../../../core/features/ca/rollover.ts';
import { keyStandings } from '../../../core/features/ca/standing.ts';
import {
  CA_SUBORDINATE,
  readSubordinates,
  Subordinates,
} from '../../../core/features/ca/subordinates.ts';
import { toBase64, toUtf8 } from '../../../core/lib/bytes.ts';
import { type Command, SCHEMA } from '../../../core/modules.ts';
import { SECOND } from '../../lib/clock.ts';
import type { Machine } from '../../world/machine.ts';
import type { Process } from '../../world/shell.ts';
import type { Policy } from '../../world/types.ts';
import type { NodeView } from '../../world/world.ts';
import {
  CA,
  type ChainFile,
  type CrlFile,
  caIdOf,
  chainRecord,
  deriveRecords,
  encodeChain,
  encodeFile,
  FIRST,
  filesIn,
  isChain,
  isCrl,
  keyFilesOn,
  keyOf,
  type Path,
  type SignedFile,
} from './files.ts';

export const CHECK_US: number = SECOND;

/** The CA as one node sees it. */
export interface CaView {
  readonly files: readonly SignedFile[];
  readonly chains: ReadonlyMap<string, ChainFile>;
  readonly stored: CaRecords;
  readonly hierarchy: Hierarchy;
  readonly keys: CaKeys;
}

export function viewFrom(node: NodeView): CaView {
  const rows = validRows(node, caModule.kinds);
  const files = filesIn(rows);
  const stored = readCaRecords(rows);
  const chains = new Map([FIRST, ...files.filter(isChain)].map((file) => [file.id, file]));
  const replicated = [...chains.values()].filter(({ newKey }) => newKey?.isLocal === false);
  const held = new Set([...[FIRST, ...replicated].map(keyOf), ...keyFilesOn(node)]);
  const hierarchy = new Hierarchy(mergeRecords(stored, deriveRecords(files)));
  const keys = hierarchy.keys(chainRecord(FIRST), ({ id, key }) => chains.has(id) && held.has(key));
  return { files, chains, stored, hierarchy, keys };
}

/** Undefined if the node has none. */
export function subordinatesOn(node: NodeView) {
  const all = readSubordinates(validRows(node, [CA_SUBORDINATE]));
  if (all.length === 0) return undefined;
  const { revocations } = viewFrom(node).hierarchy.records;
  return { subordinates: new Subordinates(all, revocations), revocations };
}

/** A node sets invalid rows aside, and so never builds its CA from them. */
function validRows({ disk }: NodeView, kinds: readonly { readonly name: string }[]) {
  return kinds
    .flatMap(({ name }) => disk.select({ kind: name, limit: Infinity }))
    .filter((row) => SCHEMA.invalid(row) === undefined);
}

export function servedCrl({ files, hierarchy }: CaView, root: string): CrlFile | undefined {
  const own = files.filter(isCrl).filter((file) => file.root === root);
  return hierarchy.preferredCrl(own.map((file) => ({ ...file, file, number: BigInt(file.number) })))
    ?.file;
}

/** The policy with all the node's keys. The issuing one comes first, and is in the CA's profiles. */
export function withCaKeys(policy: Policy, node: NodeView, view: CaView = viewFrom(node)): Policy {
  const { keyId } = defaultCa(policy);
  const standings = keyStandings(view.hierarchy, chainRecord(FIRST), view.keys);
  const issuers = standings.map(({ key, status, ...standing }) => {
    return {
      ...standing,
      id: caIdOf(key),
      keyId,
      ...(status === 'withdrawn' && { isWithdrawn: true }),
    };
  });
  return { ...withChains(policy, node, view), issuers };
}

function withChains(policy: Policy, node: NodeView, view: CaView): Policy {
  const { alternate: _, rootListDer: __, ...common } = defaultCa(policy);
  const [issuing, ...idle] = issuingFirst(view.keys, node.now().wallMs).map(
    ({ chain, revocation }): CaPolicy => {
      const { path, alternate } = view.chains.get(chain.id)!;
      const id = caIdOf(chain.key);
      const served = encodePath(path);
      const crl = servedCrl(view, path[0].parent);
      return {
        ...common,
        ...served,
        id,
        fullChainPem: served.chainPem + served.rootPem,
        validUntilMs: chain.notAfterMs,
        isRevoked: revocation !== undefined,
        ...(id !== CA && { successorOf: CA }),
        ...(alternate && { alternate: encodePath(alternate) }),
        ...(crl && { rootListDer: toBase64(toUtf8(encodeFile(crl))) }),
      };
    },
  );
  const profiles = new Map(policy.profiles);
  for (const [name, profile] of profiles) {
    if (!profile.terms.ca.startsWith(CA)) continue;
    profiles.set(name, { ...profile, terms: { ...profile.terms, ca: issuing!.id } });
  }
  const others = policy.cas.filter(({ id }) => !id.startsWith(CA));
  return { ...policy, profiles, cas: [issuing!, ...idle, ...others] };
}

/** Runs until the process ends. */
export function watchCa(running: Process, machine: Machine): void {
  let open = 0;
  const check = (): void => {
    const view = viewFrom(machine);
    const next = withChains(machine.policy, machine, view);
    if (JSON.stringify(next.cas) !== JSON.stringify(machine.policy.cas)) {
      machine.reload(withCaKeys(machine.policy, machine, view));
    }
    for (const command of open === 0 && machine.isReady ? reports(view) : []) {
      open++;
      running.later(0, () => running.host.command(command, () => open--));
    }
    running.later(CHECK_US, check);
  };
  running.later(CHECK_US, check);
}

function reports({ hierarchy, stored, keys }: CaView): readonly Command[] {
  const records = newRecords(hierarchy.records, stored);
  if (Object.values(records).some(({ length }) => length > 0))
    return [{ kind: 'add-ca-records', records }];
  const waiting = keys.successors.filter(({ local, isDistributed }) => local && !isDistributed);
  return waiting.map(({ ca, key }) => ({ kind: 'hold-ca-key', ca, key }));
}

function encodePath(path: Path): Pick<CaPolicy, 'chainPem' | 'rootPem'> {
  const { parent } = path.at(-1)!;
  return {
    chainPem: encodeChain(path),
    rootPem: encodeChain([{ key: parent, serial: parent, parent }]),
  };
}
