// Whether this node has served a client although its listener does not match `base_url`, which shows
// that a proxy forwards to it. The evidence comes from the audit log, so it survives a restart.
// Invariant: clients of another node, or of an earlier config file, prove nothing.

import { statSync } from 'node:fs';
import { isCreatedBy } from '../../../core/features/acme/records/creator.ts';
import { enrollmentOf } from '../../../core/features/acme/records/enrolled.ts';
import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { certificateSpec } from '../../../core/features/acme/records/records.ts';
import { SERVER } from '../../../core/features/acme/records/server-account.ts';
import { isLoopback, parseListenAddress } from '../../../io/address.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { loadRecords } from '../../api/find.ts';
import type { Config } from '../../config/config.ts';
import { portOf } from '../../config/node/checks.ts';
import type { CheckContext } from '../../health/check.ts';
import { type AuditSearch, findAudit } from '../audit/queries.ts';
import { lookUpHost } from '../cluster/shared-names.ts';

const MAX_EVENTS = 100;
const STARTED = 'node: listening';
const ISSUED = 'ca: certificate issued';

export class ServedClients {
  #hasEvidence = false;

  async provesProxy({ config, node, reader }: CheckContext): Promise<boolean> {
    if (node === 'stopped' || reader === undefined) return false;
    this.#hasEvidence ||= await hasEvidence(reader, node.id, config);
    return this.#hasEvidence && !(await isReachedDirectly(config));
  }
}

async function hasEvidence(reader: Reader, node: string, config: Config): Promise<boolean> {
  const servedMs = await lastServedMs(reader, node, config);
  if (servedMs === undefined) return false;
  // The listener and the URL change only at a start, and only if the file has changed.
  const editedMs = statSync(config.sourceFile, { throwIfNoEntry: false })?.ctimeMs ?? Infinity;
  const sinceMs = Math.min(editedMs, servedMs);
  const starts = await findEvents(reader, STARTED, { node, chain: 'operators', sinceMs });
  return starts.length === 0 || starts.some(({ at }) => Date.parse(at) <= servedMs);
}

/** When this node last issued a certificate that a client had ordered from it. */
async function lastServedMs(reader: Reader, node: string, { gossip }: Config) {
  for (const event of await findEvents(reader, ISSUED, { node, chain: 'clients' })) {
    const [record] = (await loadRecords(reader, CERTIFICATE.name, [`${event['serial']}`])).values();
    // A device has come through another listener.
    if (record === undefined || enrollmentOf(record) !== undefined) continue;
    const { account, order, renewalOf } = certificateSpec(record);
    // STAR orders renew without their clients, and a node may finish a peer's order.
    const isOwnOrder = gossip === undefined || isCreatedBy(order, node);
    if (account !== SERVER && renewalOf === undefined && isOwnOrder) return Date.parse(event.at);
  }
  return undefined;
}

/** The latest events with this name, newest first. */
async function findEvents(
  reader: Reader,
  name: string,
  where: Omit<AuditSearch, 'words' | 'limit'>,
) {
  const { items } = await findAudit(reader, { ...where, words: [name], limit: MAX_EVENTS });
  return items.map(({ event }) => event).filter(({ event }) => event === name);
}

/** Whether a client on this host needs no proxy, as when /etc/hosts maps the name to loopback. */
async function isReachedDirectly(config: Config): Promise<boolean> {
  const listener = parseListenAddress(config.listenAddr);
  for (const url of [config.baseUrl, ...config.formerBaseUrls]) {
    if (listener?.kind !== 'tcp' || listener.port !== portOf(new URL(url))) continue;
    if ((await lookUpHost(url))?.some(({ address }) => isLoopback(address))) return true;
  }
  return false;
}
