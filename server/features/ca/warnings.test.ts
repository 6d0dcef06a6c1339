// Log messages about a CA's expiry, at startup and daily afterwards.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createLog } from '../../../io/log.ts';
import { createMetrics } from '../../../io/metrics.ts';
import { readConfig } from '../../testing/config.ts';
import { openCa } from './authority/ca.ts';
import { logCaWarnings, measureCas } from './warnings.ts';

const NOW_MS = Date.UTC(2026, 8, 1);
const YEAR_MS = 365.25 * 86_400_000;
const directory = mkdtempSync(join(tmpdir(), 'akamu-ends-'));

const random = (length: number): Uint8Array => crypto.getRandomValues(new Uint8Array(length));

function fixture() {
  const names = { id: 'default', keyType: 'ec:P-256', commonName: 'CA' } as const;
  const files = { keyFile: join(directory, 'key.pem'), certFile: join(directory, 'cert.pem') };
  const times = { validityDays: 90, caValidityYears: 10 };
  const ca = openCa({ ...names, ...files, ...times }, { nowMs: NOW_MS, random });
  const read = readConfig('', 'test');
  assert.ok(read.ok);
  return { ca, config: () => read.config, authorities: new Map([['default', ca]]) };
}

test('the metrics show how close the root CRL is to its limit', () => {
  const metrics = createMetrics();
  measureCas({ ...fixture(), metrics });
  assert.match(metrics.render(), /akamu_limit_usage_ratio\{limit="root_crl"\} 0\.0[23]/);
});

test('the expiry of a CA and of its root is logged months ahead', () => {
  const { ca, config, authorities } = fixture();
  const loggedAfter = (years: number): string => {
    const lines: string[] = [];
    const write = (line: string): unknown => lines.push(line);
    const log = createLog({
      level: 'info',
      format: 'text',
      timestamps: false,
      now: Date.now,
      write,
    });
    logCaWarnings({ config, authorities, log }, NOW_MS + years * YEAR_MS);
    return lines.map((line) => line.replace(/ id=.*\n/, '')).join('; ');
  };
  assert.is(loggedAfter(9.4), '');
  assert.is(loggedAfter(9.6), 'WARN ca: the CA certificate expires in a few months');
  assert.match(loggedAfter(9.9), /^WARN ca: the CA certificate expires soon/);
  assert.is(
    loggedAfter(10.1),
    'ERROR ca: the CA certificate has expired; cannot issue certificates',
  );
  assert.match(
    loggedAfter(19.6),
    /; WARN ca: the root certificate is expiring, which invalidates all certificates under it$/,
  );
  // A certificate between the intermediate and the root expires first.
  authorities.set('default', { ...ca, chainExpiresMs: NOW_MS + YEAR_MS });
  assert.is(loggedAfter(0.4), '');
  assert.match(loggedAfter(0.9), /^WARN ca: a parent certificate expires soon/);
  assert.match(loggedAfter(1.1), /^ERROR ca: a parent certificate has expired/);
});

test.after(() => rmSync(directory, { recursive: true }));

test.run();
