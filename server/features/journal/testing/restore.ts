// Backs up a host's node, and restores it, with the commands.

import { rmSync } from 'node:fs';
import * as assert from 'uvu/assert';
import type { Host } from '../../ca/testing/host.ts';
import { Host as Files, issue, revoke } from './host.ts';

export const filesOf = (host: Host): Files => new Files(host.path('.'));

/** Starts a node, backs it up as `night`, and then revokes the certificate that it returns. */
export async function revokeAfterBackup(host: Host): Promise<string> {
  const serial = await issue(await host.start());
  assert.match(await host.run(`backup ${host.path('night')}`), /^0/);
  await revoke(host.node, serial);
  return serial;
}

export function restore(host: Host, options = '--force'): Promise<string> {
  rmSync(host.path('a.db.before-restore'), { force: true });
  return host.run(`restore ${host.path('night')} ${options}`);
}
