// Decides which of the journals on a host belong to a database's history. The database names its
// journal, and each journal records those that it has merged. docs/internals/reference/journal.md has the reasons.
// Invariant: a journal that may be another history's is held for an operator, and never replayed.
// Names decide only for a database that names no journal, and then only on a node without peers.

import { assert } from '../lib/assert.ts';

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
  readonly accepted: readonly J[];
  readonly possible: readonly J[];
  /** The database's stamps that no accepted journal includes. */
  readonly missing: readonly Version[];
  readonly isBehind: boolean;
}

/** A journal's `merged`, for lookups. */
interface Index {
  readonly merged: ReadonlySet<string>;
  /** By ID, how much it has of itself and of each ancestor. */
  readonly counts: ReadonlyMap<string, number>;
}

const INDEXES = new WeakMap<Candidate, Index>();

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
  const { owner: self, role } = node;
  const { named } = lineage;
  const { accepted, possible, missing, isBehind } = named
    ? findByAncestry(self, { ...lineage, named }, journals)
    : findByName(node, journals);
  // Replaying a version that a successor includes would bring back what an operator has forgotten.
  const replay = latestOf(accepted);
  const { undecided, dismissed } = findUndecided(self, replay, possible, journals);
  const holdsRemovals = named === undefined && role === 'founder';
  const hold = union([undecided, holdsRemovals ? replay : []]);
  const continued =
    named && replay.find((each) => each.place === 'own' && hasSameDatabase(self, each));
  const unused = journals.filter((each) => each !== continued && !hold.includes(each));
  const obsolete = unused.filter((each) => isAbandoned(self, each, replay));
  const isKept = (each: J | undefined): boolean => each === undefined || !obsolete.includes(each);
  assert([continued, ...hold].every(isKept), 'a held or continued journal must be kept');
  const isMissing = named !== undefined && missing.includes(named);
  // After a crash, the database's stamp is ahead of the file's.
  const included = [...replay, ...(named && !isMissing ? [named] : [])];
  const merged = union([
    ...replay.map((each) => each.merged),
    included.filter(({ journal }) => journal !== continued?.journal).map(versionText),
  ]);
  const absent = union([...replay.map((each) => each.missing), idsOf(missing)]);
  const isStillAbsent = (id: string): boolean => !idsOf(replay).includes(id);
  return {
    replay,
    holdsRemovals,
    hold,
    isBehind,
    isMissing,
    continued,
    obsolete,
    ancestry: { merged, missing: absent.filter(isStillAbsent), held: idsOf(hold), dismissed },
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
  const version = [versionText(journal)];
  return {
    merged: isMerged ? union([merged, journal.merged, version]) : merged,
    missing,
    held: held.filter((id) => id !== journal.journal),
    dismissed: isMerged ? dismissed : union([dismissed, version]),
  };
}

function findByAncestry<J extends Candidate>(
  self: Owner,
  { named, database, earlier }: Lineage & { readonly named: Version },
  journals: readonly J[],
): Found<J> {
  const isNamedBy = (stamp: Version, each: J): boolean => each.journal === stamp.journal;
  const filesOf = (stamp: Version) => latestOf(journals.filter((each) => isNamedBy(stamp, each)));
  const [file] = filesOf(named);
  const isCurrent = file?.boot === named.boot && file.count <= named.count;
  const source = database ?? file?.owner?.database;
  const locations = [self.database, source];
  const isLocal = ({ owner }: J) => owner !== undefined && locations.includes(owner.database);
  // If the node finds its own journal as it left it, a successor is more likely a rehearsal.
  const trusted = isCurrent && file.place === 'own' ? [] : journals.filter(isLocal);
  const accepted: J[] = [];
  const missing: Version[] = [];
  for (const stamp of [named, ...earlier]) {
    if (accepted.some((each) => includes(each, stamp))) continue;
    const found = [...filesOf(stamp), ...successorsOf(stamp, trusted, filesOf(stamp))];
    if (found.length === 0) missing.push(stamp);
    accepted.push(...found);
  }
  // The database has moved twice, or a rehearsal has used this node's settings. Its own journal may
  // have forgotten some of these entries, so it is held in their place.
  const own = journals.find((each) => each.place === 'own' && !isLocal(each));
  const isReplaced = (each: J): boolean =>
    own !== undefined && source !== self.database && supersedes(own, each);
  const line = idsOf([named, ...accepted]);
  const isRelativeOrNamesake = (each: J): boolean =>
    isNamesake(self, each) ||
    line.some((id) => countIn(each, id) >= 0 || [...each.missing, ...each.held].includes(id));
  // A test restore has its own database and settings, and must not disturb a node that is current.
  const looksLikeRehearsal = (each: J): boolean =>
    (isLocal(each) || hasSameSettings(self, each)) && follows(each, named);
  const isBehind =
    !isCurrent || source !== self.database || accepted.some((each) => !isNamedBy(named, each));
  return {
    accepted: [...new Set(accepted)].filter((each) => !isReplaced(each)),
    possible: journals.filter(isBehind ? isRelativeOrNamesake : looksLikeRehearsal),
    missing,
    isBehind,
  };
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
  const isTrustedByName = (each: J): boolean => {
    if (role === 'member' || each.place === 'moved' || held.includes(each)) return false;
    if (picked.some(({ dismissed }) => dismissed.includes(versionText(each)))) return false;
    // A founder's peers may share its directory, and will receive whatever it replays.
    return role === 'single' || (each.owner?.host === self.host && each.missing.length === 0);
  };
  const accepted = picked.filter(isTrustedByName);
  return { accepted, possible: namesakes, missing: [], isBehind: false };
}

/** The journals that may be of this history, but are neither replayed nor dismissed. */
function findUndecided<J extends Candidate>(
  self: Owner,
  replay: readonly J[],
  possible: readonly J[],
  journals: readonly J[],
) {
  const here = (list: readonly J[]) => list.filter((each) => hasSameDatabase(self, each));
  const own = journals.filter(
    (each) => each.place === 'own' || (each.place === 'moved' && isPredecessor(self, each)),
  );
  const dismissed = union([...replay, ...own, ...here(possible)].map((each) => each.dismissed));
  const unmerged = union([possible, own]).filter(
    (each) => !replay.some((other) => other === each || supersedes(other, each)),
  );
  // A rehearsal does not stand in for the journal that it has merged, because it may be discarded.
  const latest = union([latestOf(unmerged), latestOf(here(unmerged))]);
  const open = latest.filter((each) => !dismissed.includes(versionText(each)));
  const inherited = heldBy([...replay, ...open], journals).filter((each) => !replay.includes(each));
  return { undecided: union([open, inherited]), dismissed };
}

/** Whether a journal may be this node's, to judge by names alone. */
export function isNamesake(self: Owner, journal: Candidate): boolean {
  const { config, address } = journal.owner ?? self;
  return config === self.config || address === self.address || isPredecessor(self, journal);
}

/** Also true of a journal whose header is damaged. */
function hasSameDatabase(self: Owner, { owner = self }: Candidate): boolean {
  return owner.database === self.database;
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

/** Those of the journals that include the version, and are no forks. `files` have its own journal. */
function successorsOf<J extends Candidate>(
  version: Version,
  journals: readonly J[],
  files: readonly J[],
): readonly J[] {
  const heirs = journals.filter((each) => includes(each, version));
  const successors: J[] = [];
  // The newest first, which vouches for its ancestors: a container may have left hundreds.
  for (const heir of heirs.sort((a, b) => b.merged.length - a.merged.length)) {
    const isAncestor = successors.some((each) => supersedes(each, heir));
    if (isAncestor || !isFork(heir, [...files, ...journals])) successors.push(heir);
  }
  return successors;
}

/** Whether one of its ancestors went on without it. */
function isFork(journal: Candidate, others: readonly Candidate[]): boolean {
  const { counts } = indexOf(journal);
  return others
    .filter((other) => !includes(other, journal))
    .some((other) =>
      [...indexOf(other).counts].some(([id, count]) => count > (counts.get(id) ?? count)),
    );
}

/**
 * Whether a journal is merged, and no process can still be writing it. Another host's may be production's,
 * seen from a rehearsal, unless the node has since changed its host name again.
 */
function isAbandoned(self: Owner, journal: Candidate, replay: readonly Candidate[]): boolean {
  if (!hasSameDatabase(self, journal)) return false;
  // An equal copy may be the same file, seen through a link.
  const later = replay.filter((each) => versionText(each) !== versionText(journal));
  const successors = later.filter((each) => supersedes(each, journal));
  if (isPredecessor(self, journal)) return replay.includes(journal) || successors.length > 0;
  return successors.some(({ owner }) => owner?.host !== self.host);
}

function latestOf<J extends Candidate>(journals: readonly J[]): readonly J[] {
  return journals.filter((each) => !journals.some((other) => supersedes(other, each)));
}

function supersedes(journal: Candidate, other: Candidate): boolean {
  if (journal.journal !== other.journal) return indexOf(journal).merged.has(versionText(other));
  // One is a copy of the other's file.
  if (journal.count !== other.count) return journal.count > other.count;
  return journal.place === 'own' && other.place !== 'own';
}

function heldBy<J extends Candidate>(holders: readonly J[], journals: readonly J[]): readonly J[] {
  return journals.filter(({ journal }) => holders.some(({ held }) => held.includes(journal)));
}

function includes(journal: Candidate, version: Version): boolean {
  return countIn(journal, version.journal) >= version.count;
}

function countIn(journal: Candidate, id: string): number {
  return indexOf(journal).counts.get(id) ?? -1;
}

function indexOf(candidate: Candidate): Index {
  return INDEXES.getOrInsertComputed(candidate, ({ journal, count, merged }) => {
    const counts = new Map([[journal, count]]);
    for (const version of merged) {
      const [, id, text] = /^(\S+) \S*\/(\d+)$/.exec(version) ?? [];
      if (id !== undefined) counts.set(id, Math.max(Number(text), counts.get(id) ?? 0));
    }
    return { merged: new Set(merged), counts };
  });
}

function idsOf(versions: readonly Version[]): readonly string[] {
  return union([versions.map(({ journal }) => journal)]);
}

function union<T>(lists: readonly (readonly T[])[]): readonly T[] {
  return [...new Set(lists.flat())];
}
