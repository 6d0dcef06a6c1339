// The console pages for certificates, orders, accounts and EAB keys.

import { serialPrefix } from '../../../../core/lib/serial.ts';
import { type ConsolePage, consolePage } from '../../../console/page.ts';
import { accountPage, accountsPage } from './accounts.ts';
import { certificatePage } from './certificate.ts';
import { certificateQuery, certificatesPage } from './certificates.ts';
import { keysPage } from './eab-keys.ts';
import { orderPage, ordersPage } from './orders.ts';

export const CERTIFICATE_PAGES: readonly ConsolePage[] = [
  consolePage({
    path: '/certificates',
    title: 'Certificates',
    section: 'Issuance',
    routes: ['/admin/certs', '/admin/ca'],
    hasFilters: true,
    query: certificateQuery,
    search: {
      label: 'Search certificates',
      placeholder: 'Find a certificate by name, serial or key',
      query: searchQuery,
    },
    render: certificatesPage,
  }),
  consolePage({
    path: '/certificates/*',
    title: 'Certificate',
    routes: ['/admin/certs/{serial}', '/admin/ca', '/admin/certs/{serial}/same-holder'],
    render: certificatePage,
  }),
  consolePage({
    path: '/orders',
    title: 'Orders',
    section: 'Issuance',
    routes: ['/admin/orders'],
    hasFilters: true,
    render: ordersPage,
  }),
  consolePage({
    path: '/orders/*',
    title: 'Order',
    routes: ['/admin/orders/{order}'],
    render: orderPage,
  }),
  consolePage({
    path: '/accounts',
    title: 'Accounts',
    section: 'Issuance',
    routes: ['/admin/accounts'],
    hasFilters: true,
    render: accountsPage,
  }),
  consolePage({
    path: '/accounts/*',
    title: 'Account',
    routes: ['/admin/accounts/{account}'],
    render: accountPage,
  }),
  consolePage({
    path: '/keys',
    title: 'EAB keys',
    section: 'Issuance',
    routes: ['/admin/eab'],
    hasFilters: true,
    render: keysPage,
  }),
];

/** Searches by serial number, key or account if the text looks like one, and else by name. */
function searchQuery(text: string): Record<string, string> {
  const serial = serialPrefix(text);
  if (serial !== undefined) return { serial };
  if (/^[\w-]{43}$/.test(text)) return { key: text };
  return /^[\w-]{27}$/.test(text) ? { account: text } : { name: text };
}
