// The console pages for certificates, orders, accounts and EAB keys.

import { serialPrefix } from '../../../../core/lib/serial.ts';
import type { ConsolePage } from '../../../console/page.ts';
import { withoutBlankNames } from '../api/name-filters.ts';
import { accountPage, accountsPage } from './accounts.ts';
import { certificatePage } from './certificate.ts';
import { certificateQuery, certificatesPage } from './certificates.ts';
import { keysPage } from './eab-keys.ts';
import { orderPage, ordersPage } from './orders.ts';

export const ACME_PAGES: readonly ConsolePage[] = [
  {
    path: '/certificates',
    title: 'Certificates',
    section: 'Issuance',
    routes: ['/admin/certs', '/admin/ca'],
    query: certificateQuery,
    search: {
      label: 'Search certificates',
      placeholder: 'Find a certificate by name, serial or key',
      query: searchQuery,
    },
    render: certificatesPage,
  },
  {
    path: '/certificates/*',
    title: 'Certificate',
    routes: ['/admin/certs/*', '/admin/ca', '/admin/certs/*/same-holder'],
    render: certificatePage,
  },
  {
    path: '/orders',
    title: 'Orders',
    section: 'Issuance',
    routes: ['/admin/orders'],
    query: withoutBlankNames,
    render: ordersPage,
  },
  { path: '/orders/*', title: 'Order', routes: ['/admin/orders/*'], render: orderPage },
  {
    path: '/accounts',
    title: 'Accounts',
    section: 'Issuance',
    routes: ['/admin/accounts'],
    render: accountsPage,
  },
  { path: '/accounts/*', title: 'Account', routes: ['/admin/accounts/*'], render: accountPage },
  {
    path: '/keys',
    title: 'EAB keys',
    section: 'Issuance',
    routes: ['/admin/eab'],
    render: keysPage,
  },
];

/** Searches by serial number, key or account if the text looks like one, and else by name. */
function searchQuery(text: string): Record<string, string> {
  const serial = serialPrefix(text);
  if (serial !== undefined) return { serial };
  if (/^[\w-]{43}$/.test(text)) return { key: text };
  return /^[\w-]{27}$/.test(text) ? { account: text } : { name: text };
}
