// A host with an ACME client, which names its previous certificate whenever it renews (RFC 9773 §5).
// Invariant: it registers again only if the model says that its account was lost.

import { requestFor } from '../load/csr-pool.ts';
import { AcmeClient, http01Solver, type Solver } from '../rig/acme-client.ts';
import { connectTo } from '../rig/session.ts';
import { SigningKey } from '../rig/signing-key.ts';
import { ariId, type Certificate, readChain } from './certificate.ts';
import type { Model } from './model.ts';
import type { Node } from './node.ts';

export interface Renewal {
  readonly certificate: Certificate;
  /** The 503s and broken connections that the client retried. */
  readonly outages: readonly string[];
}

export class Host {
  #certificate: Certificate | undefined;
  readonly #name: string;
  readonly #directoryUrl: string;
  readonly #solver: Solver;
  readonly #key = new SigningKey();
  #kid: string | undefined;

  constructor(name: string, baseUrl: string, keyAuthorizations: Map<string, string>) {
    this.#name = name;
    this.#directoryUrl = `${baseUrl}/acme/directory`;
    this.#solver = http01Solver(keyAuthorizations);
  }

  /** Gets a certificate from this node, and adds its chains to the model. */
  async renew(model: Model, node: Node): Promise<Renewal> {
    const client = new AcmeClient(this.#directoryUrl, {
      key: this.#key,
      solver: this.#solver,
      transport: connectTo([node.origin]),
      // A revoked issuer is expected to return 503.
      failFast: model.isHalted,
    });
    try {
      if (model.stored.has(`account ${this.#kid}`)) client.kid = this.#kid;
      else await client.register();
      this.#kid = client.kid;
      model.stored.add(`account ${this.#kid}`);
      const certificate = await this.#order(model, client);
      return { certificate, outages: [...client.session.takeOutages().values()] };
    } finally {
      client.close();
    }
  }

  async #order(model: Model, client: AcmeClient): Promise<Certificate> {
    const { order, csr } = requestFor(this.#name);
    const replaces = this.#certificate && ariId(this.#certificate);
    const { url, pem } = await client.issue({ order: { ...order, replaces }, csr });
    const chain = readChain(pem);
    const { root, oldRoot, isMoving } = model.hierarchy;
    this.#certificate = chain[0]!;
    model.addPath(chain, isMoving ? oldRoot! : root);
    if (oldRoot !== undefined) {
      const { body } = await client.step('alternate chain', url.replace(/\?|$/, '/alternate$&'));
      model.addPath(readChain(body), isMoving ? root : oldRoot, true);
    }
    return this.#certificate;
  }
}
