// The metrics of a node's CAs.

import { activeIssuer } from '../../../core/features/ca/rollover.ts';
import type { Metrics } from '../../../io/metrics.ts';
import { MAX_PARENT_CRL_BYTES } from '../../ca/history/crl-files.ts';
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
    return rootList?.der.length ?? 0;
  });
  const usage = Math.max(...crlLengths) / MAX_PARENT_CRL_BYTES;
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
