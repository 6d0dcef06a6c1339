// The findings and metrics of CAs. watch.slow.test.ts has those of unfinished changes.

import { renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createMetrics } from '../../../io/metrics.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { openCa } from '../../ca/testing/open-ca.ts';
import { codesOf, runChecks } from '../../testing/checks.ts';
import { readConfig } from '../../testing/config.ts';
import { CA_CHECKS } from './checks.ts';
import { measureCas } from './watch.ts';

const NOW_MS = Date.UTC(2026, 8, 1);
const YEAR_MS = 365.25 * 86_400_000;
const directory = tempDir();

const random = (length: number): Uint8Array => crypto.getRandomValues(new Uint8Array(length));

function fixture() {
  const names = { id: 'default', keyType: 'ec:P-256', commonName: 'CA' } as const;
  const files = { keyFile: join(directory, 'key.pem'), certFile: join(directory, 'cert.pem') };
  const times = { validityDays: 90, caValidityYears: 10 };
  const ca = openCa({ ...names, ...files, ...times }, { nowMs: NOW_MS, random });
  const read = readConfig('', 'test');
  assert.ok(read.ok);
  return {
    ca,
    config: {
      ...read.config,
      ca: [{ ...read.config.ca[0]!, rootKeyFile: join(directory, 'absent') }],
    },
    caWatch: {},
    authorities: new Map([['default', ca]]),
  };
}

test('the metrics show how close the root CRL is to its limit', () => {
  const metrics = createMetrics();
  measureCas({ ...fixture(), metrics });
  assert.match(metrics.render(), /akamu_limit_usage_ratio\{limit="root_crl"\} 0\.00[01]/);
});

test('a renewal is advised with the options that it needs', async () => {
  const context = fixture();
  const commands = async (years: number, rootKey: string) => {
    const ca = [{ ...context.config.ca[0]!, rootKeyFile: join(directory, rootKey) }];
    const changes = { config: { ...context.config, ca }, nowMs: NOW_MS + years * YEAR_MS };
    const findings = await runChecks(CA_CHECKS, { ...context, ...changes });
    return [...new Set(findings.flatMap(({ command }) => command ?? []))];
  };
  assert.equal(await commands(9.6, 'root-key.pem'), ['akamu ca renew']);
  assert.equal(await commands(9.6, 'absent'), ['akamu ca renew --root-key FILE']);
  assert.equal(await commands(19.6, 'root-key.pem'), ['akamu ca renew --renew-root']);
});

test('the expiry of each certificate in the chain is found months ahead', async () => {
  const context = fixture();
  const { ca, authorities } = context;
  const after = async (years: number) => {
    const findings = await runChecks(CA_CHECKS, { ...context, nowMs: NOW_MS + years * YEAR_MS });
    return findings.flatMap(({ code, subject }) => [code, subject]);
  };
  assert.equal(await after(9.4), []);
  assert.equal(await after(9.6), ['ca-expiring', 'default/intermediate']);
  assert.equal(await after(10.1), ['ca-expired', 'default/intermediate']);
  assert.equal((await after(19.6)).slice(2), ['ca-expiring', 'default/root']);
  authorities.set('default', { ...ca, expiresMs: NOW_MS + 15 * YEAR_MS, chainExpiresMs: Infinity });
  assert.equal(await after(10.1), [], 'after a renewal');
  authorities.set('default', { ...ca, chainExpiresMs: NOW_MS + YEAR_MS });
  assert.equal(await after(0.4), []);
  assert.equal(await after(0.9), ['ca-expiring', 'default/parent']);
  assert.equal(await after(1.1), ['ca-expired', 'default/parent']);
});

test('each reminder of an expiry has its own alert ID', async () => {
  const context = fixture();
  const { expiresMs } = context.ca;
  const reminders = [
    [91, 180],
    [89, 90],
    [31, 90],
    [29, 30],
    [6, 7],
    [0.5, 1],
    [-1, 0],
  ] as const;
  for (const [days, reminder] of reminders) {
    const [found] = await runChecks(CA_CHECKS, {
      ...context,
      nowMs: expiresMs - days * 86_400_000,
    });
    assert.is(found?.alertId, `ca/default/issuing/${expiresMs}/${reminder}`);
  }
});

test('a revoked key is an error only until its successor issues', async () => {
  const context = { ...fixture(), nowMs: NOW_MS };
  const revoked = { ...context.ca, revocation: {} as never };
  context.authorities.set('default', revoked);
  assert.equal(await codesOf(CA_CHECKS, context), ['ca-revoked']);
  context.authorities.set('default', { ...revoked, successors: [{ ...context.ca, sinceMs: 0 }] });
  assert.equal(await codesOf(CA_CHECKS, context), []);
});

test('the root key is reported until it has left the host', async () => {
  const context = { ...fixture(), nowMs: NOW_MS };
  const file = join(directory, 'root-key.pem');
  context.config.ca[0]!.rootKeyFile = file;
  assert.equal(await codesOf(CA_CHECKS, context), ['root-key-online']);
  const later = join(directory, 'root-key-2.pem');
  renameSync(file, later);
  assert.equal(await codesOf(CA_CHECKS, context), ['root-key-online']);
  rmSync(later);
  assert.equal(await codesOf(CA_CHECKS, context), []);
});

test.run();
