// A relying party for Merkle Tree certificates. Its trust anchor is the certificate of a log's CA.
// Any other certificate must prove that this CA logged it, or is rejected with the section that it
// violates.
// Invariant: an independent check of the product, written from draft-ietf-plants-merkle-tree-certs
// (MTC) and c2sp.org/mtc-tlog alone, so it must never import from core/, io/ or server/.
// Never here: what the log serves (tiled-log.ts).

import {
  type Cosigner,
  demand,
  isCosigned,
  leafHash,
  nodeHash,
  type Subtree,
  sha256,
} from './tiled-log.ts';
import {
  bytesOf,
  type Element,
  type Fields,
  integer,
  isAlgorithm,
  isTrue,
  objectId,
  only,
  parts,
  readCertificate,
  relativeId,
} from './x509-reader.ts';

export interface Authority {
  /** Its trust anchor ID, as in `32473.1`. */
  readonly id: string;
  readonly cosigner: Cosigner;
  readonly minSerial: bigint;
  readonly maxSerial: bigint;
  /** Its log 1 is at `<prefix>/1`. */
  readonly prefix: string;
}

/** An entry, and the tree that its CA has signed with it. */
export interface Logged extends Subtree {
  readonly log: number;
  readonly index: number;
}

const ENTERPRISES = '1.3.6.1.4.1';
/** Some are temporary values for early implementations, until the draft is assigned its own. */
const ID = {
  mtcProof: `${ENTERPRISES}.44363.47.0`,
  trustAnchorId: `${ENTERPRISES}.44363.47.1`,
  mtcAuthority: `${ENTERPRISES}.44363.47.2`,
  prefixUrl: `${ENTERPRISES}.64829.2.1`,
  sha256: '2.16.840.1.101.3.4.2.1',
  mlDsa44: '2.16.840.1.101.3.4.3.17',
  unsigned: '1.3.6.1.5.5.7.6.36',
  subjectKey: '2.5.29.14',
  keyUsage: '2.5.29.15',
  alternativeNames: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  extendedKeyUsage: '2.5.29.37',
} as const;
const UNDERSTOOD = new Set<string>([
  ...[ID.keyUsage, ID.alternativeNames, ID.basicConstraints, ID.extendedKeyUsage],
]);
const UTF8_STRING = 0x0c;
const IA5_STRING = 0x16;
const KEY_CERT_SIGN = 0x04;

/** MTC, Representing Certification Authorities; mtc-tlog, Parameters. */
export function readAuthority(der: Buffer, nowMs: number = Date.now()): Authority {
  const section = 'MTC, Representing Certification Authorities';
  const { algorithm, subject, publicKey, extensions, signature } = readCertificate(der, nowMs);
  const isUnsigned = isAlgorithm(algorithm, ID.unsigned) && signature.length === 0;
  demand(isUnsigned, `${section}: it is not an unsigned certificate (RFC 9925)`);
  const id = trustAnchorIdIn(subject);
  const [keyAlgorithm, key] = parts(publicKey);
  demand(isAlgorithm(keyAlgorithm, ID.mlDsa44), 'mtc-tlog, Cosigners: no ML-DSA-44 key');
  checkUsage(extensions, id);

  const parameters = extensions.get(ID.mtcAuthority);
  demand(parameters?.isCritical, `${section}: no critical id-pe-mtcCertificationAuthority`);
  const [logHash, sigAlg, min, max, ...surplus] = parts(only(parameters.value));
  demand(isAlgorithm(logHash, ID.sha256), 'mtc-tlog, Parameters: the hash is not SHA-256');
  demand(isAlgorithm(sigAlg, ID.mlDsa44), 'mtc-tlog, Cosigners: no ML-DSA-44 signatures');
  demand(surplus.length === 0, `${section}: MTCCertificationAuthority has a fifth field`);
  const prefix = extensions.get(ID.prefixUrl);
  demand(prefix && !prefix.isCritical, 'mtc-tlog, Parameters: no CA prefix URL, or critical');
  const url = only(prefix.value);
  demand(url.tag === IA5_STRING, 'mtc-tlog, Parameters: the CA prefix URL is no IA5String');
  return {
    id,
    cosigner: { name: `oid/${ENTERPRISES}.${id}`, publicKey: bytesOf(key) },
    minSerial: integer(min),
    maxSerial: integer(max),
    prefix: url.content.toString('latin1'),
  };
}

function checkUsage(extensions: Fields['extensions'], id: string): void {
  const section = 'MTC, Representing Certification Authorities';
  const valueOf = (name: string): Element | undefined => {
    const extension = extensions.get(name);
    return extension && only(extension.value);
  };
  const usage = valueOf(ID.keyUsage)?.content[1] ?? 0;
  demand(usage & KEY_CERT_SIGN, `${section}: the key usage lacks keyCertSign`);
  const constraints = valueOf(ID.basicConstraints);
  demand(constraints && isTrue(parts(constraints)[0]), `${section}: it is not that of a CA`);
  const key = valueOf(ID.subjectKey);
  demand(!key || relativeId(key.content) === id, `${section}: the key identifier is not the ID`);
}

/** MTC, Certification Authority Identifiers: a name that is an ID. */
function trustAnchorIdIn(name: Element): string {
  const attributes = parts(name).flatMap(parts);
  const [type, value] = attributes.length === 1 ? parts(attributes[0]!) : [];
  const isId = type && objectId(type) === ID.trustAnchorId && value?.tag === UTF8_STRING;
  demand(isId, 'MTC, Certification Authority Identifiers: the name is no trust anchor ID');
  return value.content.toString();
}

/** mtc-tlog, Serving Issuance Logs: what the checkpoints of a log begin with. */
export function originOf({ cosigner }: Authority, log: number): string {
  return `${cosigner.name}.0.${log}`;
}

/** MTC, Verifying Certificate Signatures, with the CA as the only required cosigner. */
export function verifyCertificate(
  der: Buffer,
  authority: Authority,
  nowMs: number = Date.now(),
): Logged {
  const section = 'MTC, Verifying Certificate Signatures';
  const fields = readCertificate(der, nowMs);
  const { algorithm, issuer, serial, extensions } = fields;
  demand(isAlgorithm(algorithm, ID.mtcProof), `${section}: the algorithm is not id-alg-mtcProof`);
  demand(trustAnchorIdIn(issuer) === authority.id, 'RFC 5280 §6.1.3: the issuer is another CA');
  const strange = [...extensions].find(([id, { isCritical }]) => isCritical && !UNDERSTOOD.has(id));
  demand(!strange, `RFC 5280 §4.2: the critical extension ${strange?.[0]} is unknown`);
  const isRevoked = serial < authority.minSerial || serial > authority.maxSerial;
  demand(!isRevoked, `MTC, Revoked Ranges: the CA never gives the serial number ${serial}`);
  const log = Number(serial >> 48n);
  const index = Number(serial & 0xffff_ffff_ffffn);
  demand(log > 0 && log <= 0xffff, `${section}: there is no log ${log}`);

  const { start, end, path, signatures, ...proof } = readProof(fields.signature);
  const leaf = leafHash(entryOf(fields, proof.extensions));
  const subtree = { start, end, hash: provenHash(index, leaf, { start, end, path }) };
  const signature = signatures.get(authority.id);
  demand(signature, 'MTC, Trusted Cosigners: the CA has not signed');
  const isSigned = isCosigned(authority.cosigner, originOf(authority, log), subtree, signature);
  demand(isSigned, 'MTC, Signature Format: the CA has signed another subtree');
  return { ...subtree, log, index };
}

/** MTC, Log Entries: the log entry for this certificate. */
function entryOf(fields: Fields, extensions: Buffer): Buffer {
  const { version, issuer, validity, subject, publicKey, rest } = fields;
  const keyAlgorithm = parts(publicKey)[0]!;
  return Buffer.concat([
    ...[extensions, Buffer.of(0, 1)],
    ...[version, issuer, validity, subject, keyAlgorithm].map(({ encoded }) => encoded),
    ...[Buffer.of(0x04, 32), sha256(publicKey.encoded)],
    ...rest.map(({ encoded }) => encoded),
  ]);
}

interface Proof {
  readonly start: number;
  readonly end: number;
  readonly path: readonly Buffer[];
}

/** MTC, Evaluating a Subtree Inclusion Proof: the hash that the subtree must have. */
export function provenHash(index: number, leaf: Buffer, { start, end, path }: Proof): Buffer {
  const section = 'MTC, Evaluating a Subtree Inclusion Proof';
  let width = 1;
  while (width < end - start) width *= 2;
  const isInside = start % width === 0 && start <= index && index < end;
  demand(isInside, `${section}: entry ${index} is in no subtree from ${start} to ${end}`);
  let node = BigInt(index - start);
  let last = BigInt(end - start - 1);
  let hash = leaf;
  for (const sibling of path) {
    demand(last > 0n, `${section}: the proof is too long`);
    if ((node & 1n) === 1n || node === last) {
      hash = nodeHash(sibling, hash);
      for (; (node & 1n) === 0n; node >>= 1n) last >>= 1n;
    } else {
      hash = nodeHash(hash, sibling);
    }
    node >>= 1n;
    last >>= 1n;
  }
  demand(last === 0n, `${section}: the proof is too short`);
  return hash;
}

/** MTC, Certificate Format: the MTCProof, which takes the place of the signature. */
function readProof(bytes: Buffer) {
  const section = 'MTC, Certificate Format';
  const [listed, subtree] = vectorIn(bytes, 2);
  demand(subtree.length >= 12, `${section}: there is no subtree`);
  const [hashes, afterHashes] = vectorIn(subtree.subarray(12), 2);
  demand(hashes.length % 32 === 0, `${section}: the inclusion proof ends within a hash`);
  const [signed, surplus] = vectorIn(afterHashes, 2);
  demand(surplus.length === 0, `${section}: bytes follow the MTCProof`);

  for (let [rest, before] = [listed, -1]; rest.length > 0;) {
    demand(rest.length >= 4, 'MTC, Log Entries: an extension is cut');
    const type = rest.readUInt16BE();
    demand(type > before, 'MTC, Log Entries: the extensions are not in order');
    [rest, before] = [vectorIn(rest.subarray(2), 2)[1], type];
  }
  const signatures = new Map<string, Buffer>();
  for (let [rest, before] = [signed, Buffer.alloc(0) as Buffer]; rest.length > 0;) {
    const [cosigner, afterCosigner] = vectorIn(rest, 1);
    const [signature, next] = vectorIn(afterCosigner, 2);
    const order = cosigner.length - before.length || cosigner.compare(before);
    demand(order > 0, `${section}: the cosigners are not in order`);
    signatures.set(relativeId(cosigner), signature);
    [rest, before] = [next, cosigner];
  }
  return {
    extensions: bytes.subarray(0, 2 + listed.length),
    start: subtree.readUIntBE(0, 6),
    end: subtree.readUIntBE(6, 6),
    path: Array.from({ length: hashes.length / 32 }, (_, at) =>
      hashes.subarray(32 * at, 32 * at + 32),
    ),
    signatures,
  };
}

/** RFC 8446 §3.4: reads a vector with a length prefix of this size, and returns it and the rest. */
function vectorIn(bytes: Buffer, lengthBytes: number): readonly [content: Buffer, rest: Buffer] {
  const isComplete = bytes.length >= lengthBytes;
  const end = isComplete ? lengthBytes + bytes.readUIntBE(0, lengthBytes) : Number.NaN;
  demand(end <= bytes.length, 'RFC 8446 §3.4: a vector is cut');
  return [bytes.subarray(lengthBytes, end), bytes.subarray(end)];
}
