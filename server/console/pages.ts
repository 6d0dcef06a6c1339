// Every page for operators: its address, of which answers it is made, and what makes it of them. The
// answers are those of server/admin/routes.ts, for the role of whoever looks.
// Invariant: a page shows nothing that its viewer could not ask for.

import type { LogStatus, NoLog } from '../admin/log.ts';
import type { AccountDetails, AccountItem } from '../records/accounts.ts';
import type { AuditLine } from '../records/audit.ts';
import type { BindingItem } from '../records/bindings.ts';
import type { CertificateDetails, CertificateItem } from '../records/certificates.ts';
import type { Page as Found } from '../records/find.ts';
import type { OrderDetails, OrderItem } from '../records/orders.ts';
import type { RecallItem } from '../records/recalls.ts';
import type { Statistics } from '../records/statistics.ts';
import type { Html } from '../welcome/html.ts';
import { accountPage, accountsPage, keysPage, orderPage, ordersPage } from './accounts.ts';
import { certificatePage, certificatesPage } from './certificates.ts';
import type { ClusterStatus } from './cluster.ts';
import type { Viewer } from './frame.ts';
import { logPage } from './log.ts';
import { auditPage, type OperatorItem, operatorsPage, recallsPage } from './oversight.ts';
import { overview } from './overview.ts';

export interface Page {
  /** `*` stands for an id. */
  readonly path: string;
  readonly title: string;
  /** Paths of routes; the id takes the place of `*`. The first one is given the query of the page. */
  readonly asks: readonly string[];
  /** The JSON of each answer; undefined where all but the first was refused. */
  readonly render: (answers: readonly unknown[], viewer: Viewer) => Html;
}

/** A page that is made of one answer. */
function page<T>(
  path: string,
  title: string,
  ask: string,
  render: (answer: T, viewer: Viewer) => Html,
): Page {
  return { path, title, asks: [ask], render: ([answer], viewer) => render(answer as T, viewer) };
}

export const PAGES: readonly Page[] = [
  {
    path: '/',
    title: 'Overview',
    asks: ['/admin/stats', '/admin/gossip/status'],
    render: ([statistics, status], viewer) => {
      return overview(statistics as Statistics, status as ClusterStatus | undefined, viewer);
    },
  },
  page<Found<CertificateItem>>('/certificates', 'Certificates', '/admin/certs', certificatesPage),
  page<CertificateDetails>('/certificates/*', 'Certificate', '/admin/certs/*', certificatePage),
  page<Found<OrderItem>>('/orders', 'Orders', '/admin/orders', ordersPage),
  page<OrderDetails>('/orders/*', 'Order', '/admin/orders/*', orderPage),
  page<Found<AccountItem>>('/accounts', 'Accounts', '/admin/accounts', accountsPage),
  page<AccountDetails>('/accounts/*', 'Account', '/admin/accounts/*', accountPage),
  page<Found<BindingItem>>('/keys', 'Keys', '/admin/eab', keysPage),
  page<Found<RecallItem>>('/recalls', 'Recalls', '/admin/recalls', recallsPage),
  page<Found<AuditLine>>('/audit', 'Audit log', '/admin/audit', auditPage),
  page<LogStatus | NoLog>('/log', 'Issuance log', '/admin/log', logPage),
  page<{ operators: OperatorItem[] }>('/operators', 'Operators', '/admin/operators', operatorsPage),
];

/** The page of a path, with the id that stands in it as it was sent. */
export function pageAt(path: string): { readonly page: Page; readonly id: string } | undefined {
  for (const each of PAGES) {
    if (each.path === path) return { page: each, id: '' };
    const id = each.path.endsWith('*') ? path.slice(each.path.length - 1) : '';
    if (id !== '' && !id.includes('/') && path === each.path.replace('*', () => id)) {
      return { page: each, id };
    }
  }
  return undefined;
}
