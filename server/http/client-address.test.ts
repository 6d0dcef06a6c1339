import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { drain, listen } from '../../io/http/listen.ts';
import type { Config } from '../config/config.ts';
import { describeClient, edge } from '../features/acme/http/edge.ts';
import { buildRules } from '../features/acme/rules.ts';
import type { RequestHandler } from '../node/engine.ts';
import { readConfig } from '../testing/config.ts';
import { clientAddress } from './client-address.ts';
import { createServer } from './server.ts';

function message(remoteAddress: string): IncomingMessage {
  return { socket: { remoteAddress }, headers: {} } as unknown as IncomingMessage;
}

test('a client that hangs up immediately cannot spoof its address, and is not served', async () => {
  const received: unknown[] = [];
  const answer: RequestHandler = ({ client }, answered) => {
    received.push(client);
    answered({ status: 200, headers: [], body: '', route: 'none' });
    return () => {};
  };
  const client = (each: IncomingMessage) => ({ client: String(clientAddress(each, [])) });
  const server = createServer(edge({ maxBodyBytes: 1_000, client }, answer, () => {}));
  const port = Number((await listen(server, '127.0.0.1:0', 'listen_addr')).split(':')[1]);
  const request = 'GET / HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: 192.0.2.1\r\n\r\n';
  const hasty = connect(port, '127.0.0.1');
  const isMet = once(server, 'connection');
  await once(hasty, 'connect');
  const [met] = await isMet;
  // Both reach the server before it reads the address.
  hasty.write(request);
  hasty.resetAndDestroy();
  await new Promise((resolve) => met.once('close', resolve));
  const patient = connect(port, '127.0.0.1');
  patient.write(request);
  await once(patient, 'data');
  patient.destroy();
  await drain(server, 1_000);
  assert.equal(received, ['127.0.0.1']);
});

test('a request has a rate limit key only if a rule needs one', () => {
  const config = (text: string) => {
    const result = readConfig(text, 'f');
    return result.ok ? result.config : assert.unreachable();
  };
  const policyOf = (each: Config) => ({ rules: buildRules(each)! });
  let current = config('')!;
  const address = (each: IncomingMessage) =>
    describeClient(each, current, policyOf(current)).client;
  assert.is(address(message('192.0.2.1')), undefined);
  current = config('[policy]\norders_per_address = 3\n')!;
  assert.is(address(message('192.0.2.1')), '192.0.2.1');
});

test('the address and a short, printable user agent are recorded, unless that is turned off', () => {
  const request = message('2001:db8::1');
  request.headers['user-agent'] = `lego\x9b${'x'.repeat(200)}`;
  const senders = ['', '[server]\nrecord_clients = false\n'].map((text) => {
    const result = readConfig(text, 'f');
    return result.ok && describeClient(request, result.config, {}).sender;
  });
  assert.equal(senders, [{ from: '2001:db8::1', agent: `lego?${'x'.repeat(92)}...` }, undefined]);
});

test.run();
