// A CI job or a pod, which enrolls with a new token and a new key each time (docs/topics/tokens.md).

import { SigningKey } from '../../rig/signing-key.ts';
import type { Node } from '../node.ts';
import { EstHolder } from './est-holder.ts';
import type { Issued } from './holder.ts';

export class Workload extends EstHolder {
  readonly kind = 'workload';

  renew(node: Node): Promise<Issued> {
    const token = this.site.tokenIssuer.token({ sub: this.id, aud: 'akamu', team: 'ours' });
    const headers = { Authorization: `Bearer ${token}` };
    return this.enroll(node, 'simpleenroll', new SigningKey(), { headers });
  }
}
