// Recognizes an order that waits for an issuance log that can never grow, so that its client gives up.

import { caOf, orderSpec } from '../../../../core/features/acme/records/records.ts';
import { LOG_CA } from '../../../../core/features/issuance-log/contract.ts';
import type { WebResponse } from '../../../../core/lib/web.ts';
import { bodyOf } from '../../../check/response-body.ts';
import type { World } from '../../../world/world.ts';
import { canGrow } from '../../issuance-log/state.ts';
import { idOf } from './exchange-metadata.ts';
import type { Flow } from './state.ts';

/** The order may wait for its first certificate, or for a STAR renewal. */
export function waitsForStalledLog({ memory }: Flow, response: WebResponse, world: World): boolean {
  const { route, status } = response;
  const isWaiting =
    route === 'finalize'
      ? bodyOf(response)['status'] === 'processing'
      : route === 'star-certificate' && status === 503;
  if (world.phase !== 'liveness' || !isWaiting) return false;
  const [order] = world.nodes.flatMap(({ disk }) => disk.get('order', idOf(memory.order)) ?? []);
  return order !== undefined && caOf(orderSpec(order)) === LOG_CA && !canGrow(world);
}
