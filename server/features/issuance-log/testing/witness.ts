// An external cosigner that implements `add-checkpoint` exactly as in c2sp.org/tlog-witness.

import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { isConsistent } from '../../../../core/features/issuance-log/proof.ts';
import { logIdOf, trustAnchorName } from '../../../../core/features/issuance-log/trust-anchor.ts';
import { equalBytes, fromBase64, toBase64 } from '../../../../core/lib/bytes.ts';
import { sha256 } from '../../../../io/pki/crypto/primitives.ts';
import { generateCaKey } from '../../../../io/pki/x509/keys.ts';
import {
  type Cosigner,
  keyIdOf,
  namesCosigner,
  type SigningCosigner,
  signCheckpoint,
  signedAt,
} from '../cosignature.ts';
import { type Checkpoint, readCheckpoint, readNote, signatureLine } from '../note.ts';

export class Witness {
  readonly cosigner: SigningCosigner;
  readonly log: Cosigner;
  seen: Checkpoint | undefined;
  url = '';
  /** The HTTP status of each response. */
  readonly answers: number[] = [];
  #server: Server | undefined;

  constructor(id: string, log: Cosigner) {
    const key = generateCaKey('ml-dsa-44', (length) => new Uint8Array(length).fill(99));
    this.cosigner = { id, publicKey: key.publicKey.bits, sign: key.sign };
    this.log = log;
  }

  /** signed-note, Verifier keys. */
  get verifierKey(): string {
    const material = Buffer.concat([Buffer.of(6), this.cosigner.publicKey]);
    const keyId = Buffer.from(keyIdOf(this.cosigner)).toString('hex');
    return `${trustAnchorName(this.cosigner.id)}+${keyId}+${material.toString('base64')}\n`;
  }

  async start(): Promise<this> {
    this.#server = createServer(async (message, reply) => {
      let body = '';
      for await (const chunk of message) body += chunk;
      const [status, text] = message.url === '/add-checkpoint' ? this.add(body) : [404, ''];
      this.answers.push(status);
      reply.writeHead(status).end(text);
    });
    await new Promise<void>((done) => this.#server!.listen(0, '127.0.0.1', done));
    this.url = `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
    return this;
  }

  stop(): void {
    this.#server?.closeAllConnections();
    this.#server?.close();
  }

  add(body: string): [status: number, text: string] {
    const blank = body.indexOf('\n\n');
    const [first = '', ...proof] = body.slice(0, blank).split('\n');
    const old = Number(/^old (0|[1-9]\d*)$/.exec(first)?.[1] ?? Number.NaN);
    const note = readNote(body.slice(blank + 2));
    const checkpoint = note.ok ? readCheckpoint(note.value.text) : note;
    if (Number.isNaN(old) || !note.ok || !checkpoint.ok) return [400, 'no such request'];
    const log = logIdOf(this.log.id, 1);
    const now = checkpoint.value;
    if (now.origin !== trustAnchorName(log)) return [404, 'an unknown log'];
    const own = note.value.signatures.filter((line) => namesCosigner(this.log, line));
    const isSigned = own.some((line) => signedAt(this.log, log, now, line) !== undefined);
    if (!isSigned) return [403, 'not signed by the log'];
    if (old > now.size) return [400, 'the old size is greater'];
    if (old !== (this.seen?.size ?? 0)) return [409, `${this.seen?.size ?? 0}\n`];
    const hashes = proof.map((line) => fromBase64(line)!);
    const isGood = this.seen ? this.#isGrown(this.seen, now, hashes) : hashes.length === 0;
    if (!isGood) return [422, `no proof: ${toBase64(now.hash)}`];
    this.seen = now;
    return [200, signatureLine(signCheckpoint(this.cosigner, log, now, 1_700_000_000))];
  }

  #isGrown(before: Checkpoint, now: Checkpoint, proof: readonly Uint8Array[]): boolean {
    if (before.size === now.size) return equalBytes(before.hash, now.hash) && proof.length === 0;
    const subtree = { start: 0, end: before.size, hash: before.hash };
    return isConsistent(sha256, subtree, now, proof);
  }
}
