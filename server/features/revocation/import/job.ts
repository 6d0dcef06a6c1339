// Marks a certificate as revoked if its revocation was imported on a node that did not have it yet,
// as in a partition. CRLs and OCSP show such a revocation at once; lists and ARI wait for this job.

import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import {
  REVOKED_SERIAL,
  revocationBy,
} from '../../../../core/features/acme/records/revoked-serial.ts';
import { IMPORT_PAGE, type ImportItem } from '../../../../core/features/revocation/import.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { loadRecords } from '../../../api/find.ts';
import type { ClusterTask } from '../../../node/jobs.ts';
import { QueryCache } from '../../../node/query-cache.ts';

/** A scalar subquery looks up one certificate for each row, where a join might scan them all. */
const CANDIDATES = `SELECT s.id FROM records s WHERE s.kind = '${REVOKED_SERIAL.name}' AND s.id > ?
  AND (SELECT c.state FROM records c WHERE c.kind = 'certificate' AND c.id = s.id) = 'valid'
  ORDER BY s.id LIMIT ${IMPORT_PAGE}`;

export function importedRevocationsTask(reader: Reader): ClusterTask {
  const wanted = new QueryCache<boolean>([CERTIFICATE, REVOKED_SERIAL]);
  const hasUnapplied = async () => !(await unapplied(reader).next()).done;
  return {
    what: 'apply imported revocations',
    isWanted: (node) => wanted.read(node, {}, (previous) => previous ?? hasUnapplied()),
    run: async (node) => {
      // The next pass retries a page that failed.
      for await (const items of unapplied(reader))
        await node.command({ kind: 'import', items }, 'Akamu');
    },
  };
}

async function* unapplied(reader: Reader): AsyncGenerator<readonly ImportItem[]> {
  for (let after: string | undefined = ''; after !== undefined;) {
    const serials: string[] = (await reader.rows(CANDIDATES, [after])).map(([id]) => String(id));
    const revoked = await loadRecords(reader, REVOKED_SERIAL.name, serials);
    const certificates = await loadRecords(reader, 'certificate', serials);
    const items = [...certificates].flatMap(([serial, certificate]) => {
      const { ca } = certificateSpec(certificate);
      const revocation = revocationBy([ca], revoked.get(serial));
      return revocation ? { ca, serial, revocation } : [];
    });
    if (items.length > 0) yield items;
    after = serials[IMPORT_PAGE - 1];
  }
}
