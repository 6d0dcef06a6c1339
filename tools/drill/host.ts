// A host with an ACME client, which names its previous certificate whenever it renews (RFC 9773 §5).
// Invariant: it registers again only if the model says that its account was lost.

import { requestFor } from '../load/csr-pool.ts';
import type { AcmeClient, CertificateRequest } from '../rig/acme-client.ts';
import { SigningKey } from '../rig/signing-key.ts';
import { ariId, type Certificate, readChain } from './certificate.ts';
import type { Model } from './model.ts';
import type { Node } from './node.ts';

export interface Renewal {
  readonly certificate: Certificate;
  /** The 503s and broken connections that the client retried. */
  readonly outages: readonly string[];
}

/** The part of a site that hosts use. */
interface Clients {
  asClient<T>(
    node: Node,
    key: SigningKey,
    action: (client: AcmeClient) => Promise<T>,
    failFast: boolean,
  ): Promise<T>;
}

export class Host {
  #certificate: Certificate | undefined;
  readonly #name: string;
  readonly #site: Clients;
  readonly #key = new SigningKey();
  /** By the serial number of the certificate that each was for. */
  readonly #requests = new Map<string, CertificateRequest>();
  #kid: string | undefined;

  constructor(name: string, site: Clients) {
    this.#name = name;
    this.#site = site;
  }

  get serials(): readonly string[] {
    return [...this.#requests.keys()];
  }

  /** Gets a certificate from this node, and adds its chains to the model. */
  renew(model: Model, node: Node): Promise<Renewal> {
    return this.#withAccount(model, node, async (client) => {
      const certificate = await this.#order(model, client);
      return { certificate, outages: client.session.takeOutages().map(([, text]) => text) };
    });
  }

  /** Orders a certificate for the key of an earlier one. Returns why that failed, if it did. */
  reuseKey(model: Model, node: Node, serial: string): Promise<string | undefined> {
    return this.#withAccount(model, node, (client) =>
      client.issue(this.#requests.get(serial)!).then(
        () => undefined,
        (error: Error) => error.message,
      ),
    );
  }

  #withAccount<T>(
    model: Model,
    node: Node,
    action: (client: AcmeClient) => Promise<T>,
  ): Promise<T> {
    const run = async (client: AcmeClient): Promise<T> => {
      if (model.stored.has(`account ${this.#kid}`)) client.kid = this.#kid;
      else await client.register();
      this.#kid = client.kid;
      model.stored.add(`account ${this.#kid}`);
      return action(client);
    };
    // A revoked issuer is expected to return 503.
    return this.#site.asClient(node, this.#key, run, model.isHalted);
  }

  async #order(model: Model, client: AcmeClient): Promise<Certificate> {
    const { order, csr } = requestFor(this.#name);
    const replaces = this.#certificate && ariId(this.#certificate);
    const { url, pem } = await client.issue({ order: { ...order, replaces }, csr });
    const chain = readChain(pem);
    const { root, oldRoot, isMoving } = model.hierarchy;
    this.#certificate = chain[0]!;
    this.#requests.set(this.#certificate.serial, { order, csr });
    model.addPath(chain, isMoving ? oldRoot! : root);
    if (oldRoot !== undefined) {
      const { body } = await client.step('alternate chain', url.replace(/\?|$/, '/alternate$&'));
      model.addPath(readChain(body), isMoving ? root : oldRoot, true);
    }
    return this.#certificate;
  }
}
