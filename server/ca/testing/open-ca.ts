// Opens one CA without a config file or a database, for tests that choose its history.

import { NO_CA_RECORDS } from '../../../core/features/ca/records.ts';
import { buildCa, type OpenedCa } from '../ca.ts';
import { type AuthorityConfig, caPaths } from '../config.ts';
import type { CaContext } from '../files/ca-files.ts';
import { createCa } from '../files/create.ts';
import { loadIfPresent } from '../files/open.ts';
import { withFileName } from '../files/read.ts';
import type { CaHistory } from '../history/ca-history.ts';
import { requireUsable } from '../history/key-history.ts';
import { withHistory } from '../history/replaced-key.ts';

export type TestContext = CaContext & Partial<CaHistory>;

export const NO_HISTORY: CaHistory = {
  formerIds: [],
  later: [],
  records: NO_CA_RECORDS,
  subordinates: [],
  planned: [],
  installed: [],
  crls: [],
  nowMs: 0,
  nextKeys: [],
  first: undefined,
  secret: undefined,
};

/** Creates the CA's files if there are none. Throws CaError. */
export function openCa(config: AuthorityConfig, context: TestContext): OpenedCa {
  const inputs = { ...NO_HISTORY, ...context };
  const load = () => loadIfPresent(caPaths(config), context.nowMs);
  if (load() === undefined) createCa(config, context);
  const files = load()!;
  return withFileName(config.certFile, () => {
    const history = withHistory(files, config, inputs, context.nowMs);
    requireUsable(history, config.certFile, context.nowMs, false);
    return buildCa(config, history, inputs);
  });
}
