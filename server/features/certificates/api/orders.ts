// Admin routes for recent orders and the reasons why they failed. Invariant: they are read-only.

import { route } from '../../../api/route.ts';
import { found, PAGING, parsePaging } from '../../../api/search.ts';
import { addressFilter } from '../queries/clients.ts';
import { refuseBareTypes } from '../queries/names.ts';
import { findOrders, showOrder } from '../queries/orders.ts';
import { withRequester, withRequesters } from '../queries/requesters.ts';
import { ORDER_QUERY } from './parameters.ts';
import { ORDER_DETAILS, ORDER_PAGE } from './schemas/orders.ts';

export const ORDER_ROUTES = [
  route({
    method: 'GET',
    path: '/admin/orders',
    minRole: 'auditor',
    description: 'Search recent orders, newest first.',
    returns: ORDER_PAGE,
    query: { ...ORDER_QUERY, ...PAGING },
    run: async ({ query, server }) => {
      refuseBareTypes(query);
      const search = { ...query, ...addressFilter(query), ...parsePaging(query) };
      const lookup = findOrders(server.reader, search, Date.now()).then(async ({ items, next }) => {
        return { items: await withRequesters(server.reader, items), next };
      });
      return found(lookup);
    },
  }),
  route({
    method: 'GET',
    path: '/admin/orders/{order}',
    minRole: 'auditor',
    description: 'Get an order and its authorizations.',
    returns: ORDER_DETAILS,
    run: async ({ params, server }) => {
      const missing = 'order not found (orders are deleted a day after they expire)';
      const lookup = showOrder(server.reader, params.order, Date.now());
      return found(
        lookup.then((order) => withRequester(server.reader, order)),
        missing,
      );
    },
  }),
];
