// The metrics of a node's CAs.

import { MAX_CA_FILE_LENGTH } from '../../../core/features/ca/files.ts';
import { activeIssuer } from '../../../core/features/ca/rollover.ts';
import { CRL_LABEL } from '../../../core/lib/pem.ts';
import type { Metrics } from '../../../io/metrics.ts';
import { toPem } from '../../../io/pki/pem.ts';
import type { Authorities } from './issuers.ts';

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
