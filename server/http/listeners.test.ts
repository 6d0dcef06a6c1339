// Binding the listeners, and the trial bind of all ports before startup.

import dns from 'node:dns';
import { EventEmitter, once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freeStablePorts } from '../../tools/rig/ports.ts';
import { readConfig } from '../testing/config.ts';
import { type Listeners, openListeners, requireFree } from './listeners.ts';

const REQUEST = 'POST / HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n';

test('a client that connects during the trial bind does not delay startup', async () => {
  const [acme, admin] = await freeStablePorts(2);
  const read = readConfig(
    `listen_addr = "127.0.0.1:${acme}"\n[admin]\nlisten_addr = "localhost:${admin}"\n`,
    'akamu.toml',
  );
  assert.ok(read.ok);
  let client: Socket | undefined;
  let response = '';
  // The admin listener's name resolves only once the ACME listener has a request in progress.
  const { lookup } = dns;
  const lookupLate = async (...args: Parameters<typeof lookup>): Promise<void> => {
    if (args[0] === 'localhost') {
      client = connect(acme!, '127.0.0.1').on('error', () => {});
      client.write(REQUEST);
      response = String(await once(client, 'data'));
    }
    lookup(...args);
  };
  Object.assign(dns, { lookup: lookupLate });
  try {
    const late = sleep(60_000, 'it waits', { ref: false });
    assert.is(await Promise.race([requireFree(read.config), late]), undefined);
    assert.match(response, '100 Continue');
  } finally {
    Object.assign(dns, { lookup });
    client?.destroy();
  }
});

test('the order and the addresses of the binds follow from the settings', async () => {
  const peers = '[gossip]\npeers = ["http://192.0.2.2:8081"]\n';
  const advertised = `${peers}advertise_url = "http://192.0.2.1:8081"`;
  const [acme, admin, everywhere] = ['127.0.0.1:80', '127.0.0.1:8081', '*:8081'];
  for (const [text, taken, binds, expected] of [
    ['', '', [acme, admin], { acme, admin }],
    ['[server]\nlisten_only_when_ready = true', '', [admin, acme], { acme, admin }],
    [peers, '', [acme, everywhere], { acme, admin, gossip: everywhere }],
    [peers, everywhere, [acme, everywhere], 'failed'],
    [advertised, everywhere, [acme, everywhere, admin], { acme, admin }],
  ] as const) {
    const read = readConfig(`listen_addr = "${acme}"\n${text}`, 'akamu.toml');
    assert.ok(read.ok);
    const tried: string[] = [];
    // These servers open no socket.
    const fake = () => {
      const server = new EventEmitter();
      const listen = ({ host = '*', port = 0 }) => {
        tried.push(`${host}:${port}`);
        if (tried.at(-1) === taken) throw new Error('in use');
        Object.assign(server, { address: () => ({ address: host, port }) });
        queueMicrotask(() => server.emit('listening'));
      };
      return Object.assign(server, { listen });
    };
    const servers = { acme: fake(), admin: fake() } as unknown as Listeners;
    const addresses = await openListeners(read.config, servers).catch(() => 'failed');
    assert.equal([tried, addresses], [binds, expected]);
  }
});

test.run();
