// A CI job or a pod, which enrolls with a new token and a new key each time (docs/topics/tokens.md).

import { X509Certificate } from 'node:crypto';
import { SigningKey } from '../../rig/signing-key.ts';
import type { Node } from '../node.ts';
import { expect } from '../violation.ts';
import { EstHolder } from './est-holder.ts';
import type { Issued } from './holder.ts';

const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2';

export class Workload extends EstHolder {
  readonly kind = 'workload';

  async renew(node: Node): Promise<Issued> {
    const token = this.site.tokenIssuer.token({ sub: this.id, aud: 'akamu', team: 'ours' });
    const headers = { Authorization: `Bearer ${token}` };
    const issued = await this.enroll(node, 'simpleenroll', new SigningKey(), { headers });
    const usages = `${new X509Certificate(issued.certificate.pem).keyUsage}`;
    expect(usages === CLIENT_AUTH, "a workload gets only its profile's EKU", usages);
    return issued;
  }
}
