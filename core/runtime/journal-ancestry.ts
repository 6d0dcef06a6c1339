// Decides which of the journals on a host belong to a database's history. The database names its
// journal, and each journal records those that it has merged. docs/internals/journal.md has the reasons.
// Invariant: a journal that may be another history's is held for an operator, and never replayed.
// Names decide only for a database that names no journal, and then only on a node without peers.

/** Who wrote a journal. The first three name its file. */
export interface Owner {
  readonly host: string;
  readonly config: string;
  readonly address: string;
  readonly database: string;
}

/** A journal up to one of its stamps. */
export interface Version {
  readonly journal: string;
  readonly boot: string;
  readonly count: number;
}

/** What a journal records about other journals. Versions are in the form of `versionText`. */
export interface Ancestry {
  /** The versions that it includes. */
  readonly merged: readonly string[];
  /** The IDs of the journals that it follows, but could not find. */
  readonly missing: readonly string[];
  /** The IDs of the journals that wait for a comparison with the database, or for an operator. */
  readonly held: readonly string[];
  /** The versions that were held, and are not to be held again. */
  readonly dismissed: readonly string[];
}

export interface Candidate extends Version, Ancestry {
  /** Undefined if its header is damaged. */
  readonly owner: Owner | undefined;
  /** `own`: it is in the file that this node writes. `moved`: it was moved out of such a file. */
  readonly place: 'own' | 'moved' | 'other';
}

export interface StartingNode {
  readonly owner: Owner;
  /** A `founder` is a cluster node whose settings name no peers and no existing cluster. */
  readonly role: 'single' | 'founder' | 'member';
}

/** What a database records about its journals. */
export interface Lineage {
  /** Its stamp. A database that is empty, or older than the journal, has none. */
  readonly named: Version | undefined;
  /** Its location when it was last used. */
  readonly database: string | undefined;
  /** Its earlier stamps, which the named journal may not include. */
  readonly earlier: readonly Version[];
}

export interface Choice<J extends Candidate> {
  readonly replay: readonly J[];
  /** Node removals are left out of the replay, so the replayed journals are also held. */
  readonly holdsRemovals: boolean;
  readonly hold: readonly J[];
  /** The database has moved, or has not reached the end of its journal and its successors. */
  readonly isBehind: boolean;
  /** The named journal is absent, and no successor includes it. */
  readonly isMissing: boolean;
  /** The journal whose ID the node keeps. Otherwise it starts a new one. */
  readonly continued: J | undefined;
  /** To delete once the node has written its journal. */
  readonly obsolete: readonly J[];
  /** To record in the node's journal. */
  readonly ancestry: Ancestry;
  /** To record in the database. */
  readonly earlier: readonly Version[];
}

/** The journals of a database's history, and those that may be. */
interface Found<J> {
  readonly sure: readonly J[];
  readonly doubtful: readonly J[];
  /** The database's stamps that none of the sure ones includes. */
  readonly missing: readonly Version[];
  readonly isBehind: boolean;
}

export const NO_ANCESTRY: Ancestry = { merged: [], missing: [], held: [], dismissed: [] };

/** A node that loses its journal at every start must not remember them all. */
const MAX_EARLIER = 16;

export function versionText({ journal, boot, count }: Version): string {
  return `${journal} ${boot}/${count}`;
}

/** `journals` are all those on the host that were written for the node's CA. */
export function chooseJournals<J extends Candidate>(
  node: StartingNode,
  lineage: Lineage,
  journals: readonly J[],
): Choice<J> {
  const { named } = lineage;
  const { sure, doubtful, missing, isBehind } = named
    ? findByAncestry(node.owner, { ...lineage, named }, journals)
    : findByName(node, journals);
  // Replaying a version that a successor includes would bring back what an operator has forgotten.
  const replay = latestOf(sure);
  const own = journals.filter(({ place }) => place === 'own');
  const dismissed = union([...replay, ...own].map((each) => each.dismissed));
  const unsettled = latestOf([...new Set([...replay, ...doubtful, ...own])]).filter(
    (each) => !replay.includes(each) && !dismissed.includes(versionText(each)),
  );
  const stillHeld = heldBy([...replay, ...unsettled], journals).filter(
    (each) => !replay.includes(each),
  );
  const holdsRemovals = named === undefined && node.role === 'founder';
  const hold = [...new Set([...unsettled, ...stillHeld, ...(holdsRemovals ? replay : [])])];
  const isHere = ({ owner = node.owner }: J): boolean => owner.database === node.owner.database;
  const continued = named && replay.find((each) => each.place === 'own' && isHere(each));
  const isMissing = named !== undefined && missing.includes(named);
  // After a crash, the database's stamp is ahead of the file's.
  const included = [...replay, ...(named && !isMissing ? [named] : [])];
  const merged = union([
    ...replay.map((each) => each.merged),
    included.filter(({ journal }) => journal !== continued?.journal).map(versionText),
  ]);
  const absent = union([...replay.map((each) => each.missing), idsOf(missing)]);
  return {
    replay,
    holdsRemovals,
    hold,
    isBehind,
    isMissing,
    continued,
    obsolete: journals
      .filter((each) => each !== continued && isHere(each) && !hold.includes(each))
      .filter(
        (each) => merged.includes(versionText(each)) && isAbandoned(node.owner, each, replay),
      ),
    ancestry: {
      merged,
      missing: absent.filter((id) => !idsOf(replay).includes(id)),
      held: idsOf(hold),
      dismissed,
    },
    // The node may never manage to write its new journal.
    earlier: [...missing, ...(continued ? [] : replay)]
      .slice(-MAX_EARLIER)
      .map(({ journal, boot, count }) => ({ journal, boot, count })),
  };
}

/** Whether this node has written the journal under another name, or before it lost its database. */
export function isPredecessor(self: Owner, { owner, place }: Candidate): boolean {
  if (owner === undefined) return place === 'own';
  return owner.host === self.host && owner.database === self.database;
}

/** The ancestry of a node's journal once it no longer holds `journal`, whether or not it includes it. */
export function afterRelease(ancestry: Ancestry, journal: Candidate, isMerged: boolean): Ancestry {
  const { merged, missing, held, dismissed } = ancestry;
  const versions = [...journal.merged, versionText(journal)];
  return {
    merged: isMerged ? union([merged, versions]) : merged,
    missing,
    held: held.filter((id) => id !== journal.journal),
    dismissed: isMerged ? dismissed : union([dismissed, versions]),
  };
}

function findByAncestry<J extends Candidate>(
  self: Owner,
  { named, database, earlier }: Lineage & { readonly named: Version },
  journals: readonly J[],
): Found<J> {
  const file = journals.find(({ journal }) => journal === named.journal);
  const isCurrent = file?.boot === named.boot && file.count <= named.count;
  const source = database ?? file?.owner?.database;
  const locations = [self.database, source];
  const local = journals.filter(({ owner }) => owner && locations.includes(owner.database));
  // If the node finds its own journal as it left it, a successor is more likely a rehearsal.
  const trusted = isCurrent && file.place === 'own' ? [] : local;
  const sure: J[] = [];
  const missing: Version[] = [];
  for (const stamp of [named, ...earlier]) {
    if (sure.some((each) => includes(each, stamp))) continue;
    const files = journals.filter(({ journal }) => journal === stamp.journal);
    const successors = trusted.filter(
      (each) => includes(each, stamp) && !isFork(each, [...files, ...local]),
    );
    if (files.length + successors.length === 0) missing.push(stamp);
    sure.push(...files, ...successors);
  }
  const line = idsOf([named, ...sure]);
  const isRelated = (each: J): boolean =>
    line.some((id) => countIn(each, id) >= 0 || [...each.missing, ...each.held].includes(id));
  const isBehind = !isCurrent || source !== self.database || sure.some((each) => each !== file);
  // A test restore has its own database and settings, and must not disturb a node that is current.
  const isDoubtful = (each: J): boolean =>
    isBehind
      ? isNamesake(self, each) || isRelated(each)
      : (local.includes(each) || hasSameSettings(self, each)) && follows(each, named);
  return { sure: [...new Set(sure)], doubtful: journals.filter(isDoubtful), missing, isBehind };
}

function findByName<J extends Candidate>(
  { owner: self, role }: StartingNode,
  journals: readonly J[],
): Found<J> {
  const namesakes = journals.filter((each) => isNamesake(self, each));
  const closest = namesakes.filter(
    ({ place, owner }) => place === 'own' || owner?.database === self.database,
  );
  const picked = latestOf(closest.length > 0 ? closest : namesakes);
  const held = heldBy(picked, journals);
  const isSure = (each: J): boolean => {
    if (role === 'member' || each.place === 'moved' || held.includes(each)) return false;
    if (picked.some(({ dismissed }) => dismissed.includes(versionText(each)))) return false;
    // A founder's peers may share its directory, and will receive whatever it replays.
    return role === 'single' || (each.owner?.host === self.host && each.missing.length === 0);
  };
  return { sure: picked.filter(isSure), doubtful: namesakes, missing: [], isBehind: false };
}

/** Whether a journal may be this node's, to judge by names alone. */
export function isNamesake(self: Owner, journal: Candidate): boolean {
  const { config, address } = journal.owner ?? self;
  return config === self.config || address === self.address || isPredecessor(self, journal);
}

function hasSameSettings(self: Owner, { owner }: Candidate): boolean {
  return owner?.config === self.config && owner.address === self.address;
}

/** Whether a journal began where this version ends, as far as it records. */
function follows(journal: Candidate, version: Version): boolean {
  const unmerged = [...journal.missing, ...journal.held, ...journal.dismissed];
  const names = [version.journal, versionText(version)];
  return includes(journal, version) || names.some((name) => unmerged.includes(name));
}

/** Whether one of its ancestors went on without it. */
function isFork(journal: Candidate, others: readonly Candidate[]): boolean {
  const counts = countsIn(journal);
  return others
    .filter((other) => !includes(other, journal))
    .some((other) => [...countsIn(other)].some(([id, count]) => count > (counts.get(id) ?? count)));
}

/**
 * Whether no process can still be writing a merged journal. Another host's may be that of production,
 * seen from a rehearsal, unless the node has since changed its host name again.
 */
function isAbandoned(self: Owner, journal: Candidate, replay: readonly Candidate[]): boolean {
  if (isPredecessor(self, journal)) return true;
  return replay.some((each) => each.owner?.host !== self.host && supersedes(each, journal));
}

function latestOf<J extends Candidate>(journals: readonly J[]): readonly J[] {
  return journals.filter((each) => !journals.some((other) => supersedes(other, each)));
}

function supersedes(journal: Candidate, other: Candidate): boolean {
  return journal.journal !== other.journal && journal.merged.includes(versionText(other));
}

function heldBy<J extends Candidate>(holders: readonly J[], journals: readonly J[]): readonly J[] {
  return journals.filter(({ journal }) => holders.some(({ held }) => held.includes(journal)));
}

function includes(journal: Candidate, version: Version): boolean {
  return countIn(journal, version.journal) >= version.count;
}

function countIn(journal: Candidate, id: string): number {
  return countsIn(journal).get(id) ?? -1;
}

/** By ID, how much it has of itself and of each ancestor. */
function countsIn({ journal, count, merged }: Candidate): ReadonlyMap<string, number> {
  const counts = new Map([[journal, count]]);
  for (const version of merged) {
    const [, id, text] = /^(\S+) \S*\/(\d+)$/.exec(version) ?? [];
    if (id !== undefined) counts.set(id, Math.max(Number(text), counts.get(id) ?? 0));
  }
  return counts;
}

function idsOf(versions: readonly Version[]): readonly string[] {
  return union([versions.map(({ journal }) => journal)]);
}

function union(lists: readonly (readonly string[])[]): readonly string[] {
  return [...new Set(lists.flat())];
}
