// Verifies a mail's DKIM signatures (RFC 6376, RFC 8301, RFC 8463).
// Invariant: a signature counts only if it is by exactly the requested domain and covers the whole
// body, the From header and the Subject header.

import { createHash, createPublicKey, type KeyObject, verify } from 'node:crypto';
import { errorMessage } from '../../../../core/lib/errors.ts';
import { ownValue } from '../../../../core/lib/json.ts';
import { NoSuchRecord, type Resolver } from '../../../../io/dns/resolver.ts';
import { quoted } from './failure.ts';
import type { Entity, HeaderField } from './mail-message.ts';

/** Why verification failed. `mayPass`: the cause is DNS, so a later retry may succeed. */
export interface DkimFailure {
  readonly reason: string;
  readonly mayPass?: true;
}

type Tags = ReadonlyMap<string, string>;
type Canonical = (text: string) => string;

/** The maximum number of signatures checked per mail, since each costs a DNS query. */
const MAX_SIGNATURES = 5;
const WANTED = ['v', 'a', 'b', 'bh', 'd', 'h', 's'];
/** The header fields that a signature on a challenge reply must cover. */
const COVERED = ['from', 'subject'];
const ALGORITHMS: ReadonlyMap<string, string> = new Map([
  ['rsa-sha256', 'rsa'],
  ['ed25519-sha256', 'ed25519'],
]);
/** §3.4 */
const CANONICALIZATIONS: Record<string, { header: Canonical; body: Canonical }> = {
  simple: { header: (raw) => raw, body: (body) => `${withoutEmptyEnd(body)}\r\n` },
  relaxed: { header: relaxedField, body: relaxedBody },
};
/** Each signed name is looked up among all header fields. */
const MAX_SIGNED_FIELDS = 1000;
/** Enough for RSA with 16,384 bits. Node.js takes quadratic time to decode a long exponent. */
const MAX_KEY_BYTES = 2200;
/** RFC 8301 §3.2 */
const MIN_BITS = 1024;
/** A SubjectPublicKeyInfo up to the key (RFC 8410 §4). */
const ED25519 = Buffer.from('302a300506032b6570032100', 'hex');

/** Returns undefined if the mail has a valid signature by the domain. */
export async function verifyDkim(
  mail: Entity,
  domain: string,
  resolver: Pick<Resolver, 'texts'>,
  nowMs: number,
): Promise<DkimFailure | undefined> {
  const signatures = mail.fields.flatMap((field) => {
    const tags = field.name === 'dkim-signature' ? readTags(field.value) : undefined;
    return tags?.get('d')?.toLowerCase() === domain ? [{ field, tags }] : [];
  });
  const failures: DkimFailure[] = [];
  for (const { field, tags } of signatures.slice(0, MAX_SIGNATURES)) {
    const failure = await verifySignature(mail, field, tags, resolver, nowMs);
    if (failure === undefined) return undefined;
    failures.push(failure);
  }
  const missing = { reason: `it has no DKIM signature from ${domain}` };
  return failures.find(({ mayPass }) => mayPass) ?? failures[0] ?? missing;
}

async function verifySignature(
  mail: Entity,
  field: HeaderField,
  tags: Tags,
  resolver: Pick<Resolver, 'texts'>,
  nowMs: number,
): Promise<DkimFailure | undefined> {
  const error = tagsError(tags, nowMs);
  if (error !== undefined) return { reason: `its DKIM signature ${error}` };
  const [forHeader = '', forBody = 'simple'] = (tags.get('c') ?? 'simple').toLowerCase().split('/');
  const ofHeader = ownValue(CANONICALIZATIONS, forHeader)?.header;
  const ofBody = ownValue(CANONICALIZATIONS, forBody)?.body;
  if (ofHeader === undefined || ofBody === undefined) {
    return { reason: 'its DKIM signature has an unknown canonicalization' };
  }
  const body = ofBody(mail.body);
  if (Number(tags.get('l') ?? body.length) !== body.length) {
    return { reason: 'its DKIM signature covers only part of the body' };
  }
  if (sha256(body).toString('base64') !== compact(tags.get('bh')!)) {
    return { reason: 'its body was modified after DKIM signing' };
  }
  const recordName = `${tags.get('s')!}._domainkey.${tags.get('d')!}`;
  const key = await keyAt(recordName, tags, resolver);
  if ('reason' in key) return key;
  const signed = Buffer.from(signedHeader(mail, field, tags, ofHeader), 'latin1');
  const signature = Buffer.from(tags.get('b')!, 'base64');
  const isEdwards = key.asymmetricKeyType === 'ed25519';
  const isGood = isEdwards
    ? verify(null, sha256(signed), key, signature)
    : verify('sha256', signed, key, signature);
  return isGood
    ? undefined
    : { reason: `its DKIM signature does not verify with the key at ${recordName}` };
}

/** Checks a signature's tags, independently of its key. */
function tagsError(tags: Tags, nowMs: number): string | undefined {
  const missing = WANTED.find((tag) => !tags.has(tag));
  if (missing !== undefined) return `is missing the ${missing}= tag`;
  if (tags.get('v') !== '1') return 'has an unknown version';
  if (!ALGORITHMS.has(tags.get('a')!))
    return `uses the unsupported algorithm ${quoted(tags.get('a')!)}`;
  if (!/^[\w-]+(?:\.[\w-]+)*$/.test(tags.get('s')!)) return 'has an invalid selector';
  if (!/(?:^|:)dns\/txt(?:$|:)/.test(tags.get('q') ?? 'dns/txt'))
    return 'does not use the dns/txt query method';
  const covered = signedNames(tags);
  if (covered.length > MAX_SIGNED_FIELDS) return 'covers too many header fields';
  const bare = COVERED.find((name) => !covered.includes(name));
  if (bare !== undefined) return `does not cover the ${bare} header`;
  const endSecs = tags.get('x');
  return endSecs !== undefined && !(Number(endSecs) * 1000 > nowMs) ? 'has expired' : undefined;
}

/** Fetches a signature's public key, or returns why there is none (§3.6.1, §6.1.2). */
async function keyAt(
  recordName: string,
  tags: Tags,
  resolver: Pick<Resolver, 'texts'>,
): Promise<KeyObject | DkimFailure> {
  let texts: readonly string[];
  try {
    texts = await resolver.texts(recordName);
  } catch (error) {
    const reason = errorMessage(error);
    return error instanceof NoSuchRecord ? { reason } : { reason, mayPass: true };
  }
  const record = texts.map(readTags).find((found) => found?.has('p'));
  if (record === undefined) return { reason: `there is no DKIM key at ${recordName}` };
  const kind = ALGORITHMS.get(tags.get('a')!);
  const flags = listed(record.get('t'));
  const services = listed(record.get('s') ?? '*');
  const isForMail = services.includes('*') || services.includes('email');
  const isRight = (record.get('v') ?? 'DKIM1') === 'DKIM1' && (record.get('k') ?? 'rsa') === kind;
  const takesHash = listed(record.get('h') ?? 'sha256').includes('sha256');
  if (!isRight || !isForMail || !takesHash)
    return { reason: `the key at ${recordName} does not allow this algorithm or service` };
  // In test mode, the mail must be treated as unsigned.
  if (flags.includes('y')) return { reason: `the key at ${recordName} is in test mode (t=y)` };
  const signer = (tags.get('i') ?? '').toLowerCase().split('@').at(-1);
  if (flags.includes('s') && tags.has('i') && signer !== tags.get('d')!.toLowerCase()) {
    return { reason: `the key at ${recordName} does not allow subdomains (t=s)` };
  }
  const bytes = Buffer.from(record.get('p')!, 'base64');
  if (bytes.length === 0) return { reason: `the key at ${recordName} was revoked` };
  if (bytes.length > MAX_KEY_BYTES) return { reason: `the key at ${recordName} is too large` };
  return (
    readKey(bytes, kind === 'ed25519') ?? {
      reason: `the key at ${recordName} is invalid or too weak`,
    }
  );
}

function readKey(bytes: Buffer, isEdwards: boolean): KeyObject | undefined {
  const der = isEdwards ? Buffer.concat([ED25519, bytes]) : bytes;
  for (const type of ['spki', 'pkcs1'] as const) {
    try {
      const key = createPublicKey({ key: der, format: 'der', type });
      const bits = key.asymmetricKeyDetails?.modulusLength ?? 0;
      const isRight = key.asymmetricKeyType === (isEdwards ? 'ed25519' : 'rsa');
      if (isRight && (isEdwards || bits >= MIN_BITS)) return key;
    } catch {
      // The key is in the other format, or is invalid.
    }
  }
  return undefined;
}

/** §3.7: the fields that were signed, from the bottom up, and the signature without its value. */
function signedHeader(
  { fields }: Entity,
  own: HeaderField,
  tags: Tags,
  canonical: Canonical,
): string {
  const left = fields.filter((field) => field !== own);
  const signed = signedNames(tags).map((name) => {
    const index = left.findLastIndex((field) => field.name === name);
    return index === -1 ? '' : canonical(left.splice(index, 1)[0]!.raw);
  });
  const emptied = own.raw.replace(/^([^:]*:(?:[^;]*;)*?[ \t\r\n]*b[ \t\r\n]*=)[^;]*/, '$1');
  return signed.join('') + canonical(emptied).replace(/\r\n$/, '');
}

function signedNames(tags: Tags): readonly string[] {
  return listed(tags.get('h')).map((name) => name.toLowerCase());
}

function relaxedField(raw: string): string {
  const colon = raw.indexOf(':');
  const value = raw.slice(colon + 1).replace(/\r\n/g, '');
  const name = raw.slice(0, colon).trim().toLowerCase();
  return `${name}:${value.replace(/[ \t]+/g, ' ').replace(/^ | $/g, '')}\r\n`;
}

function relaxedBody(body: string): string {
  const lines = body
    .replace(/[ \t]+/g, ' ')
    .replaceAll(' \r\n', '\r\n')
    .replace(/ $/, '');
  const text = withoutEmptyEnd(lines);
  return text === '' ? '' : `${text}\r\n`;
}

function withoutEmptyEnd(text: string): string {
  let end = text.length;
  while (text.startsWith('\r\n', end - 2) && end >= 2) end -= 2;
  return text.slice(0, end);
}

/** §3.2. Undefined if the text is not a valid tag list. */
function readTags(text: string): Tags | undefined {
  const pairs = text.split(';').filter((part) => part.trim() !== '');
  const tags = new Map<string, string>();
  for (const pair of pairs) {
    const [, name, value = ''] = /^\s*([a-z]\w*)\s*=([\s\S]*)$/i.exec(pair) ?? [];
    if (name === undefined || tags.has(name)) return undefined;
    tags.set(name, value.trim());
  }
  return tags;
}

function listed(text = ''): readonly string[] {
  return compact(text).split(':');
}

function compact(text: string): string {
  return text.replace(/\s+/g, '');
}

function sha256(content: string | Buffer): Buffer {
  const bytes = typeof content === 'string' ? Buffer.from(content, 'latin1') : content;
  return createHash('sha256').update(bytes).digest();
}
