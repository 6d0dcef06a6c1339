// A device that enrolls with an EAB key of its own, and renews with its certificate (docs/topics/est.md).
// If a restore has lost its certificate, it stands in for a device that has not renewed since the backup.

import { SigningKey } from '../../rig/signing-key.ts';
import type { Node } from '../node.ts';
import { expect } from '../violation.ts';
import { EstHolder, type EstTraits } from './est-holder.ts';
import type { Issued } from './holder.ts';

interface DeviceTraits extends EstTraits {
  readonly keepsKey?: boolean;
  readonly renewsAt: 'simplereenroll' | 'simpleenroll';
}

export class Device extends EstHolder<DeviceTraits> {
  readonly kind = 'EST device';

  override get isWithdrawn(): boolean {
    const { current, issued, model } = this;
    const hasLeakedKey = issued.some(({ key, certificate }) => {
      return key === current?.key && model.revoked.has(`key of ${certificate.serial}`);
    });
    return (
      super.isWithdrawn || hasLeakedKey || (current !== undefined && !this.hasValidCertificate)
    );
  }

  override get isLost(): boolean {
    return this.issued.length > 0 && this.current === undefined;
  }

  async renew(node: Node): Promise<Issued> {
    if (this.current === undefined) {
      return this.enroll(node, 'simpleenroll', new SigningKey(), { auth: await this.#login(node) });
    }
    const latest = this.issued.at(-1)!;
    if (latest !== this.current) {
      const outcome = await this.#renewWith(node, latest).then(() => 'it renewed', String);
      expect(/HTTP 4\d\d/.test(outcome), 'a lost certificate cannot renew', outcome);
      this.model.noteDenial();
    }
    return this.#renewWith(node, this.current);
  }

  #renewWith(node: Node, { certificate, key }: Issued): Promise<Issued> {
    const { renewsAt, keepsKey } = this.traits;
    const identity = { cert: certificate.pem, key: key.toPem() };
    return this.enroll(node, renewsAt, keepsKey ? key : new SigningKey(), identity);
  }

  async #login(node: Node): Promise<string> {
    const profile = this.traits.hasOwnProfile ? `--profile ${this.traits.profile}` : '';
    const line = `eab create --kid ${this.id} --grant ${this.name} ${profile} --json`;
    return `${this.id}:${JSON.parse((await node.run(line)).stdout).secret}`;
  }
}
