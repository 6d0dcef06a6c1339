// What operators can ask about orders: what clients wanted lately, and why they did not get it.
// Invariant: it only looks.

import { findOrders, showOrder } from '../records/orders.ts';
import { type Route, route } from './route.ts';
import { found, PAGING, pagingIn } from './search.ts';

export const ORDER_ROUTES: readonly Route[] = [
  route({
    method: 'GET',
    path: '/admin/orders',
    least: 'auditor',
    does: 'Finds orders of the last days, the newest first.',
    query: {
      name: {
        type: 'text',
        optional: true,
        example: 'www.example.com',
        doc: 'A part of a name, or all of it with * for anything.',
      },
      account: { type: 'text', optional: true, example: 'ID', doc: 'Who ordered.' },
      ...PAGING,
    },
    run: async ({ query, server }) => {
      const search = { ...query, ...pagingIn(query) };
      return found(findOrders(server.reader, search, Date.now()));
    },
  }),
  route({
    method: 'GET',
    path: '/admin/orders/{order}',
    least: 'auditor',
    does: 'Shows an order with its authorizations.',
    run: async ({ params, server }) => {
      const missing = 'no order has this id; they are removed a day after they have expired';
      return found(showOrder(server.reader, params.order, Date.now()), missing);
    },
  }),
];
