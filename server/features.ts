// The list of the server's features. Each builds on those that precede it.

import type { Feature } from './feature.ts';
import { acmeFeature } from './features/acme/feature.ts';
import { auditFeature } from './features/audit/feature.ts';
import { backupFeature } from './features/backup/feature.ts';
import { caFeature } from './features/ca/feature.ts';
import { certificatesFeature } from './features/certificates/feature.ts';
import { clientHealthFeature } from './features/client-health/feature.ts';
import { clusterFeature } from './features/cluster/feature.ts';
import { enrollmentFeature } from './features/enrollment/feature.ts';
import { installationFeature } from './features/installation/feature.ts';
import { issuanceLogFeature } from './features/issuance-log/feature.ts';
import { journalFeature } from './features/journal/feature.ts';
import { notificationsFeature } from './features/notifications/feature.ts';
import { oidcFeature } from './features/oidc/feature.ts';
import { operatorsFeature } from './features/operators/feature.ts';
import { overviewFeature } from './features/overview/feature.ts';
import { ownTlsFeature } from './features/own-tls/feature.ts';
import { retentionFeature } from './features/retention/feature.ts';
import { revocationFeature } from './features/revocation/feature.ts';
import { verificationFeature } from './features/verification/feature.ts';

export const FEATURES: readonly Feature[] = [
  auditFeature,
  operatorsFeature,
  caFeature,
  issuanceLogFeature,
  acmeFeature,
  ownTlsFeature,
  certificatesFeature,
  clientHealthFeature,
  enrollmentFeature,
  revocationFeature,
  verificationFeature,
  clusterFeature,
  retentionFeature,
  journalFeature,
  installationFeature,
  backupFeature,
  overviewFeature,
  notificationsFeature,
  oidcFeature,
];
