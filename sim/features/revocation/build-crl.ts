// Builds a CRL from a simulated disk, with the product's own scan.

import type { AcmePorts, BuiltCrl, CrlOrder } from '../../../core/features/acme/effects.ts';
import { type CrlEntry, CrlScan } from '../../../core/features/revocation/crl-entries.ts';
import type { Options } from '../../plan/options.ts';
import type { Environment } from '../../world/environment.ts';
import type { Machine } from '../../world/machine.ts';
import type { DiskView } from '../../world/observation.ts';
import type { Process } from '../../world/shell.ts';
import type { SimCrypto } from '../acme/crypto.ts';
import { signingOutcome } from '../acme/signer.ts';

const CRL_US = 3000;

export function crlPort(
  running: Process,
  machine: Machine,
  env: Environment,
): AcmePorts['buildCrl'] {
  return (order, done) => {
    const built = buildCrl(env.crypto, order, machine.disk, env.options);
    const signing = signingOutcome(env, machine.index, order.ca);
    const fails = signing?.fails || running.distrustsClock;
    running.later(CRL_US + (signing?.afterUs ?? 0), () => done(fails ? 'unavailable' : built));
  };
}

function buildCrl(crypto: SimCrypto, order: CrlOrder, disk: DiskView, options: Options): BuiltCrl {
  // The gossip batch size varies by seed, so some runs need several pages.
  const scan = new CrlScan(order, options.pageRecords);
  const revoked: CrlEntry[] = [];
  while (scan.query) revoked.push(...scan.take(disk.select(scan.query)));
  return { der: crypto.buildCrl({ ...order, revoked }), unnoted: scan.unnoted };
}
