// The intermediate keys that a rotation of the cluster secret does not protect, because a stolen
// node had them already: finds them, and says how to retire them.
// Never here: deciding which keys predate the rotation (server/features/ca/queries.ts).

import { printableData } from '../../../../io/printable.ts';
import { problemText } from '../../../../io/problem-text.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { WIDTH } from '../../../cli/layout.ts';
import { caOption } from '../next-steps.ts';
import type { CaDetails, ChainCertificate } from '../queries.ts';

export async function fetchCas(server: AdminServer): Promise<readonly CaDetails[]> {
  return printableData(await callRoute(server, 'GET /admin/ca', {}, 'items')).items;
}

/** Empty if no such key is left. `revoked`: serial numbers that were revoked just now. */
export function exposedKeysText(
  ca: CaDetails,
  nowMs: number,
  revoked: readonly string[] = [],
): string {
  const current = { ...ca, state: 'current', certificate: ca.chain[0]! };
  const usable = [...ca.otherKeys, current].filter(({ isRevoked, certificate }) => {
    return !isRevoked && !revoked.includes(certificate.serial) && nowMs < certificate.notAfterMs;
  });
  const exposed = usable.filter(({ predatesRekey }) => predatesRekey);
  if (exposed.length === 0) return '';
  const problem =
    'a node that was stolen before the last cluster rekey may have these keys of CA ' +
    `${ca.id}. After a theft, retire them (see docs/topics/security.md):`;
  const isReplaced = usable.some((key) => key.state !== 'previous' && !key.predatesRekey);
  const steps = [
    ...(isReplaced ? [] : ['# first, add a new key', `akamu ca renew --new-key${caOption(ca)}`]),
    ...exposed.flatMap(({ state, certificate }) => [
      `# the ${state} key`,
      retirement(ca, certificate),
    ]),
  ];
  return (
    problemText({ severity: 'warning', problem }, WIDTH) +
    steps.map((step) => `  ${step}\n`).join('')
  );
}

/** Throws if revoking these serial numbers would hand issuance to an exposed key. */
export function refuseExposedSuccessor(ca: CaDetails, serials: readonly string[]): void {
  const next = ca.otherKeys.at(-1);
  if (next?.state !== 'next' || !next.predatesRekey || next.isRevoked) return;
  if (!serials.includes(ca.chain[0]!.serial)) return;
  throw new AdminFailure(
    'nothing was revoked: the next key would take over, but it is from before the last cluster ' +
      'rekey, so a stolen node may have it. First add a new key, or revoke the next one:\n' +
      `  akamu ca renew --new-key${caOption(ca)}\n  ${retirement(ca, next.certificate)}`,
  );
}

function retirement(ca: CaDetails, { role, serial }: ChainCertificate): string {
  return role === 'root'
    ? `# ${serial} is a root: remove it from all trust stores`
    : `akamu ca root-list${caOption(ca)} --revoke ${serial}`;
}
