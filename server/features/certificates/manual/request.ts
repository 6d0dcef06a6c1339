// Turns the body of a manual issuance route into the core's command: reads the CSR, and chooses the names.
// Invariant: invalid input is a BadRequest, and never reaches the core.

import type { ManualCommand } from '../../../../core/features/acme/issuance/manual.ts';
import { hasPatternFor, matchesPattern } from '../../../../core/features/ca/name-patterns.ts';
import { toBase64Url, toUtf8 } from '../../../../core/lib/bytes.ts';
import type { Reading } from '../../../../core/lib/json.ts';
import { isBareUri, splitPrefix } from '../../../../core/lib/names/name-types.ts';
import { readCommonName } from '../../../../core/lib/names/person.ts';
import type { ValueOf } from '../../../../core/modules.ts';
import { done } from '../../../../core/runtime/result.ts';
import { type Certificate, parseCertificate } from '../../../../io/pki/x509/certificate.ts';
import {
  findCsr,
  type ManualCsr,
  readManualCsr,
  readName,
  type WrittenName,
} from '../../../../io/pki/x509/manual-csr.ts';
import { attempt } from '../../../../io/pki/x509/refusal.ts';
import type { RouteRequest } from '../../../api/route.ts';
import { BadRequest } from '../../../api/shape.ts';
import { chooseNames, isMeantAsCommonName } from '../../../ca/leaves/manual-names.ts';
import { renewedNames } from '../../../ca/leaves/renewed-names.ts';
import { splitNames } from '../api/name-list.ts';

export interface ManualBody
  extends Pick<ManualCommand, 'commonName' | 'profile' | 'ca' | 'days' | 'renews'> {
  readonly csr: string;
  readonly names?: readonly string[] | undefined;
  readonly replaceNames?: boolean | undefined;
}

export type Renewed = Certificate & { readonly isImported: boolean };

export interface Signing {
  readonly command: ManualCommand;
  readonly csr: ManualCsr;
  readonly old: Renewed | undefined;
}

type Resolved = ValueOf<'resolve-manually'>;

/** Returns the core's refusal if the profile, the CA or the renewed certificate cannot be used. */
export async function signingFor(
  { caller: { cas }, node }: Pick<RouteRequest, 'caller' | 'node'>,
  body: ManualBody,
  isPreview: boolean,
) {
  const { profile, ca, days, renews } = body;
  if (renews !== undefined && (body.names?.length || body.commonName !== undefined)) {
    throw new BadRequest('a renewal keeps the names of its certificate', 'omit the names');
  }
  const der = valid(findCsr(toUtf8(body.csr)), 'use the whole CSR, exactly as the device wrote it');
  const csr = valid(readManualCsr(der), 'create a new CSR on the device');
  const issuer = { profile, ca, cas, renews };
  const resolved = await node.command({ kind: 'resolve-manually', ...issuer, isPreview });
  if (!resolved?.ok) return resolved;
  const { renewed, patterns } = resolved.value;
  const { old, ...names } =
    renewed === null ? requestedNames(csr, body, patterns) : keptNames(csr, renewed, patterns);
  const { spkiHash, thumbprint, keyType } = csr;
  const key = { spkiHash, thumbprint, keyType };
  return done<Signing>({
    command: { csr: toBase64Url(der), key, ...names, ...issuer, days },
    csr,
    old,
  });
}

function requestedNames(csr: ManualCsr, body: ManualBody, patterns: Resolved['patterns']) {
  const { replaceNames = false } = body;
  const added = givenNames(body, patterns);
  const chosen = valid(
    attempt('the CSR', () => chooseNames(csr, added, replaceNames, patterns)),
    'create a new CSR, or give the names yourself (CLI: --replace-names)',
  );
  if (chosen.identifiers.length > 0) return { ...chosen, old: undefined };
  const ignored = replaceNames ? [] : csr.requestedNames;
  const unusable = ignored.length === 0 ? '' : ` (cannot use ${ignored.join(', ')})`;
  const fix =
    'add the host name or IP address that clients connect to (CLI: --name), ' +
    'or choose a profile for people or workloads';
  throw new BadRequest(`the certificate would have no names${unusable}`, fix);
}

function givenNames(body: ManualBody, patterns: Resolved['patterns']): readonly WrittenName[] {
  const allowsCommonName = body.commonName === undefined && hasPatternFor(patterns, 'cn');
  const isHost = (text: string) =>
    matchesPattern(patterns, { type: 'dns', value: text.toLowerCase() });
  const names = splitNames(body.names ?? [], allowsCommonName, isHost);
  const [first = '', ...others] = names;
  const isImplied = allowsCommonName && first !== '' && isMeantAsCommonName(first, patterns);
  const commonName = isImplied ? first : body.commonName;
  const altNames = (isImplied ? others : names).map((text) => {
    return { text, name: valid(readName(text), nameFix(text)) };
  });
  if (commonName === undefined) return altNames;
  const name = valid(readCommonName(commonName), 'correct the name');
  return [{ text: commonName, name }, ...altNames];
}

function nameFix(text: string): string {
  const { type } = splitPrefix(text);
  if (type === 'uri' || type === 'upn' || text.includes('@') || isBareUri(text))
    return 'correct the name';
  if (/\/|^[^:]+:\d+$/.test(text)) {
    return 'give only the host, without a scheme, port or path; for a URI, put URI: in front';
  }
  return 'correct the name, or put commas between names; a common name must come first (CLI: or use --common-name), and needs a profile with a "cn:" pattern';
}

function keptNames(
  csr: ManualCsr,
  renewed: NonNullable<Resolved['renewed']>,
  patterns: Resolved['patterns'],
) {
  const fix = 'issue a new one with akamu cert create or akamu cert sign';
  const read = <T>(parse: () => T) => valid(attempt('the certificate', parse), fix);
  const old = read(() => parseCertificate(Buffer.from(renewed.der, 'base64')));
  const names = read(() => renewedNames(old, renewed, patterns));
  if (names.length === 0) throw new BadRequest('the certificate has no names to renew', fix);
  return { ...chooseNames(csr, names, true), old: { ...old, isImported: renewed.isImported } };
}

function valid<T>(reading: Reading<T>, fix: string): T {
  if (reading.ok) return reading.value;
  throw new BadRequest(reading.reason, fix);
}
