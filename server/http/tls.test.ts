// When a listener replaces its certificate, and what it warns about. The server is fake.

import { EventEmitter } from 'node:events';
import type { Server, ServerOptions } from 'node:https';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../core/lib/time.ts';
import { objectIdentifier, sequence } from '../../io/pki/der.ts';
import { toPem } from '../../io/pki/pem.ts';
import { OID } from '../../io/pki/x509/oids.ts';
import { withFakeTimers } from '../../io/testing/fake-timers.ts';
import { textLog } from '../../io/testing/logs.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { dnsName } from '../../tools/rig/csr.ts';
import { certified } from '../features/acme/validate/testing/device.ts';
import { MINUTE_MS, START_MS, setClock } from '../testing/clock.ts';
import { readConfig } from '../testing/config.ts';
import { fixSuite } from '../testing/fixes.ts';
import { certificateWarnings, ListenerTls } from './tls.ts';

const test = fixSuite();
test.before.each(() => setClock(START_MS));

const END_MS = START_MS + 100 * DAY_MS;

function certificateFor(usage: string): string {
  const extensions = new Map([
    ['2.5.29.17', sequence(dnsName('ca.test'))],
    ['2.5.29.37', sequence(objectIdentifier(usage))],
  ]);
  const { der } = certified(undefined, { extensions, notBeforeMs: START_MS, notAfterMs: END_MS });
  return toPem('CERTIFICATE', der);
}

const GOOD = certificateFor(OID.serverAuth);

/** The source and the client CAs yield what `next` has, and throw it if it is an error. */
function open() {
  const read = readConfig('base_url = "https://ca.test"', 'akamu.toml');
  assert.ok(read.ok);
  const next: { cert?: string | Error | undefined; ca: string | Error } = { cert: GOOD, ca: 'one' };
  const seen = { reads: 0, lines: [] as string[], contexts: [] as unknown[] };
  const source = () => {
    const { cert } = next;
    seen.reads++;
    if (cert instanceof Error) throw cert;
    next.cert = undefined;
    return cert === undefined ? undefined : { cert, key: '' };
  };
  const trust = () => {
    if (next.ca instanceof Error) throw next.ca;
    return { ca: next.ca, requestCert: true };
  };
  const log = textLog((line) => seen.lines.push(line));
  const tls = new ListenerTls(read.config, source, log, trust, () => Promise.reject(new Error()));
  const server = Object.assign(new EventEmitter(), {
    setSecureContext: ({ ca }: ServerOptions) => seen.contexts.push(ca),
  });
  tls.keep(server as unknown as Server);
  return { tls, server, next, seen };
}

test('each reason to reject a certificate is reported from its first moment', () => {
  const overdueMs = END_MS - 10 * DAY_MS;
  for (const [cert, former, nowMs, expected] of [
    [GOOD, [], START_MS - 1, /^blocks: .*not valid yet .*certificate$/],
    [GOOD, [], START_MS, /^$/],
    [GOOD, [], overdueMs, /^$/],
    [GOOD, [], overdueMs + 1, /^warns: .*expires soon/],
    [GOOD, [], END_MS, /^blocks: .*has expired/],
    [GOOD, ['https://[::1]'], START_MS, /^blocks: .*former_base_urls \(host ::1,.* that URL$/],
    [certificateFor(OID.clientAuth), [], START_MS, /^blocks: .*serverAuth/],
  ] as const) {
    const urls = { baseUrl: 'https://ca.test', formerBaseUrls: former };
    const warnings = certificateWarnings(cert, urls, nowMs).map(
      ({ blocksClients, message, fix }) =>
        `${blocksClients ? 'blocks' : 'warns'}: ${message} ${fix}`,
    );
    assert.match(warnings.join('\n'), expected);
  }
});

test('the source is read on a timer until the end, even while the database is down', () =>
  withFakeTimers(async (timers) => {
    allowWarnings('http/tls.ts');
    const { tls, seen } = open();
    timers.fire(MINUTE_MS);
    await nextTurn();
    tls.close();
    assert.equal([seen.reads, timers.pending], [2, 0]);
  }));

test('a connection causes one refresh if the clock has moved by over two minutes', () => {
  const { tls, server, seen } = open();
  const reads = [120_000, 120_001, 120_002, 0].map((offsetMs) => {
    setClock(START_MS + offsetMs);
    server.emit('connection');
    return seen.reads;
  });
  tls.close();
  assert.equal(reads, [1, 2, 2, 3]);
});

test("a client's certificate is read after the handshake, to clear OpenSSL's error queue", () => {
  const { tls, server } = open();
  let reads = 0;
  server.emit('secureConnection', { getPeerCertificate: () => reads++ });
  tls.close();
  assert.is(reads, 1);
});

test('a refresh applies what has changed, and logs each problem once for a certificate', () => {
  allowWarnings(
    'cannot read the client CA certificates',
    'cannot renew the server certificate',
    'does not allow serverAuth',
  );
  const { tls, next, seen } = open();
  tls.close();
  const broken = new Error('broken');
  for (const [change, contexts, failures, logged] of [
    [{}, [], 0, /^$/],
    [{ ca: 'two' }, ['two'], 0, /^$/],
    [{ ca: broken }, [], 1, /^ERROR.*client CA/],
    [{ ca: 'two', cert: broken }, [], 1, /^ERROR.*cannot renew/],
    [{}, [], 1, /^$/],
    [{ cert: GOOD }, ['two'], 0, /^INFO.*renewed/],
    [{ cert: broken }, [], 1, /^ERROR.*cannot renew/],
    [{ cert: certificateFor(OID.clientAuth) }, ['two'], 0, /\nWARN.*serverAuth/],
  ] as const) {
    Object.assign(next, change);
    tls.refresh();
    assert.equal([seen.contexts.splice(0), tls.failures.length], [contexts, failures]);
    assert.match(seen.lines.splice(0).join(''), logged);
  }
});

test.run();
