// Reads from a backup which node it was made on, and how far that node's journal had come by then.

import { descriptorFromRecord, NODE } from '../../../core/gossip/members/descriptor.ts';
import { memberUrl } from '../../../core/gossip/members/replacement.ts';
import { readAnnouncement } from '../../../core/gossip/versions/announcements.ts';
import type { Backup } from '../../../io/store/sql/sqlite-backup.ts';
import type { Config } from '../../config/config.ts';
import { readLineage } from '../../node/journal/lineage.ts';
import type { Stamp } from '../../node/journal/lines.ts';
import { readStamp } from '../../node/journal/stamped-store.ts';
import { hasNotedBackup } from '../installation/backup-time.ts';
import { recordsIn } from './keys.ts';

export interface BackupSource {
  /** Such as "node1 at http://10.0.0.1:8082" or "a single node on the host ca1". */
  readonly name: string;
  /** Undefined for a single node. */
  readonly url: string | undefined;
  readonly hasPeers: boolean;
  /** What a journal must include, unless it is older than the backup. */
  readonly saved: Stamp['saved'];
}

export async function readSource(backup: Backup, config: Config): Promise<BackupSource> {
  const { named, host } = await readLineage(backup);
  const self = new Map(await backup.meta()).get('node');
  const nodes = await recordsIn(backup, NODE.name);
  const own = nodes.find(({ id }) => id === self);
  const { label } = readAnnouncement(own && NODE.stored(own, 'announcement'));
  const url = descriptorFromRecord(own)?.url;
  const { createdMs: atMs = 0 } = backup;
  // An idle node writes few stamps. But if it was running, and the journal's disk has no trace of the
  // backup, it has outlived that copy of the journal.
  const { isRunning } = (await readStamp(backup)).stamp ?? {};
  const isDiskOlder = isRunning && !config.server.journalDir && !hasNotedBackup(config, atMs);
  return {
    name: own
      ? `${label?.name ?? self} at ${url}`
      : `a single node${host === undefined ? '' : ` on the host ${host}`}`,
    url,
    hasPeers: nodes.some((each) => each !== own && memberUrl(each) !== undefined),
    saved: named && { ...named, count: named.count + (isDiskOlder ? 1 : 0), atMs },
  };
}
