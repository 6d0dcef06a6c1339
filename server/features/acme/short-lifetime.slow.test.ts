// An order for a short lifetime, as release 0.7 reads it during an upgrade or after a rollback.

import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { AcmeClient, http01Solver } from '../../../tools/rig/acme-client.ts';
import { AkamuProcess } from '../../../tools/rig/akamu-process.ts';
import { makeCsr } from '../../../tools/rig/csr.ts';
import { installRelease } from '../../../tools/rig/release-build.ts';
import { releaseNamed } from '../../../tools/rig/releases.ts';
import { openTestbed } from '../../../tools/rig/testbed.ts';

const identifiers = [{ type: 'dns', value: 'short.example.com' }];
const csr = toBase64Url(makeCsr('short.example.com'));

test('release 0.7 shows no notBefore either, and signs the default certificate', async () => {
  const { directory, validation, responder, close } = await openTestbed();
  const options = { directory: join(directory, 'node'), validation, tls: false } as const;
  let node = await AkamuProcess.create(options);
  const solver = http01Solver(responder.keyAuthorizations);
  const client = new AcmeClient(node.directoryUrl, { solver });
  try {
    await node.start();
    await client.register();
    const usual = await client.issue({ order: { identifiers }, csr });
    const startMs = Date.now();
    const notAfter = new Date(startMs + 3_600_000).toISOString();
    const { location } = await client.newOrder({ identifiers, notAfter });
    await node.stop();

    const program = await installRelease(releaseNamed('0.7'), directory);
    const { origin } = node;
    const listen = new URL(origin).host;
    node = await AkamuProcess.create({ ...options, program, listen, baseUrl: origin });
    await node.start();
    const order = JSON.parse((await client.step('order', location)).body);
    assert.not.ok('notBefore' in order);
    const { certificate } = JSON.parse(
      (await client.step('finalize', order.finalize, { csr })).body,
    );
    const leaf = parse((await client.step('certificate', certificate)).body);
    assert.is(Math.round((startMs - leaf.notBeforeMs) / 60_000), 6);
    assert.equal(leaf.subject, parse(usual.pem).subject);
    assert.equal(leaf.extensions, parse(usual.pem).extensions);
  } finally {
    client.session.close();
    await node.stop();
    close();
  }
});

function parse(pem: string) {
  return parseCertificate(new X509Certificate(pem).raw);
}

test.run();
