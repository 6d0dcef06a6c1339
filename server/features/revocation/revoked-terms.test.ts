import * as assert from 'uvu/assert';
import { CrlScan } from '../../../core/features/revocation/crl-entries.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { openStore } from '../../node/store.ts';
import { databaseConfig } from '../../testing/config.ts';
import { certificateOf, NOW, onEachDatabase } from '../certificates/queries/testing/databases.ts';

onEachDatabase('revoked terms', {
  'a CRL is complete even if the search index was damaged': async ({ url, store, write, exec }) => {
    const sample = { names: ['a.test'], from: -1, to: 1 };
    await write(...[0, 1, 2, 3].map((at) => certificateOf(at, { ...sample, isRevoked: at > 0 })));
    await store.close();
    await exec("DELETE FROM search_terms WHERE id = '000001'");
    await exec("UPDATE search_terms SET at_ms = 1 WHERE id = '000002'");
    const config = databaseConfig(url);
    const reopened = await openStore(SCHEMA, config, { mustExist: true });
    const scan = new CrlScan({ ca: 'default', shownMs: NOW, thisUpdateMs: NOW });
    const page = await reopened.select(scan.query!).finally(() => reopened.close());
    const serials = scan.take(page).map(({ serial }) => serial);
    assert.equal(serials, ['000001', '000002', '000003']);
  },
}).run();
