// Finds and describes the holders of valid, unrenewed certificates whose next renewal a policy
// would refuse.
// Invariant: each certificate passed the gate once, so an unchanged system has none. The scan reads
// each certificate once, in short queries.

import type { Draft } from '../../../core/crdt/record.ts';
import type { Rules } from '../../../core/features/acme/contract/rules.ts';
import type { Policy } from '../../../core/features/acme/policy.ts';
import { NO_KEY } from '../../../core/features/acme/records/enrolled.ts';
import { ACCOUNT, EAB } from '../../../core/features/acme/records/kinds.ts';
import {
  type CertificateSpec,
  certificateSpec,
  eabKeyOf,
} from '../../../core/features/acme/records/records.ts';
import { TERMS, termOf } from '../../../core/features/acme/records/search-terms.ts';
import { type Issued, Successors } from '../../../core/features/acme/records/successors.ts';
import type { PolicySource } from '../../../core/features/enrollment/label.ts';
import {
  type NextRenewal,
  nextRenewal,
  type RenewalRefusal,
  refusalOf,
} from '../../../core/features/enrollment/next-renewal.ts';
import { withoutShortNames } from '../../../core/features/enrollment/short-names.ts';
import { pluralize } from '../../../core/lib/time.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import { parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { keyTypeOf, readPublicKey } from '../../../io/pki/x509/public-key.ts';
import { truncateList } from '../../../io/printable.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { paddedChunks, placeholders } from '../../api/find.ts';
import type { Config } from '../../config/config.ts';
import { recordSource } from '../certificates/queries/record-reader.ts';
import { intactRecords, OF_ACCOUNTS, unexpired } from '../certificates/queries/unexpired.ts';

/** A holder, by its newest certificate. */
export interface Stranded extends Issued, Pick<NextRenewal, 'holder' | 'kid' | 'ca' | 'imposed'> {
  readonly account: string;
  /** Without short names, which a renewal may leave out. */
  readonly names: readonly string[];
  readonly profile: string | undefined;
  readonly problem: RenewalRefusal['problem'] | typeof EST_OFF.problem;
  readonly reason: string;
}

export interface Prediction {
  readonly config: Pick<Config, 'estListenAddr' | 'gossip'>;
  readonly policy: Policy;
  readonly nowMs: number;
}

const EST_OFF = { problem: 'est-off', reason: 'EST is off' } as const;
const HOLDERS = {
  all: OF_ACCOUNTS,
  // No search term marks them. This also selects workloads, which the core leaves out.
  devices: `fields LIKE '%"enrollment":"est-%' OR fields LIKE '%"type":"permanent-identifier"%'
    OR fields LIKE '%"type":"hardware-module"%'`,
};

const MAX_KEYS = 5;
const NOUNS = { device: 'EST device', acme: 'ACME client', attested: 'attested device' };

/** Those whose certificates expire first come first. */
export async function findStranded(
  reader: Reader,
  holders: keyof typeof HOLDERS,
  prediction: Prediction,
): Promise<readonly Stranded[]> {
  const isEstOnly = holders === 'devices' && prediction.policy.attestation === undefined;
  if (isEstOnly && !(await hasKeylessAccount(reader))) return [];
  const successors = new Successors(prediction.nowMs);
  const liftedPolicy = withoutImposedProfiles(prediction.policy);
  const refused: Stranded[] = [];
  for await (const certificates of unexpired(reader, HOLDERS[holders], prediction.nowMs)) {
    // Revoked ones count too, or revoking a retired host's certificate would bring up the one before.
    for (const record of certificates) {
      const { account, identifiers, notBeforeMs, notAfterMs } = certificateSpec(record);
      const keys = identifiers.map(({ value }) => `${account} ${value}`);
      successors.add({ serial: record.id, notBeforeMs, notAfterMs }, keys);
    }
    refused.push(...(await refusedAmong(reader, certificates, prediction, liftedPolicy)));
  }
  const unrenewed = refused.filter((each) => {
    return each.names.some((name) => !successors.hasRenewed(each, [`${each.account} ${name}`]));
  });
  // Of two certificates that were issued in the same second, neither renews the other.
  return [...new Map(unrenewed.map((each) => [`${each.account} ${each.names}`, each])).values()];
}

/** By the kind of refusal, the CA and the profile. A group's reasons may differ in a name. */
export function groupStranded(stranded: readonly Stranded[]) {
  const groups = Map.groupBy(stranded, ({ holder, problem, ca, profile, imposed }) => {
    return [holder, problem, ca, profile, imposed].join('/');
  });
  return [...groups].map(([id, members]) => {
    const first = members[0]!;
    const { holder, ca, profile } = first;
    const count = pluralize(members.length, NOUNS[holder]);
    const source = profile === undefined ? `of CA "${ca}"` : `with the profile "${profile}"`;
    return { id, first, members, description: `${count} ${source}`, fix: fixFor(first, members) };
  });
}

async function hasKeylessAccount(reader: Reader): Promise<boolean> {
  const term = termOf(TERMS.thumbprint, NO_KEY.thumbprint);
  const rows = await reader.rows('SELECT 1 FROM search_terms WHERE term = ? LIMIT 1', [term]);
  return rows.length > 0;
}

async function refusedAmong(
  reader: Reader,
  certificates: readonly Draft[],
  { config, policy, nowMs }: Prediction,
  liftedPolicy: Policy,
): Promise<readonly Stranded[]> {
  const owners = certificates.map((record) => certificateSpec(record).account);
  const accounts = await load(reader, ACCOUNT.name, owners);
  const kids = accounts.flatMap((account) => eabKeyOf({ sha256 }, account)?.id ?? []);
  const keys = await load(reader, EAB.name, kids);
  const records = recordSource([...accounts, ...keys], nowMs);
  const actual = { ...records, policy };
  const lifted = { ...records, policy: liftedPolicy };
  // In a cluster, devices may use the other nodes.
  const isEstOff = config.estListenAddr === undefined && config.gossip === undefined;
  const predict = (source: PolicySource, record: Draft): Stranded | undefined => {
    const renewal = nextRenewal(source, record);
    if (renewal === undefined) return undefined;
    const { holder, spec, kid, ca, imposed } = renewal;
    const refusal =
      holder === 'device' && isEstOff ? EST_OFF : refusalOf(source, renewal, () => keyTypeIn(spec));
    if (refusal === undefined) return undefined;
    const { account, profile, notBeforeMs, notAfterMs } = spec;
    const names = withoutShortNames(spec.identifiers).map(({ value }) => value);
    const issued = { serial: record.id, notBeforeMs, notAfterMs };
    return { ...issued, ...refusal, holder, account, kid, names, ca, profile, imposed };
  };
  return certificates.flatMap((record) => {
    const found = predict(actual, record);
    if (found?.imposed === undefined) return found ?? [];
    // An imposed profile is the cause only if the holder could renew without it.
    return predict(lifted, record) ?? found;
  });
}

function withoutImposedProfiles(policy: Policy): Policy {
  const { rules } = policy;
  if (rules === undefined) return policy;
  const lift = ({ profile: _, ...others }: Rules): Rules => others;
  const liftAll = (all: ReadonlyMap<string, Rules>) =>
    new Map([...all].map(([id, each]) => [id, lift(each)]));
  const overrides = { bindings: liftAll(rules.bindings), accounts: liftAll(rules.accounts) };
  return { ...policy, rules: { ...lift(rules), ...overrides } };
}

async function load(reader: Reader, kind: string, ids: readonly string[]): Promise<Draft[]> {
  const found: Draft[] = [];
  for (const part of paddedChunks([...new Set(ids)])) {
    const sql = `SELECT id, fields FROM records WHERE kind = ? AND id IN (${placeholders(part)})`;
    found.push(...intactRecords(kind, await reader.rows(sql, [kind, ...part])));
  }
  return found;
}

function keyTypeIn({ der }: CertificateSpec): string {
  const key = readPublicKey(parseCertificate(Buffer.from(der, 'base64')).spki);
  return key.ok ? keyTypeOf(key.value) : 'unknown';
}

function fixFor(first: Stranded, members: readonly Stranded[]): string {
  const { holder, problem, profile, imposed } = first;
  if (problem === 'est-off') return 'set est_listen_addr and restart, or revoke their certificates';
  let undo = problem === 'rejectedIdentifier' ? 'allow their names' : 'restore the setting';
  if (imposed !== undefined) undo += ' (profile = false imposes none)';
  if (holder === 'attested' && problem === 'rejectedIdentifier')
    return 'allow them in [attestation] and [policy], or revoke their certificates';
  if (holder !== 'device')
    return `${undo}, unless you have reconfigured them or mean to shut them out`;
  if (problem === 'badCSR') return `${undo}, or have them renew with another type of key`;
  if (profile !== undefined && imposed !== undefined) {
    const kids = truncateList([...new Set(members.map(({ kid }) => kid))], MAX_KEYS).join(', ');
    undo += `, or set profile = "${profile}" in [policy.bindings.KEY_ID] for their EAB keys (${kids})`;
  }
  return `${undo}. Otherwise revoke their certificates, and enroll those that you still need with a new EAB key that has --profile`;
}
