// What an operator who has read the manual expects of the CA after the steps so far.
// Invariant: `revoked` is what was done, and `stored` is what the databases still know of it.
// Never here: I/O.

import { type Certificate, isRoot } from './certificate.ts';

export interface Root {
  /** The certificate that clients installed. They keep it when the root is renewed. */
  readonly certificate: Certificate;
  readonly isImported: boolean;
  /** False with `pathlen:1`. */
  readonly canSignRoots: boolean;
  keyFile: string;
  passwordFile: string | undefined;
}

/** The part of the CA that is in the database. */
export interface Hierarchy {
  readonly issuer: Certificate;
  readonly root: Root;
  /** Set while certificates have a second chain, to the root before `root`. */
  readonly oldRoot?: Root | undefined;
  /** The default chain still leads to `oldRoot`. */
  readonly isMoving?: boolean;
}

/** The part of the CA that is in each node's files. */
export interface Protection {
  /** The operator's copy of the key password. */
  readonly passwordFile: string | undefined;
  readonly isInToken: boolean;
  readonly usesNextKeyFiles: boolean;
}

/** A host's certificate, as the clients that trust one root see it. */
export interface Path {
  readonly leaf: Certificate;
  readonly intermediates: readonly Certificate[];
  /** The host was offered this chain, but not by default. */
  readonly isAlternate: boolean;
  readonly root: Root;
}

export interface Administrator {
  readonly token: string;
  /** An ISO time just after it was created. */
  readonly since: string;
}

export interface Backup {
  readonly administrator: Administrator;
  readonly nodeName: string;
  readonly address: string;
  readonly hasCaFiles: boolean;
  readonly hierarchy: Hierarchy;
  readonly protection: Protection;
  readonly stored: ReadonlySet<Fact>;
  readonly revoked: ReadonlySet<string>;
}

/** Keys go by their identifier, and certificates by their serial number. */
export type Fact = `${'account' | 'certificate' | 'key' | 'revocation'} ${string}`;

export class Model {
  readonly first: Hierarchy;
  readonly roots: Root[];
  readonly retiredRoots = new Set<Root>();
  readonly intermediates = new Set<Certificate>();
  /** Serial numbers and key identifiers. */
  revoked = new Set<string>();
  hierarchy: Hierarchy;
  protection: Protection;
  nodeNames: readonly string[] = [];
  paths: Path[] = [];
  stored = new Set<Fact>();
  backup: Backup | undefined;
  /** The beginnings of the CRL URLs that an edit of the config file has left unserved. */
  readonly deadUrls = new Set<string>();
  /** These stay set, even if the edit is undone or the other nodes are removed. */
  isEdited = false;
  isClustered = false;
  hasSecondCa = false;
  hasUsedCrlPort = false;
  /** An accepted loss has left certificates in the database of which nothing is expected. */
  hasDroppedPaths = false;

  constructor(hierarchy: Hierarchy, protection: Protection) {
    this.first = hierarchy;
    this.roots = [hierarchy.root];
    this.hierarchy = hierarchy;
    this.protection = protection;
    this.useIssuer(hierarchy.issuer);
  }

  get hasFirstKey(): boolean {
    return this.hierarchy.issuer.keyId === this.first.issuer.keyId;
  }

  /** The issuer is revoked and has no successor, so orders fail. */
  get isHalted(): boolean {
    return this.revocationsOf([this.hierarchy.issuer]).length > 0;
  }

  /** Both roots have signed the intermediate, because the old one cannot sign the new one. */
  get hasTwoParents(): boolean {
    return this.hierarchy.oldRoot?.canSignRoots === false;
  }

  get hasLosses(): boolean {
    return this.paths.some((path) => this.dependsOnLostData(path));
  }

  /** The intermediates that the nodes know, and that are not revoked. */
  get validIntermediates(): readonly Certificate[] {
    return [...this.intermediates].filter((each) => {
      return this.stored.has(`certificate ${each.serial}`) && !this.revocationsOf([each]).length;
    });
  }

  /** For each name, the newest certificate that the nodes know and that is not itself revoked. */
  get pathsInUse(): readonly Path[] {
    const valid = this.#storedPaths.filter(({ leaf }) => !this.revoked.has(leaf.serial));
    return [...new Map(valid.map((path) => [path.leaf.name, path])).values()];
  }

  /** The revoked certificates that the nodes know, unless their key is revoked too. */
  get revokedPaths(): readonly Path[] {
    return this.#storedPaths.filter(({ leaf }) => {
      return this.revoked.has(leaf.serial) && !this.hasRevokedKey(leaf);
    });
  }

  get #storedPaths(): readonly Path[] {
    return this.paths.filter(({ leaf, isAlternate }) => {
      return !isAlternate && this.stored.has(`certificate ${leaf.serial}`);
    });
  }

  useIssuer(issuer: Certificate): void {
    this.hierarchy = { ...this.hierarchy, issuer };
    this.#addIssuer(issuer);
  }

  addPath([leaf, ...intermediates]: readonly Certificate[], root: Root, isAlternate = false): void {
    this.paths.push({ leaf: leaf!, intermediates, root, isAlternate });
    for (const { serial } of [leaf!, ...intermediates]) this.stored.add(`certificate ${serial}`);
    if (intermediates[0] !== undefined) this.#addIssuer(intermediates[0]);
  }

  /** A certificate that was not issued to a host, under an issuer that is known or never changes. */
  addLeaf(leaf: Certificate, intermediates: readonly Certificate[], root: Root): void {
    this.paths.push({ leaf, intermediates, root, isAlternate: false });
    this.stored.add(`certificate ${leaf.serial}`).add(`key ${leaf.parentKeyId}`);
  }

  /** The model cannot follow a restore across an edit, so the operator needs a new backup. */
  noteEdit(): void {
    this.isEdited = true;
    this.backup = undefined;
  }

  setServed(urlPrefix: string, isServed: boolean): void {
    if (isServed) this.deadUrls.delete(urlPrefix);
    else this.deadUrls.add(urlPrefix);
  }

  hasDeadUrl({ leaf, intermediates }: Path): boolean {
    return [leaf, ...intermediates].some(({ crlUrl }) => {
      return [...this.deadUrls].some((prefix) => crlUrl?.startsWith(prefix));
    });
  }

  revoke(serialOrKeyId: string): void {
    this.revoked.add(serialOrKeyId);
    this.stored.add(`revocation ${serialOrKeyId}`);
  }

  revocationsOf(chain: readonly Certificate[]): readonly Fact[] {
    const ids = chain.flatMap(({ serial, keyId }) => [serial, keyId]);
    return ids.filter((id) => this.revoked.has(id)).map((id) => `revocation ${id}` as const);
  }

  /** Its issuer's key was revoked, or all that key's certificates, as when their root is retired. */
  hasRevokedKey({ parentKeyId }: Certificate): boolean {
    const own = [...this.intermediates].filter(({ keyId }) => keyId === parentKeyId);
    return own.length > 0 && own.every((each) => this.revocationsOf([each]).length > 0);
  }

  /** A restore lost its issuer's key, one of its revocations, or a revoked key's certificate. */
  dependsOnLostData({ leaf, intermediates }: Path): boolean {
    const ofRevokedKeys = intermediates.filter(({ keyId }) => this.revoked.has(keyId));
    const facts: Fact[] = [
      `key ${leaf.parentKeyId}`,
      ...this.revocationsOf([leaf, ...intermediates]),
      ...ofRevokedKeys.map(({ serial }) => `certificate ${serial}` as const),
    ];
    return facts.some((fact) => !this.stored.has(fact));
  }

  parentOf({ parentKeyId }: Certificate): Root {
    return this.roots.find(({ certificate }) => certificate.keyId === parentKeyId)!;
  }

  /** The last database was replaced by an older one. */
  rollBack({ hierarchy, stored }: Pick<Backup, 'hierarchy' | 'stored'>): void {
    this.hierarchy = hierarchy;
    this.stored = new Set(stored);
  }

  /** Stops expecting anything of the chains that depend on lost data. */
  acceptLosses(): void {
    const { length } = this.#storedPaths;
    this.paths = this.paths.filter((path) => !this.dependsOnLostData(path));
    this.paths = this.paths.filter(({ intermediates }) => {
      return intermediates.every(({ serial }) => this.stored.has(`certificate ${serial}`));
    });
    this.hasDroppedPaths ||= this.#storedPaths.length < length;
  }

  /** Only the backup is left, so no node can know what happened after it. */
  startOver(backup: Backup): void {
    this.rollBack(backup);
    this.protection = backup.protection;
    this.revoked = new Set(backup.revoked);
    this.acceptLosses();
  }

  #addIssuer(issuer: Certificate): void {
    if (!isRoot(issuer)) this.intermediates.add(issuer);
    this.stored.add(`key ${issuer.keyId}`).add(`certificate ${issuer.serial}`);
  }
}
