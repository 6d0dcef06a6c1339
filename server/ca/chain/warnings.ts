// Warns about flaws in a CA's chain that make clients reject its certificates: validity periods,
// and the requirements of strict clients (RFC 5280 §4.2, OpenSSL's X509_V_FLAG_X509_STRICT).
// Invariant: a CA created by Akamu causes no warning until it expires.
// Never here: flaws that stop Akamu itself from using the CA (files/read.ts).

import { equalBytes } from '../../../core/lib/bytes.ts';
import { type Certificate, formatSubject } from '../../../io/pki/x509/certificate.ts';
import {
  allowsUsage,
  findExtension,
  readAuthorityKeyIdentifier,
  readBasicConstraints,
  readSubjectKeyIdentifier,
} from '../../../io/pki/x509/extension-reader.ts';
import { readPublicKey } from '../../../io/pki/x509/public-key.ts';
import { explainReading } from '../../../io/pki/x509/refusal.ts';
import { formatDate } from '../../../io/printable.ts';
import { pinnedSerial } from '../changes/reissue.ts';
import { requiredPolicies } from './policies.ts';

/** A warning: Akamu can work with this, but clients may not. */
export interface ChainWarning {
  readonly message: string;
  readonly fix: string;
  readonly isExpiry?: true;
  /** Every client rejects the chain for this. */
  readonly isFatal?: true;
}

type Chain = readonly Certificate[];
type Check = (certificate: Certificate, below: number, chain: Chain) => ChainWarning | undefined;

/** Everything that some client rejects. `chain` starts with the issuing certificate. */
export function chainWarnings(chain: Chain, nowMs: number): readonly ChainWarning[] {
  return [
    ...chainErrors(chain, nowMs).map((error) => ({ ...error, isFatal: true as const })),
    ...applied([extensionWarning, keyWarning, nameWarning], chain),
  ];
}

/** The same for a chain that is being installed, and which parents expire before the intermediate. */
export function newChainWarnings(chain: Chain, nowMs: number): readonly ChainWarning[] {
  return [...chainWarnings(chain, nowMs), ...applied([earlyExpiryWarning], chain)];
}

/** What fails path validation (RFC 5280 §6.1) in any client. Throws X509Refusal or DerError. */
export function chainErrors(chain: Chain, nowMs: number): readonly ChainWarning[] {
  const inTime: Check = (certificate) => timeWarning(certificate, nowMs);
  return applied([inTime, signerWarning, lengthWarning, keyIdWarning, policyWarning], chain);
}

function applied(checks: readonly Check[], chain: Chain): readonly ChainWarning[] {
  return chain.flatMap((certificate, below) => {
    const found = checks.flatMap((check) => check(certificate, below, chain) ?? []);
    return found.map((each) => {
      return {
        ...each,
        message: `the certificate of ${formatSubject(certificate)} ${each.message}`,
      };
    });
  });
}

function signerWarning({ extensions, version }: Certificate): ChainWarning | undefined {
  const constraints = findExtension(extensions, 'basicConstraints');
  const isCa = constraints ? readBasicConstraints(constraints.value).ca : version < 3;
  if (isCa && allowsUsage(extensions, 'keyCertSign')) return undefined;
  const fix = 'have it issued as a CA certificate, with CA:TRUE and keyCertSign';
  return { message: 'may not sign certificates', fix };
}

/** Whether the authorityKeyIdentifier, if there is one, allows this certificate of the issuer. */
export function matchesAuthorityKeyId({ extensions }: Certificate, upper: Certificate): boolean {
  const named = findExtension(extensions, 'authorityKeyIdentifier');
  if (named === undefined) return true;
  const own = findExtension(upper.extensions, 'subjectKeyIdentifier');
  const keyId = readAuthorityKeyIdentifier(named.value);
  const isKey = !own || !keyId || equalBytes(keyId, readSubjectKeyIdentifier(own.value));
  return isKey && (pinnedSerial(named) ?? upper.serial) === upper.serial;
}

function keyIdWarning(
  certificate: Certificate,
  below: number,
  chain: Chain,
): ChainWarning | undefined {
  const upper = chain[below + 1];
  if (upper === undefined || matchesAuthorityKeyId(certificate, upper)) return undefined;
  const message = "has an authorityKeyIdentifier that does not match its issuer's certificate";
  return { message, fix: 'use the parent certificate that it was issued under' };
}

function timeWarning(
  { notBeforeMs, notAfterMs }: Certificate,
  nowMs: number,
): ChainWarning | undefined {
  if (notAfterMs <= nowMs) {
    const fix = 'renew it with the same key and replace the old certificate';
    return { message: `expired at ${new Date(notAfterMs).toISOString()}`, fix, isExpiry: true };
  }
  if (notBeforeMs <= nowMs) return undefined;
  const fix = "check this machine's clock, or wait until the certificate is valid";
  return { message: `is not valid until ${new Date(notBeforeMs).toISOString()}`, fix };
}

function earlyExpiryWarning(
  { notAfterMs }: Certificate,
  _: number,
  [issuing]: Chain,
): ChainWarning | undefined {
  if (notAfterMs >= issuing!.notAfterMs) return undefined;
  const message = `expires on ${formatDate(notAfterMs)}, before the intermediate`;
  return { message, fix: 'have it renewed, or switch to another root by then' };
}

function extensionWarning({ extensions, issuer, subject }: Certificate): ChainWarning | undefined {
  const isRoot = equalBytes(issuer, subject);
  const wanted = [
    'keyUsage',
    'subjectKeyIdentifier',
    ...(isRoot ? [] : ['authorityKeyIdentifier' as const]),
  ] as const;
  const lacks: string[] = wanted.filter((name) => findExtension(extensions, name) === undefined);
  if (findExtension(extensions, 'basicConstraints')?.critical !== true) {
    lacks.push('critical basicConstraints');
  }
  if (lacks.length === 0) return undefined;
  const message = `is missing ${lacks.join(', ')}, so strict clients such as Python 3.13 reject it`;
  return { message, fix: 'reissue it with the missing extensions' };
}

/** How many intermediate CAs may follow this certificate. */
export function pathLengthLimit({ extensions }: Certificate): number {
  const constraints = findExtension(extensions, 'basicConstraints');
  return (constraints && readBasicConstraints(constraints.value).pathLength) ?? Infinity;
}

function lengthWarning(certificate: Certificate, below: number): ChainWarning | undefined {
  const maxPathLength = pathLengthLimit(certificate);
  if (maxPathLength >= below) return undefined;
  const message = `allows ${maxPathLength} intermediate CAs below it but has ${below}, so clients reject the chain`;
  return { message, fix: 'have the intermediate signed by a CA higher in the chain' };
}

function policyWarning(_: Certificate, below: number, chain: Chain): ChainWarning | undefined {
  if (below > 0 || requiredPolicies(chain)?.length !== 0) return undefined;
  const message =
    'has no certificate policy that its chain accepts, although the chain requires one';
  return { message, fix: 'reissue it with a policy that its parent certificates allow' };
}

function keyWarning({ spki }: Certificate): ChainWarning | undefined {
  const key = readPublicKey(spki);
  if (key.ok) return undefined;
  const message = `has a key that some clients reject: ${explainReading(key).problem}`;
  return {
    message,
    fix: 'if you have such clients, have a different CA sign the intermediate certificate',
  };
}

function nameWarning(
  { issuer }: Certificate,
  below: number,
  chain: Chain,
): ChainWarning | undefined {
  const upper = chain[below + 1];
  if (upper === undefined || equalBytes(issuer, upper.subject)) return undefined;
  const message =
    "encodes its issuer name differently from the issuer's subject, so GnuTLS rejects it";
  return {
    message,
    fix: "reissue it with the issuer name encoded exactly as in the issuer's certificate",
  };
}
