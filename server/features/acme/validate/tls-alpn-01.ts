// The tls-alpn-01 challenge (RFC 8737; for IP addresses RFC 8738 §6). Invariant: control is shown
// only on a connection that negotiated exactly "acme-tls/1", by a self-signed certificate that
// names the identifier and nothing else. Never here: reading DER, chain verification.

import { createHash, type X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import type { ValidationRequest } from '../../../../core/features/acme/contract/validation.ts';
import { equalBytes, toHex } from '../../../../core/lib/bytes.ts';
import type { Identifier } from '../../../../core/lib/names/identifier.ts';
import { ipToBytes } from '../../../../core/lib/names/ip-address.ts';
import { GENERAL_NAME } from '../../../../core/lib/names/name-types.ts';
import { readCertificateParts } from '../../../../io/pki/certificate-parts.ts';
import { TAG } from '../../../../io/pki/der.ts';
import { readChildren, readDer } from '../../../../io/pki/der-reader.ts';
import type { Attempt } from './attempt.ts';
import { connectWithTls, type ProbeTools } from './connect.ts';
import { failed, quoted, reasonOf } from './failure.ts';

export interface TlsAlpn01Tools extends ProbeTools {
  readonly tlsAlpnPort: number;
}

const PROTOCOL = 'acme-tls/1';
const LISTED_NAMES = 3;

interface GeneralName {
  /** The identifier byte: 0x82 dNSName, 0x87 iPAddress (RFC 5280 §4.2.1.6). */
  readonly tag: number;
  readonly value: Uint8Array;
}

interface ChallengeCertificate {
  readonly selfIssued: boolean;
  /** The entries of subjectAltName; undefined without the extension. */
  readonly names: readonly GeneralName[] | undefined;
  /** The acmeIdentifier extension; `digest` is the content of its OCTET STRING. */
  readonly acmeIdentifier: { readonly critical: boolean; readonly digest: Uint8Array } | undefined;
}

const ALT_NAMES = '2.5.29.17';
const ACME_IDENTIFIER = '1.3.6.1.5.5.7.1.31';

/** Resolves if the client has proved control; otherwise rejects with a ProbeFailure. */
export async function probeTlsAlpn01(
  tools: TlsAlpn01Tools,
  attempt: Attempt,
  { identifier, keyAuthorization }: ValidationRequest,
): Promise<void> {
  const serverName = serverNameOf(identifier);
  const tlsOptions = { serverName, protocol: PROTOCOL };
  const { value } = identifier;
  const { socket, peer } = await connectWithTls(
    tools,
    attempt,
    value,
    tools.tlsAlpnPort,
    tlsOptions,
  );
  const location = `${serverName} [${peer}]`;
  if (socket.alpnProtocol !== PROTOCOL) {
    throw failed('tls', `${location}: the server did not negotiate ALPN protocol "${PROTOCOL}"`);
  }
  const flaw = flawOf(readPeer(socket, location), identifier, keyAuthorization);
  if (flaw !== undefined) throw failed('incorrectResponse', `${location}: the certificate ${flaw}`);
}

/** The SNI name. For an IP address it is the reverse-mapping name (RFC 8738 §6). */
export function serverNameOf({ type, value }: Identifier): string {
  if (type === 'dns') return value;
  const bytes = ipToBytes(value)!;
  if (bytes.length === 4) return `${[...bytes].reverse().join('.')}.in-addr.arpa`;
  return `${[...toHex(bytes)].reverse().join('.')}.ip6.arpa`;
}

/** Reads what RFC 8737 §3 requires and node:crypto does not expose. Throws unless it is DER. */
export function readChallengeCertificate(der: Uint8Array): ChallengeCertificate {
  const { issuer, subject, extensions } = readCertificateParts(der);
  const names = extensions.get(ALT_NAMES);
  const acme = extensions.get(ACME_IDENTIFIER);
  return {
    selfIssued: equalBytes(issuer, subject),
    names: names && namesIn(names.value),
    acmeIdentifier: acme && {
      critical: acme.critical,
      digest: readDer(acme.value, TAG.octetString, 'acmeIdentifier').content,
    },
  };
}

function readPeer(socket: TLSSocket, location: string): ChallengeCertificate & { signed: boolean } {
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) throw failed('tls', `${location}: the server sent no certificate`);
  try {
    const { raw } = certificate;
    return { ...readChallengeCertificate(raw), signed: signsItself(certificate) };
  } catch (error) {
    const why = quoted(reasonOf(error));
    throw failed('incorrectResponse', `${location}: the certificate cannot be parsed (${why})`);
  }
}

function signsItself(certificate: X509Certificate): boolean {
  return certificate.verify(certificate.publicKey);
}

/** How the certificate violates RFC 8737 §3, phrased to follow "the certificate". */
function flawOf(
  certificate: ChallengeCertificate & { readonly signed: boolean },
  identifier: Identifier,
  keyAuthorization: string,
): string | undefined {
  const { selfIssued, signed, names, acmeIdentifier } = certificate;
  if (!selfIssued || !signed) return 'is not self-signed';
  if (names === undefined) return 'has no subject alternative name';
  if (names.length !== 1 || !isNameOf(names[0]!, identifier)) {
    const found = names.slice(0, LISTED_NAMES).map(describeName).join(', ');
    return `must have ${quoted(identifier.value)} as its only SAN; found ${names.length}: ${found}`;
  }
  if (acmeIdentifier === undefined) return 'has no acmeIdentifier extension';
  if (!acmeIdentifier.critical) return 'has an acmeIdentifier extension that is not critical';
  const expected = createHash('sha256').update(keyAuthorization).digest();
  if (equalBytes(acmeIdentifier.digest, expected)) return undefined;
  const got = toHex(acmeIdentifier.digest.subarray(0, 32));
  return `has acmeIdentifier ${got}, expected ${toHex(expected)}`;
}

function isNameOf({ tag, value }: GeneralName, identifier: Identifier): boolean {
  if (identifier.type === 'ip') {
    return tag === GENERAL_NAME.ip && equalBytes(value, ipToBytes(identifier.value)!);
  }
  const name = Buffer.from(value).toString('latin1').toLowerCase();
  return tag === GENERAL_NAME.dns && name === identifier.value;
}

function describeName({ tag, value }: GeneralName): string {
  if (tag === GENERAL_NAME.dns) return quoted(value);
  return `type ${tag & 0x1f} ${toHex(value.subarray(0, 16))}`;
}

function namesIn(value: Uint8Array): readonly GeneralName[] {
  const list = readDer(value, TAG.sequence, 'subjectAltName');
  return readChildren(list, 'subjectAltName').map(({ tag, content }) => ({ tag, value: content }));
}
