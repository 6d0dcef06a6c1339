// What an operator who has read the manual expects of the CA after the steps so far.
// Invariant: `revoked` is exactly what must be withdrawn, and `stored` is what the databases still have.
// Never here: I/O.

import type { SigningKey } from '../rig/signing-key.ts';
import { type Certificate, isRoot } from './certificate.ts';

export const SECOND_CA = {
  id: 'lab',
  key_file: 'data/lab/key.pem',
  cert_file: 'data/lab/cert.pem',
  require_profile: false,
};
export const SECOND_CA_PATH: string = `/ca/${SECOND_CA.id}/`;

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
  readonly isAlternate?: boolean;
  /** Set for ACME, where a name can move to another account. */
  readonly account?: string;
  readonly root: Root;
}

export interface Administrator {
  readonly token: string;
  /** An ISO time just after it was created. */
  readonly since: string;
}

/** A node, as the holder of a credential reaches it. */
export interface Endpoint {
  readonly origin: string;
  admin(path: string, token: string): Promise<Response>;
}

export interface Credential {
  readonly type: 'token' | 'EAB key' | 'account key';
  readonly id: string;
  /** An operator's name, an EAB key's ID or an account's URL. A replacement has the same. */
  readonly holder: string;
  /** Set for an account key. */
  readonly key?: SigningKey;
  /** Resolves to the HTTP status. */
  readonly use: (node: Endpoint) => Promise<number>;
}

export interface Backup {
  readonly administrator: Administrator;
  readonly nodeName: string;
  readonly address: string;
  readonly hasCaFiles: boolean;
  readonly hasDataLoss: boolean;
  readonly hierarchy: Hierarchy;
  readonly protection: Protection;
  readonly stored: ReadonlySet<Fact>;
  readonly revoked: ReadonlySet<string>;
}

/** Keys and nodes go by their ID, and certificates by their serial number. */
export type Fact = `${'account' | 'certificate' | 'credential' | 'key' | 'node'} ${string}`;

/** `H` is the type of the holders, which themselves depend on the model. */
export class Model<H = unknown> {
  readonly first: Hierarchy;
  readonly roots: Root[];
  readonly intermediates = new Set<Certificate>();
  /**
   * Serial numbers, the IDs of keys, credentials and nodes, `key of SERIAL`, `recall of SERIAL` and
   * `access of HOLDER`.
   */
  revoked = new Set<string>();
  hierarchy: Hierarchy;
  protection: Protection;
  nodeNames: readonly string[] = [];
  readonly holders: H[] = [];
  /** The codes that any node reported at the last check. */
  findings: ReadonlySet<string> = new Set();
  /** The codes of the findings that the judge's own requests have caused. */
  readonly provoked = new Set<string>();
  paths: Path[] = [];
  credentials: Credential[] = [];
  stored = new Set<Fact>();
  backup: Backup | undefined;
  hasStandby = false;
  /** The only node has lost certificates, and the operator has not accepted that. */
  hasDataLoss = false;
  /** The ports and paths of the CRL URLs that an edit of the config file has left unserved. */
  readonly deadUrls = new Set<string>();
  /** These stay set, even if the edit is undone or the other nodes are removed. */
  isEdited = false;
  isClustered = false;
  secondRoot: Root | undefined;
  hasUsedCrlPort = false;
  /** A restore without the journal has left certificates in the database of which nothing is expected. */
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

  get servesSecondCa(): boolean {
    return this.secondRoot !== undefined && !this.deadUrls.has(SECOND_CA_PATH);
  }

  /** Both roots have signed the intermediate, because the old one cannot sign the new one. */
  get hasTwoParents(): boolean {
    return this.hierarchy.oldRoot?.canSignRoots === false;
  }

  /** Replacements that a restore has lost. Their operators are locked. */
  get lostTokens(): readonly Credential[] {
    return this.credentials.filter((each) => {
      const isLost = !this.stored.has(`credential ${each.id}`) && !this.revoked.has(each.id);
      return each.type === 'token' && isLost && this.knowsHolderOf(each);
    });
  }

  /** The intermediates that the nodes know, and that are not revoked. */
  get validIntermediates(): readonly Certificate[] {
    return [...this.intermediates].filter((each) => {
      return this.stored.has(`certificate ${each.serial}`) && !this.revocationsOf([each]).length;
    });
  }

  /** For each account and name, the newest certificate that the nodes know and that is not itself revoked. */
  get pathsInUse(): readonly Path[] {
    const valid = this.#storedPaths.filter(({ leaf }) => !this.revoked.has(leaf.serial));
    return [...new Map(valid.map((path) => [`${path.account} ${path.leaf.name}`, path])).values()];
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

  /** The root of a new certificate's default chain, and that of its alternate. */
  rootsFor(isSecondCa = false): readonly [Root, ...Root[]] {
    const { root, oldRoot, isMoving } = this.hierarchy;
    if (isSecondCa) return [this.secondRoot!];
    if (oldRoot === undefined) return [root];
    return isMoving ? [oldRoot, root] : [root, oldRoot];
  }

  addPath(
    [leaf, ...intermediates]: readonly Certificate[],
    root: Root,
    about: Pick<Path, 'isAlternate' | 'account'> = {},
  ): void {
    this.paths.push({ leaf: leaf!, intermediates, root, ...about });
    for (const { serial } of [leaf!, ...intermediates]) this.stored.add(`certificate ${serial}`);
    this.stored.add(`key ${leaf!.parentKeyId}`);
    if (intermediates[0] !== undefined) this.#addIssuer(intermediates[0]);
  }

  addCredential(credential: Credential): void {
    this.credentials.push(credential);
    this.stored.add(`credential ${credential.id}`);
  }

  accepts({ id }: Credential): boolean {
    return this.stored.has(`credential ${id}`) && !this.revoked.has(id);
  }

  knowsHolderOf({ holder }: Credential): boolean {
    return this.credentials.some((each) => {
      return each.holder === holder && this.stored.has(`credential ${each.id}`);
    });
  }

  /** The model cannot follow a restore across an edit, so the operator needs a new backup. */
  noteEdit(): void {
    this.isEdited = true;
    this.backup = undefined;
  }

  /** A node has rightly refused one of the judge's requests. */
  noteDenial(): void {
    this.provoked.add('requests-denied').add('unknown-accounts');
  }

  setServed(urlPart: string, isServed: boolean): void {
    if (isServed) this.deadUrls.delete(urlPart);
    else this.deadUrls.add(urlPart);
  }

  hasDeadUrl({ leaf, intermediates }: Path): boolean {
    return [leaf, ...intermediates].some(({ crlUrl }) => {
      return [...this.deadUrls].some((part) => crlUrl?.includes(part));
    });
  }

  revoke(id: string): void {
    this.revoked.add(id);
  }

  revocationsOf(chain: readonly Certificate[]): readonly string[] {
    return chain
      .flatMap(({ serial, keyId }) => [serial, keyId])
      .filter((id) => this.revoked.has(id));
  }

  /** Its issuer's key was revoked, or all that key's certificates, as when their root is retired. */
  hasRevokedKey({ parentKeyId }: Certificate): boolean {
    const own = [...this.intermediates].filter(({ keyId }) => keyId === parentKeyId);
    return own.length > 0 && own.every((each) => this.revocationsOf([each]).length > 0);
  }

  parentOf({ parentKeyId }: Certificate): Root {
    return this.roots.find(({ certificate }) => certificate.keyId === parentKeyId)!;
  }

  /** The last database was replaced by an older one. The journal has the CA, and all of `revoked`. */
  rollBack(older: ReadonlySet<Fact>): void {
    const known = this.#storedPaths;
    this.stored = new Set([...older, ...this.#caFacts]);
    this.hasDataLoss = known.some(({ leaf }) => !this.stored.has(`certificate ${leaf.serial}`));
  }

  /** Whether the CA has had no new key, certificate or root since the backup. */
  hasSameCa({ hierarchy, stored }: Backup): boolean {
    const names = ['root', 'oldRoot', 'isMoving'] as const;
    const hasSameRoots = names.every((name) => hierarchy[name] === this.hierarchy[name]);
    return hasSameRoots && this.#caFacts.every((fact) => stored.has(fact));
  }

  /** Of the withdrawals after the backup, only revocations of CA and lost certificates stay. */
  forget(backup: Backup): void {
    const lost = this.paths
      .map(({ leaf }) => leaf.serial)
      .filter((serial) => !backup.stored.has(`certificate ${serial}`))
      .flatMap((serial) => [serial, `key of ${serial}`])
      .filter((id) => this.revoked.has(id));
    const kept = [...this.revocationsOf([...this.intermediates]), ...lost];
    this.#rewind(backup);
    for (const id of kept) this.revoke(id);
  }

  /** Only the backup is left, so no node can know what happened after it. */
  startOver(backup: Backup): void {
    this.hierarchy = backup.hierarchy;
    this.protection = backup.protection;
    this.hasDataLoss = backup.hasDataLoss;
    this.stored = new Set(backup.stored);
    this.#rewind(backup);
    const { length } = this.#storedPaths;
    this.paths = this.paths.filter(({ leaf, intermediates }) => {
      const serials = intermediates.map(({ serial }) => `certificate ${serial}` as const);
      return [`key ${leaf.parentKeyId}` as const, ...serials].every((fact) =>
        this.stored.has(fact),
      );
    });
    this.hasDroppedPaths ||= this.#storedPaths.length < length;
  }

  /** The keys and certificates of the CA itself that the nodes have. */
  get #caFacts(): readonly Fact[] {
    const issuers = [this.first.issuer, ...this.intermediates];
    const chains = this.paths.flatMap(({ intermediates }) => intermediates);
    return [...issuers, ...chains]
      .flatMap(({ keyId, serial }): Fact[] => [`key ${keyId}`, `certificate ${serial}`])
      .filter((fact) => this.stored.has(fact));
  }

  #rewind({ revoked, stored }: Backup): void {
    this.revoked = new Set(revoked);
    // The others are refused, and no longer lock their operator.
    this.credentials = this.credentials.filter(({ id }) => stored.has(`credential ${id}`));
  }

  #addIssuer(issuer: Certificate): void {
    if (!isRoot(issuer)) this.intermediates.add(issuer);
    this.stored.add(`key ${issuer.keyId}`).add(`certificate ${issuer.serial}`);
  }
}
