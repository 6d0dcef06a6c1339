// The metrics of ACME.

import type { MetricTable } from '../../../io/metrics.ts';

export const ACME_METRICS = {
  akamu_acme_problems_total: {
    type: 'counter',
    help: 'Errors returned to ACME and EST clients, by ACME type (RFC 8555 section 6.7).',
    labels: { type: 48 },
  },
  akamu_certificates_issued_total: {
    type: 'counter',
    help: 'Certificates issued by this node.',
    labels: {},
  },
  akamu_certificates_revoked_total: {
    type: 'counter',
    help: 'Certificates revoked by this node.',
    labels: {},
  },
  akamu_validations_total: {
    type: 'counter',
    help: 'Challenge validations on this node, by type and outcome.',
    labels: {
      type: [
        'http-01',
        'dns-01',
        'tls-alpn-01',
        'dns-account-01',
        'dns-persist-01',
        'email-reply-00',
        'device-attest-01',
      ],
      outcome: ['valid', 'invalid', 'retry'],
    },
  },
} as const satisfies MetricTable;

declare module '../../../io/metrics.ts' {
  interface DeclaredMetrics extends Readonly<typeof ACME_METRICS> {}
}
