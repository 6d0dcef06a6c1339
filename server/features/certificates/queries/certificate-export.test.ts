// The limit of one export at a time. The API's tests check the content.

import { test } from 'uvu';
import type { Reader } from '../../../../io/store/reader.ts';
import { assertBudgetIsRestored } from '../../../../io/testing/budget.ts';
import { exportCertificates } from './certificate-export.ts';

test('after any failed or refused exports, exactly one can run again', () =>
  assertBudgetIsRestored(
    [],
    (hold) => {
      const reader = { dialect: 'sqlite', rows: () => hold().then(() => []) } as unknown as Reader;
      return { limit: 1, refusal: /too many/, start: () => exportCertificates(reader, {}, 0) };
    },
    5,
  ));

test.run();
