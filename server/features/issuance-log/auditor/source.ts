// Reads a log for an auditor, from a server or from a folder that mirrors it.
// Invariant: nothing read here is trusted, so the server's TLS certificate does not matter; every
// response is bounded in time and size.

import { statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { Agent, get as getPlainly, type IncomingMessage } from 'node:http';
import { get as getByTls, Agent as TlsAgent } from 'node:https';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { trimEnd } from '../../../../core/lib/text.ts';
import { decodeText } from '../../../../io/files/operator-file.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { printable } from '../../../../io/printable.ts';

export interface LogSource {
  /** Its name in messages. */
  readonly name: string;
  /** Reads a path such as `checkpoint` or `tile/0/000`; undefined if it does not exist. */
  readonly read: (path: string) => Promise<Uint8Array | undefined>;
  /** Retries `look`, since one node of a cluster may be a few seconds behind another. */
  readonly patiently: Retry;
  readonly close: () => void;
}

type Retry = <T extends { readonly isDone: boolean }>(
  fetchOnce: () => Promise<T | undefined>,
) => Promise<T | undefined>;

/** A full bundle of the longest entries. */
const MAX_BYTES = 256 * (65_535 + 2);
const SILENCE_MS = 20_000;
const CONNECTIONS = 8;
/** Requests are retried while a node reports that it is starting or overloaded. */
const TRIES = 10;
const PAUSE_MS = 1_000;
const decompress = promisify(gunzip);

/** Throws an OperatorError if `location` is neither a URL nor a folder with a log. */
export function openSource(location: string): LogSource {
  return /^https?:/i.test(location) ? server(location) : folder(location);
}

function folder(location: string): LogSource {
  const root = [location, join(location, '1'), join(location, 'ca/log/1')].find((each) => {
    return statSync(join(each, 'checkpoint'), { throwIfNoEntry: false })?.isFile();
  });
  if (statSync(location, { throwIfNoEntry: false }) === undefined) {
    throw new OperatorError({
      problem: `directory ${location} not found`,
      fix: 'to verify a running CA, use its URL, such as https://ca.example.com',
    });
  }
  if (root === undefined) {
    throw new OperatorError({
      problem: `${location} is not a copy of a log: it has no "checkpoint" file`,
      fix: "use the directory that has one, or the CA's URL, such as https://ca.example.com",
    });
  }
  const read = async (path: string): Promise<Uint8Array | undefined> => {
    try {
      const bytes = await readFile(join(root, path));
      return path === 'checkpoint' ? asServed(bytes) : bytes;
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'ENOENT' || code === 'ENOTDIR') return undefined;
      throw error;
    }
  };
  return { name: root, read, patiently: (fetchOnce) => fetchOnce(), close: () => {} };
}

/** Undoes the changes that editors and mail programs make to a checkpoint. */
function asServed(bytes: Uint8Array): Uint8Array {
  const lines = decodeText(bytes)
    .trim()
    .split(/\r\n?|\n/);
  return Buffer.from(`${lines.map((line) => line.trimEnd()).join('\n')}\n`);
}

function server(location: string): LogSource {
  if (!URL.canParse(location))
    throw new OperatorError({ problem: `"${location}" is not a URL`, fix: "use the CA's URL" });
  const url = new URL(location);
  // Accept the CA's base URL, its ACME directory URL, or any URL of the log.
  const base = trimEnd(url.pathname, '/').replace(/\/acme\/directory$|\/ca\/log(?:\/.*|$)/, '');
  url.pathname = `${base}/ca/log/1/`;
  url.search = '';
  const agent = url.protocol === 'https:' ? new TlsAgent(TLS) : new Agent(KEPT);
  return {
    name: url.href.slice(0, -1),
    read: (path) => readAgain(new URL(path, url), agent),
    patiently: async (fetchOnce) => {
      for (let attempt = 1; ; attempt++) {
        const found = await fetchOnce();
        if (found?.isDone || attempt >= TRIES) return found;
        await sleep(PAUSE_MS);
      }
    },
    close: () => agent.destroy(),
  };
}

const KEPT = { keepAlive: true, maxSockets: CONNECTIONS } as const;
const TLS = { ...KEPT, rejectUnauthorized: false } as const;

async function readAgain(url: URL, agent: Agent): Promise<Uint8Array | undefined> {
  for (let attempt = 1; ; attempt++) {
    let reason: string;
    try {
      const { status, body } = await readOnce(url, agent);
      if (status === 200) return body;
      if (status === 404) return undefined;
      const words = printable(Buffer.from(body).toString('utf8', 0, 200).split('\n', 1)[0]!);
      reason = `it returned HTTP ${status}: ${words}`;
      if (status !== 503 && status !== 429) throw new OperatorError(`${url.href}: ${reason}`);
    } catch (error) {
      if (error instanceof OperatorError) throw error;
      reason = (error as Error).message;
      // Retry a broken connection, but not one that could not be established.
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'ECONNREFUSED' || code === 'ENOTFOUND') attempt = TRIES;
    }
    if (attempt >= TRIES) {
      const hint = url.protocol === 'http:' ? ', and does it need https://' : '';
      throw new OperatorError({
        problem: `${url.href}: ${reason}`,
        fix: `is a CA running at this URL${hint}?`,
      });
    }
    await sleep(PAUSE_MS);
  }
}

function readOnce(url: URL, agent: Agent): Promise<{ status: number; body: Uint8Array }> {
  return new Promise((resolve, reject) => {
    const get = url.protocol === 'https:' ? getByTls : getPlainly;
    const headers = { 'Accept-Encoding': 'gzip, identity' };
    const request = get(url, { agent, headers, timeout: SILENCE_MS }, (message) => {
      collect(message).then((body) => resolve({ status: message.statusCode ?? 0, body }), reject);
    });
    request.on('timeout', () => request.destroy(new Error('the request timed out')));
    request.on('error', reject);
  });
}

async function collect(message: IncomingMessage): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of message) {
    length += (chunk as Buffer).length;
    if (length > MAX_BYTES)
      throw new OperatorError('the response is too large to be part of a log');
    chunks.push(chunk as Buffer);
  }
  const body = Buffer.concat(chunks);
  if (message.headers['content-encoding'] !== 'gzip') return body;
  return decompress(body, { maxOutputLength: MAX_BYTES });
}
