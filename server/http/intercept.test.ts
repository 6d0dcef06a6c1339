// The connections that are held until their first bytes arrive. The sockets are fake.

import { EventEmitter } from 'node:events';
import type { Server } from 'node:http';
import type { Server as TlsServer } from 'node:tls';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runs } from '../../core/testing/property-runs.ts';
import { CLOSE_IDLE } from '../../io/http/listen.ts';
import { withEntryCount } from '../../io/testing/budget.ts';
import { withFakeTimers } from '../../io/testing/fake-timers.ts';
import { SILENT_LOG } from '../../io/testing/logs.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { acceptTlsOnSamePort, TLS_HANDSHAKE } from './dual-protocol.ts';

class FakeSocket extends EventEmitter {
  isOpen = true;
  read = (): Buffer | null => null;

  unshift(): void {}

  destroy(): void {
    if (!this.isOpen) return;
    this.isOpen = false;
    this.emit('close');
  }

  receive(bytes: Buffer): void {
    this.read = () => bytes;
    this.emit('readable');
  }
}

const EVENTS = {
  silent: () => {},
  HTTP: (socket: FakeSocket) => socket.receive(Buffer.from('GET')),
  TLS: (socket: FakeSocket) => socket.receive(Buffer.of(TLS_HANDSHAKE)),
  PROXY: (socket: FakeSocket) => socket.receive(Buffer.from('PROXY UNKNOWN\r\n')),
  end: (socket: FakeSocket) => socket.emit('end'),
  error: (socket: FakeSocket) => socket.emit('error', new Error('reset')),
  close: (socket: FakeSocket) => socket.destroy(),
};

test('however connections begin and end, none stays held, and no timer or listener is left', () =>
  withFakeTimers(async (timers) => {
    allowWarnings('unexpected PROXY protocol header');
    const events = fc.array(fc.constantFrom(...(Object.keys(EVENTS) as (keyof typeof EVENTS)[])));
    const property = fc.property(events, (events) => {
      const served = new Set<FakeSocket>();
      const newServer = () => new EventEmitter().on('connection', (socket) => served.add(socket));
      const server = Object.assign(newServer(), {
        closeAllConnections() {},
      });
      const tls = newServer() as unknown as TlsServer;
      const [, entries] = withEntryCount(() =>
        acceptTlsOnSamePort(server as unknown as Server, () => tls, SILENT_LOG),
      );
      const sockets = events.map((event) => {
        const socket = new FakeSocket();
        server.emit('connection', socket);
        EVENTS[event](socket);
        return socket;
      });
      assert.is(timers.pending, events.filter((event) => event === 'silent').length);
      timers.fire();
      for (const socket of sockets) {
        assert.is(socket.isOpen, served.has(socket), 'exactly the served connections must be open');
        socket.destroy();
        assert.equal(socket.eventNames(), []);
      }
      // The rate limit of the warning keeps its subject.
      assert.is(entries(), events.includes('PROXY') ? 1 : 0);
    });
    await fc.assert(property, runs(50));
  }));

/** A port without a certificate, with one new connection. */
function connected() {
  const server = Object.assign(
    new EventEmitter().on('connection', () => {}),
    { closeAllConnections() {} },
  );
  acceptTlsOnSamePort(server as unknown as Server, () => undefined, SILENT_LOG);
  const socket = new FakeSocket();
  server.emit('connection', socket);
  return { server, socket };
}

test('a TLS connection is closed while there is no certificate', () => {
  const { socket } = connected();
  socket.emit('readable');
  assert.ok(socket.isOpen, 'an event without bytes must decide nothing');
  EVENTS.TLS(socket);
  assert.not.ok(socket.isOpen);
});

test('a silent connection is idle after one second', () => {
  const { now } = performance;
  try {
    performance.now = () => 0;
    const { server, socket } = connected();
    const isOpenAt = (ms: number): boolean => {
      performance.now = () => ms;
      server.emit(CLOSE_IDLE);
      return socket.isOpen;
    };
    assert.equal([999, 1_000].map(isOpenAt), [true, false]);
  } finally {
    performance.now = now;
  }
});

test.run();
