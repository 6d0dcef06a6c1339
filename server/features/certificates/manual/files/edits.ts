// Puts a renewed certificate and its key where the old ones are in a file.
// Invariant: only the certificate, its intermediates and its key change, and each keeps its format.

import { createPrivateKey } from 'node:crypto';
import { equalBytes } from '../../../../../core/lib/bytes.ts';
import type { Replacement } from '../../../../../io/files/replace.ts';
import {
  type Block,
  type CredentialFile,
  hasAnyKey,
  type Part,
  withParts,
} from '../../../../../io/pki/credential-file.ts';
import { fromPem } from '../../../../../io/pki/pem.ts';
import {
  type Certificate,
  isSelfIssued,
  parseCertificate,
} from '../../../../../io/pki/x509/certificate.ts';
import { readCaKey } from '../../../../../io/pki/x509/keys.ts';
import { isSignedBy } from '../../../../../io/pki/x509/signed-by.ts';
import { certificateIn, copiesOf, keysOf, possibleKeysOf } from './contents.ts';
import type { Issued } from './output.ts';

type Change = readonly [part: Part, blocks: readonly Block[]];

/** The formats that predate PKCS#8, which some programs still require. */
const LEGACY_FORMATS = [
  { label: 'RSA PRIVATE KEY', family: 'rsa:', type: 'pkcs1' },
  { label: 'EC PRIVATE KEY', family: 'ec:', type: 'sec1' },
] as const;

/** `isKeyFile`: the new key goes into this file. Otherwise a key that no longer fits is removed. */
export function renewedFile(
  file: CredentialFile,
  old: Certificate,
  issued: Issued,
  isKeyFile: boolean,
): Replacement {
  const chain = fromPem(issued.chainPem);
  const changes = new Map(copiesOf(old, file).flatMap((leaf) => chainChanges(file, leaf, chain)));
  // Only --key-out gets this far with an encrypted key.
  const oldKeys = isKeyFile ? possibleKeysOf(old, file) : keysOf(old, file);
  const keys = equalBytes(parseCertificate(chain[0]!.der).spki, old.spki) ? [] : oldKeys;
  for (const key of keys) {
    const blocks = isKeyFile ? [inFormat(key.label, issued.keyPem!)] : [];
    changes.set(key, blocks);
    const curve = file.parts[file.parts.indexOf(key) - 1];
    if (curve?.label === 'EC PARAMETERS' && !blocks.some((block) => contains(block, curve)))
      changes.set(curve, []);
  }
  if (isKeyFile && keys.length === 0) {
    const last = file.parts.at(-1)!;
    changes.set(last, [...(changes.get(last) ?? [last]), ...fromPem(issued.keyPem!)]);
  }
  return {
    path: file.path,
    content: withParts(file, changes),
    expected: file.bytes,
    becomesPrivate: isKeyFile && !hasAnyKey(file),
  };
}

function chainChanges(
  file: CredentialFile,
  leaf: Part,
  chain: readonly Block[],
): readonly Change[] {
  const isAmong = (blocks: readonly Block[], { der }: Block) =>
    blocks.some((each) => equalBytes(each.der, der));
  const issuers = issuersAfter(file, leaf);
  // Most programs read only one certificate from a DER file.
  const isLeafOnly = !file.isPem && issuers.length === 0;
  if (isLeafOnly || chain.slice(1).every((each) => isAmong(file.parts, each)))
    return [[leaf, chain.slice(0, 1)]];
  const replaced = issuers.filter(
    (each) => isAmong(chain, each) || !isSelfIssued(certificateIn(each)!),
  );
  return [[leaf, chain], ...replaced.map((part): Change => [part, []])];
}

/** The leaf's chain. After other text, such as OpenVPN's <ca>, a CA may be there to verify peers. */
function issuersAfter({ parts }: CredentialFile, leaf: Part): readonly Part[] {
  const issuers: Part[] = [];
  for (const part of parts.slice(parts.indexOf(leaf) + 1)) {
    if (part.preamble.replace(/\s|\\[rn]/g, '') !== '') break;
    const upper = certificateIn(part);
    if (upper && isSignedBy(certificateIn(issuers.at(-1) ?? leaf)!, upper)) issuers.push(part);
  }
  return issuers;
}

/** PKCS#8, unless `label` names another format that can hold this type of key. */
function inFormat(label: string, keyPem: string): Block {
  const format = LEGACY_FORMATS.find((each) => each.label === label);
  const key = readCaKey(keyPem);
  if (!format || !key.ok || !key.value.type.startsWith(format.family)) return fromPem(keyPem)[0]!;
  return { label, der: createPrivateKey(keyPem).export({ type: format.type, format: 'der' }) };
}

function contains(outer: Block, inner: Block): boolean {
  return Buffer.from(outer.der).includes(Buffer.from(inner.der));
}
