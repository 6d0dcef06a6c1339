// A checksum of the imported certificates, so that those that Akamu issues cause no new search of them.

import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { TERMS } from '../../../../core/features/acme/records/search-terms.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { type ChangeSource, QueryCache } from '../../../node/query-cache.ts';

/** Changes when a certificate is imported, and when an imported one is revoked or deleted. */
export class ImportChecksum {
  readonly #cache = new QueryCache<string>([CERTIFICATE]);

  read(node: ChangeSource, reader: Reader): Promise<string> {
    return this.#cache.read(node, {}, (previous) => previous ?? queryChecksum(reader));
  }
}

async function queryChecksum(reader: Reader): Promise<string> {
  const sql = `SELECT count(*), sum(i.at_ms % 1000003), count(r.id) FROM search_terms i
    LEFT JOIN search_terms r ON r.term = ? AND r.at_ms = i.at_ms AND r.id = i.id WHERE i.term = ?`;
  const [sums = []] = await reader.rows(sql, [TERMS.revoked, TERMS.account + IMPORTED]);
  return sums.join(' ');
}
