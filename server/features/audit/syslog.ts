// Sends audit lines to syslog as RFC 5424 messages: over TLS (RFC 5425), TCP with the same framing
// (RFC 6587 §3.4.1), or UDP (RFC 5426). Local syslog goes through `logger`, because Node.js has no
// Unix datagram sockets. Invariant: it never blocks callers, and memory stays bounded. Syslog has
// no acknowledgments, so the last minute's lines are resent after a disconnect or crash. Never
// here: the content of lines, or retrying those that it has no room for (feed.ts).

import { spawn } from 'node:child_process';
import { createSocket, type Socket } from 'node:dgram';
import { lookup } from 'node:dns';
import { once } from 'node:events';
import { connect, isIP } from 'node:net';
import { hostname } from 'node:os';
import { addAbortSignal, Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { type Explanation, explanationText } from '../../../core/lib/explanation.ts';
import { parseSyslogAddress, type SyslogAddress } from '../../../io/address.ts';
import {
  CLIENT_CERTIFICATE_FIX,
  connectionError,
  explainConnectionError,
} from '../../../io/connection-error.ts';
import type { Failure } from '../../../io/failure.ts';
import type { Log } from '../../../io/log.ts';
import { type ClientTls, type ClientTlsOptions, hostTls } from '../../../io/pki/client-tls.ts';
import { unlessAborted, within } from '../../../io/timeout.ts';
import type { AuditSink, PositionedLine } from './feed.ts';

/** RFC 5424 §6.2.1: facility 13, "log audit", and severity 5, "notice". */
const PRIORITY = 13 * 8 + 5;
const MAX_WAITING = 10_000;
/** Lines sent within this time may not have arrived. */
const AGAIN_MS = 60_000;
const MAX_AGAIN = 10_000;
/** Delays between connection attempts. The last one repeats. */
const RETRY_MS = [1_000, 5_000, 30_000] as const;
/** A connection counts as working after this long, since UDP errors arrive with a delay. */
const PROVEN_MS = 2_000;
/** A connection attempt or a write that takes this long counts as a failure. */
const STALLED_MS = 15_000;
const CLOSE_MS = 1_000;
const KEEP_ALIVE_MS = 10_000;
const ACTION = 'send the audit log to syslog';
const TAG = 'akamu';
const LOGGER = ['-t', 'akamu-audit', '-p', 'authpriv.notice', '--size', '16384'];

export class Syslog implements AuditSink {
  readonly name = 'syslog';
  readonly #address: string;
  readonly #target: SyslogAddress;
  readonly #log: Log;
  readonly #tls: ClientTls;
  readonly #nowMs: () => number;
  #waiting: PositionedLine[] = [];
  #sent: { readonly line: PositionedLine; readonly monoMs: number }[] = [];
  /** Lines already resent after the loss of a working connection. */
  readonly #repeated = new WeakSet<PositionedLine>();
  #stream: Writable | undefined;
  #openedMonoMs = 0;
  /** When the write in progress began. */
  #writeMonoMs: number | undefined;
  /** Why the last connection failed, until another one has proven to work. */
  #error: string | undefined;
  #tries = 0;
  #pause: NodeJS.Timeout | undefined;
  #isOpening = false;
  #isClosed = false;

  /** `address`: the validated setting. `nowMs`: a monotonic clock. */
  constructor(
    address: string,
    log: Log,
    tls: ClientTls = hostTls,
    nowMs: () => number = () => performance.now(),
  ) {
    this.#address = address;
    this.#target = parseSyslogAddress(address)!;
    this.#log = log;
    this.#tls = tls;
    this.#nowMs = nowMs;
  }

  get capacity(): number {
    return Math.max(0, MAX_WAITING - this.#waiting.length);
  }

  get failures(): readonly Failure[] {
    const nowMs = this.#nowMs();
    // An idle node sends no further line that would clear the error.
    const hasRecovered =
      this.#stream !== undefined &&
      this.#waiting.length === 0 &&
      nowMs - this.#openedMonoMs >= PROVEN_MS;
    const isStalled = nowMs - (this.#writeMonoMs ?? nowMs) >= STALLED_MS;
    const reason = isStalled ? 'the server does not respond' : this.#error;
    if (reason === undefined || hasRecovered) return [];
    const fix = `check the syslog server at ${this.#address}; the missed events follow once it is back`;
    return [{ action: ACTION, reason, fix }];
  }

  async take(lines: readonly PositionedLine[]): Promise<boolean> {
    if (lines.length > this.capacity) return false;
    this.#waiting.push(...lines);
    this.#next();
    return true;
  }

  pending(): readonly PositionedLine[] {
    return [...this.#lately(), ...this.#waiting];
  }

  /** Waits briefly for queued lines to go out. */
  async close(): Promise<void> {
    const endMs = performance.now() + CLOSE_MS;
    const isInProgress = (): boolean => this.#waiting.length > 0 && this.#pause === undefined;
    while (isInProgress() && performance.now() < endMs) await sleep(10);
    this.#isClosed = true;
    clearTimeout(this.#pause);
    const stream = this.#stream;
    this.#stream = undefined;
    if (stream === undefined) return;
    const closed = once(stream, 'close').then(
      () => true,
      () => false,
    );
    stream.end();
    const isGood = (await within(CLOSE_MS, closed)) ?? false;
    // A clean close means that the receiver got everything.
    if (isGood) this.#sent = [];
    stream.destroy();
  }

  #next(): void {
    const [line] = this.#waiting;
    if (line === undefined || this.#writeMonoMs !== undefined || this.#pause !== undefined) return;
    const stream = this.#stream;
    if (stream === undefined) {
      this.#open().catch((error: unknown) => this.#lose(connectionError(error)));
      return;
    }
    this.#writeMonoMs = this.#nowMs();
    stream.write(encodeFrame(this.#target, line), (error) => {
      // After an error the line stays queued, and a `close` event follows.
      if (error || stream !== this.#stream) return;
      this.#writeMonoMs = undefined;
      this.#waiting.shift();
      this.#remember(line);
      this.#next();
    });
  }

  async #open(): Promise<void> {
    if (this.#isOpening) return;
    this.#isOpening = true;
    const tls = this.#target.transport === 'tls' ? await this.#tls() : {};
    this.#isOpening = false;
    if (this.#isClosed) return;
    const stream = openStream(this.#target, tls);
    onClose(stream, (reason) => {
      if (stream === this.#stream) this.#lose(reason);
    });
    this.#openedMonoMs = this.#nowMs();
    this.#stream = stream;
    this.#next();
  }

  #lose(reason: string): void {
    this.#stream = undefined;
    this.#writeMonoMs = undefined;
    const hasLasted = this.#nowMs() - this.#openedMonoMs >= PROVEN_MS;
    const wasWorking = hasLasted && this.#waiting.length === 0;
    if (wasWorking) this.#noteWorking();
    // Resend only once: some receivers close idle connections, and would get endless repeats.
    const again = this.#lately().filter((line) => !hasLasted || !this.#repeated.has(line));
    if (hasLasted) for (const line of again) this.#repeated.add(line);
    this.#sent = [];
    this.#waiting.unshift(...again);
    if (this.#waiting.length === 0) return;
    // The next attempt shows whether the server is down, or has only closed an idle connection.
    if (!wasWorking) this.#noteFailure(reason);
    const pauseMs = RETRY_MS[Math.min(this.#tries++, RETRY_MS.length - 1)]!;
    this.#pause = setTimeout(() => {
      this.#pause = undefined;
      this.#next();
    }, pauseMs).unref();
  }

  #lately(): readonly PositionedLine[] {
    const sinceMs = this.#nowMs() - AGAIN_MS;
    return this.#sent.filter(({ monoMs }) => monoMs >= sinceMs).map(({ line }) => line);
  }

  #remember(line: PositionedLine): void {
    const monoMs = this.#nowMs();
    this.#sent.push({ line, monoMs });
    if (this.#sent.length > MAX_AGAIN) this.#sent.shift();
    if (monoMs - this.#openedMonoMs >= PROVEN_MS) this.#noteWorking();
  }

  /** Logs once per outage. */
  #noteFailure(reason: string): void {
    const fix = 'events are sent once syslog is reachable; they are also in the database';
    if (this.#error === undefined)
      this.#log.warn('node', `cannot ${ACTION}`, { address: this.#address, reason, fix });
    this.#error = reason;
  }

  #noteWorking(): void {
    this.#tries = 0;
    if (this.#error === undefined) return;
    this.#error = undefined;
    this.#log.info('node', 'sending the audit log to syslog again', { address: this.#address });
  }
}

/**
 * Sends one message over a connection of its own. Syslog has no acknowledgments, so this resolves
 * once the connection has outlived the message for a while, and otherwise rejects with the reason.
 */
export async function sendOnce(
  address: string,
  tls: ClientTls,
  text: string,
  signal: AbortSignal,
): Promise<void> {
  const target = parseSyslogAddress(address)!;
  const options = target.transport === 'tls' ? await unlessAborted(signal, tls()) : {};
  const stream = addAbortSignal(signal, openStream(target, options));
  return new Promise<void>((resolve, reject) => {
    onClose(stream, (reason) => reject(new Error(reason)));
    stream.write(encodeFrame(target, { atMs: Date.now(), text }), (error) => {
      if (!error) setTimeout(resolve, PROVEN_MS);
    });
  }).then(() => void stream.end());
}

function onClose(stream: Writable, closed: (reason: string) => void): void {
  let reason: Explanation = { problem: 'the connection was closed' };
  let fix: string | undefined;
  stream.on('error', (error) => {
    reason = explainConnectionError(error);
  });
  // rsyslog rejects a sender by closing the connection after the handshake, without an alert.
  stream.once('secureConnect', () => {
    fix = `if the server requires a client certificate, ${CLIENT_CERTIFICATE_FIX}`;
  });
  stream.once('close', () => closed(explanationText({ fix, ...reason })));
}

/** A line as it goes over the wire. */
export function encodeFrame(
  { transport }: SyslogAddress,
  { atMs, text }: Pick<PositionedLine, 'atMs' | 'text'>,
): string {
  // logger adds the header that the local syslog expects.
  if (transport === 'unix') return `${text}\n`;
  const host = hostname().replace(/[^\x21-\x7e]/g, '') || '-';
  const header = `<${PRIORITY}>1 ${new Date(atMs).toISOString()} ${host} ${TAG} ${process.pid} audit -`;
  const message = `${header} ${text}`;
  return transport === 'udp' ? message : `${Buffer.byteLength(message)} ${message}`;
}

function openStream(target: SyslogAddress, tls: ClientTlsOptions): Writable {
  switch (target.transport) {
    case 'tcp':
    case 'tls': {
      const { transport, host, port } = target;
      const to = { host, port };
      // RFC 6066 §3: SNI must not be an IP address.
      const sni = isIP(host) === 0 && { servername: host };
      const socket = transport === 'tcp' ? connect(to) : connectTls({ ...to, ...sni, ...tls });
      socket.setKeepAlive(true, KEEP_ALIVE_MS);
      // No data is expected, but a close by the other end is only noticed when reading.
      return socket.resume().unref();
    }
    case 'udp':
      return datagrams(target.host, target.port);
    case 'unix':
      return logger(target.path);
  }
}

function datagrams(host: string, port: number): Writable {
  let socket: Socket | undefined;
  const stream = new Writable({
    decodeStrings: false,
    construct: (done) => {
      lookup(host, (error, address, family) => {
        if (error || stream.destroyed) return done(error);
        socket = createSocket(family === 6 ? 'udp6' : 'udp4').unref();
        socket.on('error', (refused) => stream.destroy(refused));
        // Only a connected UDP socket reports "connection refused".
        socket.connect(port, address, (...failed: unknown[]) => done(failed[0] as Error | null));
      });
    },
    write: (message: string, _, done) => socket!.send(message, done),
    destroy: (error, done) => {
      if (socket === undefined) done(error);
      else socket.close(() => done(error));
    },
  });
  return stream;
}

function logger(path: string): Writable {
  const child = spawn('logger', ['-u', path, '--socket-errors=on', ...LOGGER], {
    stdio: ['pipe', 'ignore', 'pipe'],
  });
  let lastMessage = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    lastMessage = (lastMessage + text).slice(0, 200);
  });
  child.on('error', (error) => child.stdin.destroy(error));
  child.on('close', () => child.stdin.destroy(new Error(lastMessage.trim() || 'logger exited')));
  child.unref();
  return child.stdin;
}
