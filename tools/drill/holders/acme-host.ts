// A host with an ACME client.
// Invariant: it registers again only if it has lost its account, or the model says that the CA has.

import type { AcmeClient } from '../../rig/acme-client.ts';
import { SigningKey } from '../../rig/signing-key.ts';
import { TransientError } from '../../rig/verdict.ts';
import { ariId, readChain } from '../certificate.ts';
import { SECOND_CA } from '../model.ts';
import type { Node } from '../node.ts';
import { Holder, type Issued, type Traits } from './holder.ts';

interface AcmeTraits extends Traits {
  /** It names its previous certificate whenever it renews (RFC 9773 §5). */
  readonly sendsReplaces?: boolean;
}

export class AcmeHost extends Holder<AcmeTraits> {
  readonly kind = 'ACME client';
  #key = new SigningKey();
  #kid: string | undefined;

  /** It keeps its certificate. */
  loseAccount(): void {
    this.#key = new SigningKey();
    this.#kid = undefined;
  }

  renew(node: Node): Promise<Issued> {
    const previous = this.traits.sendsReplaces ? this.issued.at(-1) : undefined;
    return this.order(node, new SigningKey(), previous && ariId(previous.certificate));
  }

  order(node: Node, key: SigningKey, replaces?: string): Promise<Issued> {
    const { profile, usesSecondCa } = this.traits;
    const order = { identifiers: [{ type: 'dns', value: this.name }], profile, replaces };
    return this.#withAccount(node, async (client) => {
      const { url, pem } = await client.issue({ order, csr: this.csr(key) });
      const chain = readChain(pem);
      const [root, alternate] = this.model.rootsFor(usesSecondCa);
      this.model.addPath(chain, root, { account: this.#kid! });
      if (alternate !== undefined) {
        const { body } = await client.step('alternate chain', url.replace(/\?|$/, '/alternate$&'));
        this.model.addPath(readChain(body), alternate, { isAlternate: true });
      }
      const outages = client.session.takeOutages().map(([, text]) => text);
      if (outages.length === 0) return { certificate: chain[0]!, key };
      throw new TransientError(`a renewal was retried\n${outages.join('\n')}`);
    });
  }

  #withAccount<T>(node: Node, action: (client: AcmeClient) => Promise<T>): Promise<T> {
    const { model } = this;
    const run = async (client: AcmeClient): Promise<T> => {
      if (model.stored.has(`account ${this.#kid}`)) client.kid = this.#kid;
      else await client.register();
      this.#kid = client.kid;
      model.stored.add(`account ${this.#kid}`);
      return action(client);
    };
    const acmeUrl = `${this.site.baseUrl}/acme${this.traits.usesSecondCa ? `/${SECOND_CA.id}` : ''}`;
    // A revoked issuer is expected to return 503.
    return this.site.asClient(node, this.#key, run, model.isHalted, acmeUrl);
  }
}
