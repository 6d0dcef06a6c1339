// Warns about the CAs of a running node, in the log and as metrics: expiry, revocation, an
// incomplete root CRL and missing keys.

import { MAX_CA_FILE_LENGTH } from '../../../core/features/ca/files.ts';
import { unlistedSerials } from '../../../core/features/ca/hierarchy.ts';
import { activeIssuer } from '../../../core/features/ca/rollover.ts';
import { CRL_LABEL } from '../../../core/lib/pem.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import type { Log } from '../../../io/log.ts';
import type { Metrics } from '../../../io/metrics.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { formatDate } from '../../../io/printable.ts';
import type { Config } from '../../config/config.ts';
import type { CertificateAuthority, OpenedCa } from './authority/ca.ts';
import type { ChainWarning } from './authority/chain-warnings.ts';
import type { Authorities } from './issuers.ts';
import { isRetired } from './settings/profiles.ts';

interface Monitored {
  readonly config: () => Config;
  readonly authorities: Authorities;
  readonly log: Log;
}

const MONTHS_MS = 180 * DAY_MS;

export function logCaWarnings(monitored: Monitored, nowMs: number): void {
  warnOfExpiry(monitored, nowMs);
  for (const [id, ca] of monitored.authorities) {
    for (const { message, fix } of stateWarnings(ca))
      monitored.log.warn('ca', message, { id, fix });
  }
}

/** What an operator has to do before a change to this CA is complete on this node. */
export function stateWarnings(ca: OpenedCa): readonly ChainWarning[] {
  const warnings: ChainWarning[] = [];
  const unlisted = unlistedIn(ca);
  if (unlisted.length > 0) {
    const message = `the root CRL does not list the revoked ${unlisted.join(', ')}`;
    warnings.push({ message, fix: `run akamu ca root-list --ca ${ca.id}` });
  }
  for (const { atMs } of ca.history?.missing.filter(({ local }) => local) ?? []) {
    const message = `this node lacks the key that was added on ${formatDate(atMs)}`;
    warnings.push({
      message,
      fix: 'copy it here, list it in next_key_files, and run akamu reload',
    });
  }
  return warnings;
}

export function waitingText(nodes: readonly string[]): string {
  return `the new key is waiting for ${nodes.join(', ')}; copy it there, list it in next_key_files, and run akamu reload`;
}

/** The revoked serial numbers that a root CRL of this CA lacks. */
function unlistedIn(ca: OpenedCa): readonly string[] {
  const keys = [ca, ...ca.successors];
  return [...new Set(keys.flatMap((key) => unlistedSerials(key.rootRevoked, key.rootList)))];
}

/** Warns about every CA that is revoked, has expired or expires soon, unless it is retired. */
function warnOfExpiry({ config, authorities, log }: Monitored, nowMs: number): void {
  for (const { id, validityDays } of config().ca.filter((ca) => !isRetired(config(), ca))) {
    const authority = activeIssuer(authorities.get(id)!, nowMs);
    const { chainExpiresMs, startsMs } = authority;
    const expiresMs = Math.min(authority.expiresMs, chainExpiresMs);
    const leftMs = expiresMs - nowMs;
    const days_left = Math.floor(leftMs / DAY_MS);
    const [subject, fix] =
      expiresMs < authority.expiresMs
        ? [
            'a parent certificate',
            'have it renewed, then run akamu ca import CERT_FILE --chain FILE',
          ]
        : ['the CA certificate', 'akamu ca renew'];
    if (authority.revocation !== undefined) {
      log.error('ca', 'the CA certificate was revoked; cannot issue certificates', {
        id,
        serial: authority.revocation.serial,
        fix: 'akamu ca renew --new-key',
      });
    } else if (leftMs <= 0) {
      log.error('ca', `${subject} has expired; cannot issue certificates`, { id, fix });
    } else if (days_left < validityDays) {
      const what = `${subject} expires soon; new certificates are shorter than validity_days`;
      log.warn('ca', what, { id, days_left, fix });
    } else if (leftMs < Math.min(MONTHS_MS, (expiresMs - startsMs) / 3)) {
      log.warn('ca', `${subject} expires in a few months`, { id, days_left, fix });
    }
    if (authority.rootPem !== authority.chainPem) warnOfRootExpiry(authority, id, nowMs, log);
  }
}

/** Clients need time to install the next root certificate. */
function warnOfRootExpiry(
  authority: CertificateAuthority,
  id: string,
  nowMs: number,
  log: Log,
): void {
  const days_left = Math.floor((authority.rootExpiresMs - nowMs) / DAY_MS);
  if (days_left * DAY_MS >= MONTHS_MS) return;
  const fix = rootAdvice(authority);
  log.warn('ca', 'the root certificate is expiring, which invalidates all certificates under it', {
    id,
    days_left,
    fix,
  });
}

/** What to run before a CA's root expires. */
export function rootAdvice({ rootExpiresMs, alternate }: CertificateAuthority): string {
  return alternate !== undefined && alternate.expiresMs > rootExpiresMs
    ? 'akamu ca switch-root, once all clients trust the new root certificate'
    : 'akamu ca renew, then have clients trust the new root certificate';
}

export function measureCas({
  authorities,
  metrics,
}: {
  authorities: Authorities;
  metrics: Metrics;
}): void {
  const crlLengths = [...authorities.values()].map((ca) => {
    const { rootList } = ca.successors.at(-1) ?? ca;
    return rootList === undefined ? 0 : toPem(CRL_LABEL, rootList.der).length;
  });
  const usage = Math.max(...crlLengths) / MAX_CA_FILE_LENGTH;
  metrics.set('akamu_limit_usage_ratio', usage, { limit: 'root_crl' });
  for (const [ca, authority] of authorities) {
    const { expiresMs, rootExpiresMs } = activeIssuer(authority, Date.now());
    const set = (certificate: 'issuing' | 'root', ms: number): void => {
      metrics.set('akamu_ca_expiry_timestamp_seconds', ms / 1000, { ca, certificate });
    };
    set('issuing', expiresMs);
    set('root', rootExpiresMs);
  }
}
