// Keeps the CA's own powers for administrators: a certificate that can pose as one of its nodes, to which
// administrators send their credentials, and one that signs OCSP responses.
// Invariant: this limits what an operator vouches for, by hand or with a grant. A challenge proves a
// name by itself, so a proxy in front of the CA can still use ACME.

import { asString, registerMember } from '../../../crdt/fields.ts';
import type { Draft } from '../../../crdt/record.ts';
import type { Identifier } from '../../../lib/names/identifier.ts';
import { hostInCommonName, wordInCommonName } from '../../../lib/names/person.ts';
import { type CertificateTerms, isForServers, signsOcsp } from '../../ca/issuance.ts';
import { hasAdministratorRole } from '../../operators/operators.ts';
import type { Transaction } from '../app.ts';

/** Why `operator` may not vouch for such a certificate; undefined if they may. */
export function certificatePowerError(
  tx: Transaction,
  operator: string,
  names: readonly Identifier[],
  terms?: CertificateTerms,
): string | undefined {
  if (terms && signsOcsp(terms)) return powerError(tx, operator, 'signs OCSP responses');
  const isServer = terms === undefined || isForServers(terms.purposes);
  const hosts = names.flatMap((name) => {
    // Many TLS clients match the common name against the server's hostname.
    if (name.type === 'cn') return (isServer && hostIn(name.value)) || [];
    return name.type === 'dns' || name.type === 'ip' ? name : [];
  });
  return ownHostError(tx, operator, ({ value: host }) => {
    const wildcard = host.replace(/^[^.]*/, '*');
    return hosts.some(({ value }) => value === host || value === wildcard);
  });
}

/** The same for a certificate or a grant, which is valid for the hosts that it `covers`. */
export function ownHostError(
  tx: Transaction,
  operator: string,
  covers: (host: Identifier) => boolean,
): string | undefined {
  const members = (tx.node.gossip?.membership.present ?? []).flatMap(({ url }) => {
    const [, , authority = ''] = url.split('/');
    return hostIn(authority.replace(/:\d+$/, '')) ?? [];
  });
  const own = tx.policy.ownHosts?.find(covers) ?? members.find(covers);
  return own && powerError(tx, operator, `is valid for the CA's own host ${own.value}`);
}

/** The operator who vouches for an EAB key's grants. An unknown one is no administrator. */
export function creatorOf(eabKey: Draft | undefined): string {
  return asString(eabKey && registerMember(eabKey, 'made', 'by')) ?? '';
}

/** The hostname or address that a TLS client could take this text for. */
export function hostIn(text: string): Identifier | undefined {
  return hostInCommonName(text) ?? wordInCommonName(text);
}

function powerError(tx: Transaction, operator: string, power: string): string | undefined {
  if (hasAdministratorRole(tx, operator)) return undefined;
  return `only an administrator can issue or grant a certificate that ${power}`;
}
