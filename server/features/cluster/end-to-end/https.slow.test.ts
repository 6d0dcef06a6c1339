// Peers behind TLS: NODE_EXTRA_CA_CERTS adds to the CAs that the client trusts.

import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { createSecureServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { openCa } from '../../../ca/testing/open-ca.ts';
import { readConfig } from '../../../testing/config.ts';
import { issueToServer } from '../../own-tls/own-certificate.ts';

const CLIENT = new URL('../../../../io/peer/https-client.ts', import.meta.url).href;

/** What a process that trusts `root` gets from the server at `port`. */
async function called(port: number, root: string | undefined): Promise<string> {
  const script = `
    const { PeerClient } = await import(${JSON.stringify(CLIENT)});
    const client = new PeerClient();
    const url = 'https://localhost:${port}';
    const request = { url, path: '/x', headers: {}, timeoutMs: 60_000, maxBytes: 100 };
    await client.post({ ...request, body: new Uint8Array(30_000) }).then(
      (answer) => process.stdout.write(\`\${answer.status} \${answer.body}\n\`),
      (error) => process.stdout.write(error.message),
    );
    client.close();`;
  const env = { ...process.env, ...(root !== undefined && { NODE_EXTRA_CA_CERTS: root }) };
  const args = ['--input-type=module', '-e', script];
  return (await promisify(execFile)(process.execPath, args, { env })).stdout.trim();
}

/** Runs with a TLS server and its root certificate. Like most proxies, it prefers HTTP/2. */
async function withServer(run: (port: number, root: string) => Promise<void>): Promise<void> {
  const directory = tempDir();
  const text = `[[ca]]\nkey_file = "${directory}/key.pem"\ncert_file = "${directory}/cert.pem"\n`;
  const read = readConfig(text, 'test');
  assert.ok(read.ok);
  const { config } = read;
  const random = (length: number): Uint8Array => new Uint8Array(randomBytes(length));
  const [ca] = config.ca;
  const authority = openCa(ca as Parameters<typeof openCa>[0], { nowMs: Date.now(), random });
  const identity = issueToServer(['https://localhost'], authority, 30, Date.now());
  const options = { cert: identity.cert, key: identity.key, allowHTTP1: true };
  const server = createSecureServer(options, ({ httpVersion }, reply) => {
    reply.end(`HTTP/${httpVersion}`);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  try {
    await run(port, ca!.rootCertFile);
  } finally {
    server.close();
  }
}

test('a peer is called only if its certificate is trusted, and over HTTP/1.1', async () => {
  await withServer(async (port, root) => {
    assert.match(await called(port, undefined), /certificate/);
    assert.is(await called(port, root), '200 HTTP/1.1');
  });
});

test.run();
