// What an operator signs with the root key: the next issuing certificate, for the same key or a new
// one, and the root's next CRL. The root key is needed only for this step, never by a running
// server.
// Invariant: succession.ts accepts everything signed here.

import { toHex } from '../../core/lib/bytes.ts';
import { CLOCK_GRACE_MS } from '../../core/lib/time.ts';
import { toPem } from '../../io/files/pem.ts';
import type { ClusterSecret } from '../../io/identity/cluster-secret.ts';
import { type Certificate, signCertificate } from '../x509/certificate.ts';
import type { RevokedEntry } from '../x509/crl.ts';
import { type Issuer, makeIssuer } from '../x509/issuer.ts';
import { type CaKey, generateCaKey } from '../x509/keys.ts';
import { encodeName, MAX_NAME_PART } from '../x509/name.ts';
import { isSelfIssued } from './chain.ts';
import { belongsTogether, certificatesIn, readKeyFile } from './checks.ts';
import { firstSecret } from './cluster-secret-file.ts';
import { type CaConfig, CaError, caPaths } from './config.ts';
import { loadIfPresent } from './files.ts';
import { type CaDoor, type LaterFile, lifetimeMs, rootAddresses } from './maker.ts';
import { planIntermediate, planRoot, positiveSerial, wholeSecond } from './profile.ts';
import { requireUnrevoked } from './revoked-key.ts';
import { CRL_LABEL, signRootList } from './root-list.ts';
import { sealKey } from './sealed-key.ts';
import { type Succession, succession } from './succession.ts';

/** The current CA, and its parent, whose key is available. */
export interface Ceremony {
  readonly whole: Succession;
  readonly root: Issuer;
  /** Seals a new key for the cluster. */
  readonly secret: ClusterSecret;
}

/** Opens an existing CA, even an expired one, with its parent's key. Throws CaError. */
export function beginCeremony(
  config: CaConfig,
  rootKeyFile: string,
  later: readonly LaterFile[],
  clusterSecret?: ClusterSecret,
): Ceremony {
  const paths = caPaths(config);
  const files = loadIfPresent(paths);
  if (files === undefined) {
    throw new CaError(
      `no CA found in ${paths.key} and ${paths.cert}; start the server once to create it`,
    );
  }
  const secret = clusterSecret ?? firstSecret(files.issuer.key);
  const whole = succession(files, later, { secret });
  const [above] = files.above;
  if (above === undefined) {
    const fix =
      'have the parent CA issue a new certificate for the same key, and save it to that file';
    throw new CaError(
      `${paths.cert}: the intermediate CA's issuer certificate was not found; ${fix}`,
    );
  }
  return { whole, secret, root: makeIssuer(rootKeyOf(rootKeyFile, above), above.der) };
}

/**
 * Renews the root, with the same key and name, if it would expire before the next issuing
 * certificate. The old root works until it expires. `pem` is undefined if no renewal is needed.
 */
export function renewRoot(
  ceremony: Ceremony,
  config: CaConfig,
  door: CaDoor,
): { readonly ceremony: Ceremony; readonly pem?: string } {
  const { whole, root } = ceremony;
  const { subject, notBeforeMs, notAfterMs } = root.certificate;
  const nextMs = wholeSecond(door.nowMs) + lifetimeMs(config);
  if (notAfterMs >= nextMs) return { ceremony };
  if (!isSelfIssued(root.certificate)) {
    if (notAfterMs > door.nowMs) return { ceremony };
    throw new CaError("the intermediate CA's issuer certificate has expired; renew that first");
  }
  const plan = planRoot({
    serial: positiveSerial(door.random(16)),
    subject,
    notBeforeMs,
    notAfterMs: nextMs + lifetimeMs(config),
    publicKey: root.key.publicKey,
  });
  const der = signCertificate(plan, root.key);
  const next = makeIssuer(root.key, der);
  const files = { ...whole.files, above: [...whole.files.above.slice(0, -1), next.certificate] };
  return {
    ceremony: { ...ceremony, whole: { ...whole, files }, root: next },
    pem: toPem('CERTIFICATE', der),
  };
}

/** The next issuing certificate in PEM, plus the new key, if any, sealed for the cluster. */
export function signIssuer(
  { whole, root, secret }: Ceremony,
  config: CaConfig,
  door: CaDoor,
  hasNewKey: boolean,
): { readonly pem: string; readonly key?: string; readonly notAfterMs: number } {
  const { issuer } = whole.files;
  const newKey = hasNewKey ? generateCaKey(config.keyType, door.random) : undefined;
  const key = newKey ?? issuer.key;
  requireUnrevoked(whole, key.publicKey.spki);
  // Pending orders may have an earlier notBefore, which a renewed certificate must cover.
  const startMs = hasNewKey ? door.nowMs - CLOCK_GRACE_MS : issuer.certificate.notBeforeMs;
  const parts = {
    serial: positiveSerial(door.random(16)),
    subject: hasNewKey ? heirName(config, door.nowMs, whole) : issuer.certificate.subject,
    notBeforeMs: wholeSecond(startMs),
    notAfterMs: wholeSecond(door.nowMs) + lifetimeMs(config),
    publicKey: key.publicKey,
  };
  const plan = planIntermediate(parts, root, rootAddresses(config));
  return {
    pem: toPem('CERTIFICATE', signCertificate(plan, root.key)),
    ...(newKey && { key: sealKey(secret, newKey) }),
    notAfterMs: plan.notAfterMs,
  };
}

/** Serial numbers of all known issuing certificates of a CA. */
export function issuerSerials(config: CaConfig, later: readonly LaterFile[]): readonly string[] {
  const first = loadIfPresent(caPaths(config))?.issuer.certificate;
  const since = later.flatMap(({ pem }) => certificatesIn(pem)).filter((one) => !isSelfIssued(one));
  const all = [...(first === undefined ? [] : [first]), ...since];
  return [...new Set(all.map(({ serial }) => serial))];
}

/** The root's next CRL in PEM, with these entries added. */
export function signList(
  { whole, root }: Ceremony,
  nowMs: number,
  revoked: readonly RevokedEntry[] = [],
): string {
  return toPem(CRL_LABEL, signRootList(root, nowMs, whole.files.rootList, revoked));
}

/**
 * Verifiers find an issuer by name, and a CRL covers all certificates issued under that name (RFC
 * 5280 §5). So every key gets a unique name, even a second key on the same day.
 */
function heirName(
  { organization, commonName }: CaConfig,
  nowMs: number,
  { files, heirs }: Succession,
): Uint8Array {
  const taken = [files, ...heirs.map((heir) => heir.files)].map(({ issuer }) => {
    return toHex(issuer.certificate.subject);
  });
  const time = new Date(nowMs).toISOString();
  const [ofDay, ofMoment] = [time.slice(0, 10), time.slice(0, 23)].map((stamp) => {
    const name = `${commonName.slice(0, MAX_NAME_PART - stamp.length - 1)} ${stamp}`;
    return encodeName({ ...(organization && { organization }), commonName: name });
  });
  return taken.includes(toHex(ofDay!)) ? ofMoment! : ofDay!;
}

function rootKeyOf(file: string, above: Certificate): CaKey {
  const key = readKeyFile('root key file', file);
  if (key === undefined) {
    const fix = 'put it back temporarily, or pass --root-key FILE';
    throw new CaError(`the root key was not found at ${file}; ${fix}`);
  }
  if (belongsTogether(makeIssuer(key, above.der))) return key;
  throw new CaError(`${file}: this key does not belong to the intermediate CA's issuer`);
}
