// Makes the operator decide about clientAuth while valid ACME certificates have it without a profile.
// They may be in use as TLS client certificates, and would lose it at their next renewal.
// Invariant: the more certificates a search has read in vain, the longer the next one waits.

import type { Draft } from '../../../../core/crdt/record.ts';
import { holderOf, OID } from '../../../../core/features/acme/records/certificate-holder.ts';
import { enrollmentOf } from '../../../../core/features/acme/records/enrolled.ts';
import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import { MTC_PROFILE } from '../../../../core/features/issuance-log/contract.ts';
import { isDevice } from '../../../../core/lib/names/device.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import type { Config } from '../../../config/config.ts';
import type { Violation } from '../../../config/violation.ts';
import { type Check, check } from '../../../health/check.ts';
import { peek } from '../../ca/stored.ts';
import { namedAs } from '../queries/renewals.ts';
import { OF_ACCOUNTS, unexpired } from '../queries/unexpired.ts';
import { certificateLine } from './certificates.ts';

const PROBLEM =
  'ACME certificates can be used as TLS client certificates now, but will lose clientAuth when they are renewed';
const FIX =
  'if no VPN or mTLS server relies on that, set default_client_auth = false in [server]. ' +
  'Otherwise set it to true, until those clients use a profile with client_auth';

/** The pause for each certificate that a search has read. It comes to an hour for 100,000. */
const PAUSE_MS = 36;

export function clientAuthCheck(): Check {
  // Only a peer or a stored order can add one after a search has found none.
  let foundNone: { readonly version: number; readonly untilMs: number } | undefined;
  return check({
    finds: {
      'client-auth-open': {
        severity: 'error',
        scope: 'cluster',
        doc:
          'Valid ACME certificates without a profile have `clientAuth`, which their renewals will ' +
          'not. [Set `default_client_auth`](../guide/policy.md#client-certificates).',
      },
    },
    isCostly: true,
    needs: 'ready',
    run: async ({ config, node, reader, nowMs }) => {
      if (config.server.defaultClientAuth !== undefined || reader === undefined) {
        foundNone = undefined;
        return [];
      }
      const version = node.changeCount(CERTIFICATE.name);
      if (foundNone && (foundNone.version === version || nowMs < foundNone.untilMs)) return [];
      const { example, count } = await findExample(reader, nowMs);
      foundNone = example ? undefined : { version, untilMs: nowMs + count * PAUSE_MS };
      if (example === undefined) return [];
      const details = [`for example: ${example}`];
      const next = { fix: `${FIX}. Then run`, command: 'akamu reload' };
      return [{ code: 'client-auth-open', message: PROBLEM, details, ...next }];
    },
  });
}

/** For `akamu config check`, whose other steps report a database that cannot be searched. */
export async function clientAuthErrors(
  { server, database }: Config,
  nowMs: number,
): Promise<readonly Violation[]> {
  if (server.defaultClientAuth !== undefined) return [];
  const found = await peek(database, (reader) => findExample(reader, nowMs)).catch(() => {});
  if (found?.example === undefined) return [];
  return [{ paths: [['server']], message: `${PROBLEM}. For example: ${found.example}`, fix: FIX }];
}

/** Describes the one that expires first, if there is one, and counts the certificates read. */
async function findExample(reader: Reader, nowMs: number) {
  let count = 0;
  for await (const certificates of unexpired(reader, OF_ACCOUNTS, nowMs)) {
    count += certificates.length;
    const record = certificates.find(wouldLoseClientAuth);
    if (record === undefined) continue;
    const { notAfterMs } = certificateSpec(record);
    return {
      example: certificateLine({ ...namedAs(record), notAfterMs, serial: record.id }),
      count,
    };
  }
  return { example: undefined, count };
}

function wouldLoseClientAuth(record: Draft): boolean {
  const { profile = MTC_PROFILE, identifiers, der } = certificateSpec(record);
  if (profile !== MTC_PROFILE || enrollmentOf(record) || identifiers.some(isDevice)) return false;
  // Parsing takes far longer than this search, which rules out nearly every certificate.
  if (!Buffer.from(der, 'base64').includes(OID.clientAuth, 'hex')) return false;
  return CERTIFICATE.read(record, 'status') !== 'revoked' && holderOf(der).isClient;
}
