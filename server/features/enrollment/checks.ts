// The checks that devices can renew, and that this node can use each token issuer. The second also
// keeps the issuers' keys fresh.

import type { Policy } from '../../../core/features/acme/policy.ts';
import { ACCOUNT, CERTIFICATE, EAB } from '../../../core/features/acme/records/kinds.ts';
import { type Check, check, listDetails } from '../../health/check.ts';
import { clientRejection } from '../../openid/client-auth.ts';
import { explain } from '../../openid/errors.ts';
import { certificateLine } from '../certificates/checks/certificates.ts';
import { providerOf } from './login/provider.ts';
import { isForPeople, type LoginConfig } from './settings.ts';
import { findStranded, groupStranded, type Stranded } from './stranded.ts';

declare module '../../health/check.ts' {
  interface CheckContext {
    /** A new object after every change of the CAs or the config. */
    readonly policy: () => Policy;
  }
}

interface Scan {
  readonly policy: Policy;
  /** Changes with every write of a record that the scan reads. */
  readonly version: string;
  readonly atMs: number;
  readonly found: readonly Stranded[];
}

const HOUR_MS = 3_600_000;
const MAX_LISTED = 50;

const issuers = check({
  finds: {
    'token-keys-unavailable': {
      severity: 'warning',
      scope: 'node',
      canBeTransient: true,
      doc:
        'The node cannot load the keys of a [token issuer](tokens.md#the-issuers-keys), or the ' +
        'issuer rejects `client_secret`. People cannot log in, and workloads get 503 once the ' +
        "node's copy of the keys is too old. ACME still works.",
    },
  },
  // An issuer that hangs must delay neither the start nor every status request.
  isCostly: true,
  isRemote: true,
  run: async ({ config: { tokens, estListenAddr }, issuerKeys, self }) => {
    const found = [...tokens].map(async ([name, section]) => {
      if (estListenAddr === undefined && !isForPeople(section)) return [];
      const keys = await issuerKeys.refresh(section, 'routine');
      if (!(keys instanceof Error))
        return isForPeople(section) ? rejectedSecret(name, section, self.name) : [];
      return {
        code: 'token-keys-unavailable',
        subject: name,
        message: `The issuer's keys for [tokens.${name}] are unavailable on ${self.name}`,
        details: [keys.message],
        fix: section.jwksFile
          ? 'correct that file, or jwks_file'
          : 'check that the issuer is up, and the URL and proxy in that section',
      } as const;
    });
    return (await Promise.all(found)).flat();
  },
});

async function rejectedSecret(name: string, section: LoginConfig, node: string) {
  const rejection = await clientRejection(providerOf(section).registration);
  if (rejection === undefined) return [];
  return {
    code: 'token-keys-unavailable',
    subject: name,
    message: `The issuer rejects client_secret in [tokens.${name}], so logins fail on ${node}`,
    details: [explain(rejection, section).error],
    fix: 'check that the secret has not expired, and audience and client_auth_method in that section',
  } as const;
}

function renewalCheck(): Check {
  let last: Scan | undefined;
  return check({
    finds: {
      'devices-cannot-renew': {
        severity: 'warning',
        scope: 'cluster',
        doc:
          'The config no longer allows the names, profile or CA of some EST or attested devices, ' +
          'so their next renewal will be refused. See ' +
          '[Keep devices renewing](est.md#keep-devices-renewing).',
      },
    },
    isCostly: true,
    needs: 'ready',
    run: async (context) => {
      const { config, node, reader, nowMs } = context;
      if (reader === undefined) return [];
      const policy = context.policy();
      const version = [CERTIFICATE, ACCOUNT, EAB].map(({ name }) => node.changeCount(name)).join();
      if (last?.policy !== policy || (last.version !== version && !canWait(last, nowMs))) {
        const found = await findStranded(reader, 'devices', { config, policy, nowMs });
        last = { policy, version, atMs: nowMs, found };
      }
      const valid = last.found.filter(({ notAfterMs }) => notAfterMs > nowMs);
      return groupStranded(valid).map(({ id, first, members, description, fix }) => {
        const lineOf = (each: Stranded): string =>
          certificateLine(each) + (each === first ? `: ${each.reason}` : '');
        return {
          code: 'devices-cannot-renew',
          subject: id,
          ca: first.ca,
          message: `${description} cannot renew`,
          ...listDetails(members, MAX_LISTED, lineOf),
          fix,
        };
      });
    },
  });
}

/** A write can end a finding, but only a write from a node with another policy can cause one. */
function canWait({ found, atMs }: Scan, nowMs: number): boolean {
  return found.length === 0 && Math.abs(nowMs - atMs) < HOUR_MS;
}

export function enrollmentChecks(): readonly Check[] {
  return [issuers, renewalCheck()];
}
