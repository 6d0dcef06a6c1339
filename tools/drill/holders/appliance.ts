// A device whose CSRs an operator signs (docs/guide/manual-issuance.md).

import { readFileSync, writeFileSync } from 'node:fs';
import { SigningKey } from '../../rig/signing-key.ts';
import { readChain } from '../certificate.ts';
import type { Node } from '../node.ts';
import { Holder, type Issued, type Traits } from './holder.ts';

export class Appliance extends Holder<Omit<Traits, 'profile'>> {
  readonly kind = 'manual certificate';

  async renew(node: Node): Promise<Issued> {
    const key = new SigningKey();
    const file = this.site.safe.path(this.site.uniqueName('manual'));
    writeFileSync(`${file}.csr`, Buffer.from(this.csr(key), 'base64url'));
    const action = this.hasValidCertificate
      ? `renew ${this.current!.certificate.serial} --csr`
      : 'sign';
    const { code, text } = await node.attempt(`cert ${action} ${file}.csr --out ${file}.crt`);
    if (code !== 0) throw new Error(`exit code ${code}: ${text}`);
    const chain = readChain(readFileSync(`${file}.crt`, 'utf8'));
    this.model.addPath(chain, this.model.rootsFor()[0]);
    return { certificate: chain[0]!, key };
  }
}
