// What to do about each cause that stops clients. Invariant: it reads codes, never an error's text.

import { ownValue } from '../../../../core/lib/json.ts';
import type { Step, Stop } from '../outcomes/attempts.ts';
import { UNKNOWN_ACCOUNT } from '../outcomes/exchange.ts';

/** By cause, which is a problem type or one of our own. An entry that also names the step wins. */
const FIXES: { readonly [cause: string]: string } = {
  accountDoesNotExist: 'register these hosts again (see docs/topics/troubleshooting.md)',
  badCSR: "correct the clients' keys and CSRs, or allow them in the profile",
  caa: "allow one of this CA's caa_identities in the CAA record shown",
  connection: 'check that this node can reach the hosts, and that no firewall blocks it',
  dns: "check the names' DNS records, and this node's dns_resolver_addr",
  externalAccountRequired: 'give the clients EAB keys (see docs/guide/policy.md)',
  incorrectResponse: "check the clients' challenge setup, and this node's dns_resolver_addr",
  invalidProfile: 'correct the profile that the clients request, or its settings',
  rateLimited:
    'raise the limit in [policy], and have any proxy pass on addresses, with proxy_protocol if it passes TLS through (see docs/topics/proxies.md)',
  rejectedIdentifier: 'correct the names, or allow them in [policy] and the profile',
  'challenge rejectedIdentifier': "add the hosts' networks to validation_networks",
  serverInternal: "remove the cause of the error shown; the node's log may say more",
  tls: 'check that the hosts serve TLS, and for tls-alpn-01 that no proxy ends it',
  'account unauthorized': 'give the clients valid EAB keys, or register them again',
  'account not-found': "check the clients' directory URL, former_base_urls and any proxy",
  'unknown-url': 'add the URL that clients use to former_base_urls, or correct base_url',
  'untrusted-root': "install this CA's root on the clients, or correct [tls] cert_file",
};

const STEP_FIXES: { readonly [step in Step]: string } = {
  handshake: 'correct the error shown, in [tls], the load balancer or the clients',
  nonce: 'check for a proxy that caches or drops Replay-Nonce, or blocks POST',
  account: 'correct the error shown, in the clients or in a proxy',
  order: 'correct the error shown, in the clients, their accounts or a proxy',
  challenge: "check challenge_types, and the clients' challenge setup and logs",
  certificate: "check the clients' logs, and that the CA allows their keys and names",
  enrollment:
    'correct the error shown, in the clients, their EAB keys or [tokens] (see docs/topics/est.md and docs/topics/tokens.md)',
  login:
    'correct the error shown, at the identity provider or in [tokens] (see docs/topics/people.md)',
};

/** Clients that knew another root get these from a node that has lost its data. */
const NEW_ROOT_CAUSES: readonly string[] = [UNKNOWN_ACCOUNT, 'untrusted-root'];

export function fixFor({ step, cause }: Pick<Stop, 'step' | 'cause'>, hasIssued = true): string {
  const fix = ownValue(FIXES, `${step} ${cause}`) ?? ownValue(FIXES, cause) ?? STEP_FIXES[step];
  if (hasIssued || !NEW_ROOT_CAUSES.includes(cause)) return fix;
  return (
    'this CA has never issued over ACME. If the node has lost its data and made a new root, ' +
    `restore its backup (see docs/guide/backup.md). Otherwise, ${fix}`
  );
}
