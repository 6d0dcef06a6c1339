// A member's files, and the requests with which the journal's tests change and inspect it.

import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Callback } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCrl } from '../../../../../io/pki/x509/crl-reader.ts';
import { copySqlite } from '../../../../../io/store/sql/sqlite-backup.ts';
import { AcmeClient } from '../../../../testing/acme-client.ts';
import type { Member } from '../../../../testing/member.ts';
import { type Start, withMembers } from '../../../../testing/members.ts';

/** The files of the member `a`. */
export class Host {
  readonly folder: string;
  readonly database: string;

  constructor(directory: string) {
    this.folder = join(directory, 'a');
    this.database = join(directory, 'a.db');
  }

  get journal(): string {
    return join(this.folder, readdirSync(this.folder).find((name) => name.endsWith('.log'))!);
  }

  backUp(): Promise<void> {
    return copySqlite(this.database, `${this.database}.backup`);
  }

  restore(): void {
    writeFileSync(this.database, readFileSync(`${this.database}.backup`));
  }
}

export function onHost(run: (start: Start, host: Host) => Promise<void>): Callback {
  return () => withMembers((start, _, directory) => run(start, new Host(directory)));
}

export async function issue(member: Member): Promise<string> {
  const client = new AcmeClient();
  await client.register(member);
  const { pem } = await client.certificate([member], 'a.test');
  return new X509Certificate(pem).serialNumber.toLowerCase();
}

export async function post(member: Member, path: string, body: object = {}): Promise<Response> {
  const text = JSON.stringify(body);
  const headers = { ...member.asHost('POST', path, text), 'Content-Type': 'application/json' };
  const response = await fetch(member.url + path, { method: 'POST', headers, body: text });
  assert.is(response.status, 200, await response.clone().text());
  return response;
}

export const revoke = (member: Member, serial: string) => post(member, '/admin/revoke', { serial });

/** Undefined if the node does not serve its CRL. */
export async function crlOf(member: Member): Promise<string[] | undefined> {
  const response = await fetch(`${member.acmeUrl}/ca/crl`);
  const der = new Uint8Array(await response.arrayBuffer());
  return response.ok ? parseCrl(der).revoked.map(({ serial }) => serial) : undefined;
}

export async function findings({ health }: Member, ...codes: string[]): Promise<string[]> {
  await health.refresh();
  const found = health.findings.filter(({ code }) => codes.includes(code));
  return found.map(({ message, details = [] }) => [message, ...details].join('\n'));
}

export const problems = (member: Member) =>
  findings(member, 'data-loss', 'journal-held', 'journal-replaced', 'task-failing');

export async function needsToken(member: Member): Promise<boolean> {
  return (await fetch(`${member.url}/admin/config`)).status === 401;
}

/** A stopped node whose backup lacks one revocation. */
export async function withLaterRevocation(start: Start, host: Host): Promise<string> {
  const member = await start('a');
  const serial = await issue(member);
  await host.backUp();
  await revoke(member, serial);
  await member.close();
  return serial;
}
