// Uses OpenSSL to verify what the server issued: chains (RFC 5280 §6), names, and revocation lists.
// Invariant: every verdict comes from the openssl program; only plain attributes of a certificate
// (names, serial, key) are read with Node, which is OpenSSL too.

import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AkamuProcess } from '../../rig/akamu-process.ts';
import { fail, succeed } from '../program.ts';

/** The deadline for a revocation to reach every node's CRL, and the polling interval. */
const SETTLE_MS = 60_000;
const POLL_MS = 100;

/** An end-entity certificate on disk, as a client stored it. */
export interface Issued {
  /** PEM: the leaf, then its intermediates. */
  readonly chainFile: string;
  readonly akamu: AkamuProcess;
}

/** The first certificate of a PEM file. */
export function leafOf({ chainFile }: Issued): X509Certificate {
  return new X509Certificate(readFileSync(chainFile));
}

/** Strictly verifies a chain for a TLS server of each of these names or addresses. */
export async function verifyChain(issued: Issued, names: readonly string[]): Promise<void> {
  for (const name of names) {
    const isAddress = /^[\d.]+$|:/.test(name);
    const host = name.startsWith('*.') ? `any${name.slice(1)}` : name;
    await succeed('openssl', [
      ...verifyArguments(issued),
      ...['-x509_strict', '-purpose', 'sslserver'],
      ...[isAddress ? '-verify_ip' : '-verify_hostname', host],
      issued.chainFile,
    ]);
  }
  const found = (leafOf(issued).subjectAltName ?? '').split(', ').sort();
  const expected = names.map((name) => {
    return /^[\d.]+$|:/.test(name) ? `IP Address:${name}` : `DNS:${name}`;
  });
  if (found.join() !== expected.sort().join()) {
    throw new Error(`the names are ${found.join()} instead of ${expected.join()}`);
  }
}

interface Judgement {
  readonly good: readonly Issued[];
  readonly revoked: readonly Issued[];
}

/** The current CRL, downloaded as relying parties do, accepts `good` and refuses `revoked`. */
export function verifyRevocation(akamu: AkamuProcess, expected: Judgement): Promise<void> {
  return onceSettled(akamu, () => judge(akamu, expected));
}

/** The reason the current CRL gives for a certificate, in OpenSSL's words. */
export function revocationReason(issued: Issued): Promise<string | undefined> {
  return onceSettled(issued.akamu, () => listedReason(issued));
}

/** A single server must be up to date immediately. In a cluster, the responding node may lag. */
async function onceSettled<T>(akamu: AkamuProcess, look: () => Promise<T>): Promise<T> {
  const endMs = performance.now() + (akamu.hasPeers ? SETTLE_MS : 0);
  for (;;) {
    try {
      return await look();
    } catch (error) {
      if (performance.now() >= endMs) throw error;
      await sleep(POLL_MS);
    }
  }
}

async function judge(akamu: AkamuProcess, { good, revoked }: Judgement): Promise<void> {
  const listFile = await downloadList(akamu);
  const check = ['-crl_check', '-CRLfile', listFile];
  for (const issued of good) {
    await succeed('openssl', [...verifyArguments(issued), ...check, issued.chainFile]);
  }
  for (const issued of revoked) {
    const args = [...verifyArguments(issued), ...check, issued.chainFile];
    await fail(/certificate revoked/, 'openssl', args);
  }
}

async function listedReason(issued: Issued): Promise<string | undefined> {
  const listFile = await downloadList(issued.akamu);
  const text = await succeed('openssl', ['crl', '-in', listFile, '-noout', '-text']);
  const entries = text.split(/^ {4}Serial Number: /m).slice(1);
  const serial = leafOf(issued).serialNumber.replace(/^0+/, '');
  const entry = entries.find((one) => one.split('\n')[0]!.replace(/^0+/, '') === serial);
  if (entry === undefined) throw new Error(`serial ${serial} is not on the list:\n${text}`);
  return /CRL Reason Code: *\n *(.+)/.exec(entry)?.[1];
}

/** Downloads the CRL over HTTPS, verifies its signature, and stores it as PEM. */
async function downloadList(akamu: AkamuProcess): Promise<string> {
  const { baseUrl, issuerFile, trustFile, directory } = akamu;
  const derFile = join(directory, 'list.crl');
  const pemFile = join(directory, 'list.pem');
  await succeed('curl', ['-fsS', '--cacert', trustFile, '-o', derFile, `${baseUrl}/ca/crl`]);
  const convert = ['crl', '-inform', 'DER', '-in', derFile, '-out', pemFile];
  const output = await succeed('openssl', [...convert, '-CAfile', issuerFile]);
  if (!output.includes('verify OK')) throw new Error(`the list's signature: ${output}`);
  return pemFile;
}

function verifyArguments({ chainFile, akamu }: Issued): string[] {
  return ['verify', '-CAfile', akamu.rootFile, '-untrusted', chainFile];
}
