// Connects the ACME test client to members in the test's own process. The test chooses the node for
// each request, and retries stay on that node.

import { randomBytes } from 'node:crypto';
import { toBase64Url } from '../../core/lib/bytes.ts';
import { type Sender, senderMember } from '../../core/lib/sender.ts';
import type { WebResponse } from '../../core/lib/web.ts';
import { generateCaKey } from '../../io/pki/x509/keys.ts';
import { makeCsr } from '../../io/pki/x509/make-csr.ts';
import { AcmeClient as Client } from '../../tools/rig/acme-client.ts';
import type { Reply } from '../../tools/rig/http-message.ts';
import type { AcmeResponse } from '../../tools/rig/session.ts';
import { BASE_URL } from './installation.ts';
import type { Member } from './member.ts';

/** A member, or the server of a `FileNode`. */
export type Node = Pick<Member, 'engine'>;

export class AcmeClient {
  /** If set, each request fetches a new nonce from this node, as acme-tiny does. */
  nonceFrom: (() => Node) | undefined;
  sender: Sender | undefined;
  #node!: Node;
  #nextNode!: () => Node;
  readonly #client: Client;

  /** `prefix` selects a CA, as in `/acme/lab`. */
  constructor(prefix = '/acme') {
    this.#client = new Client(`${BASE_URL}${prefix}/directory`, {
      transport: {
        get: (path) => send(this.nonceFrom?.() ?? this.#node, 'GET', path),
        post: (path, body) => send(this.#node, 'POST', path, body, this.sender),
        close: () => {},
      },
      post: (url, payload) => this.post(this.#nextNode(), url, payload),
      // A member's validator accepts every challenge.
      solver: { present: ({ challenges }) => challenges[0]! },
      pollsOrder: true,
      failFast: true,
      maxNonceRetries: 4,
    });
  }

  /** The account URL. */
  get kid(): string {
    return this.#client.kid ?? '';
  }

  get badNonces(): number {
    return this.#client.session.tally.badNonces;
  }

  async register(
    node: Node,
    account: object = {},
    eabKey?: { readonly kid: string; readonly secret: string },
  ): Promise<AcmeResponse> {
    [this.#node, this.#nextNode] = [node, () => node];
    const externalAccountBinding =
      eabKey && (await this.#client.bindingFor(eabKey.kid, eabKey.secret));
    return this.#client.register({ externalAccountBinding, ...account });
  }

  /** A POST, or a POST-as-GET if there is no payload. */
  post(node: Node, url: string, payload?: object): Promise<AcmeResponse> {
    const { session } = this.#client;
    this.#node = node;
    if (this.nonceFrom !== undefined) session.forgetNonce();
    return session.post(this.#client, url, payload);
  }

  /** Obtains a certificate, sending each request to the next node. `fields` go into the order. */
  async certificate(
    nodes: readonly Node[] | (() => Node),
    name: string,
    fields: object = {},
  ): Promise<Readonly<Record<'url' | 'pem' | 'order' | 'key', string>>> {
    let step = 0;
    this.#nextNode = typeof nodes === 'function' ? nodes : () => nodes[step++ % nodes.length]!;
    const identifiers = [{ type: 'dns', value: name }] as const;
    const key = generateCaKey('ec:P-256', (length) => new Uint8Array(randomBytes(length)));
    const csr = toBase64Url(makeCsr({ key, names: identifiers }));
    const issued = await this.#client.issue({ order: { identifiers, ...fields }, csr });
    return { url: issued.url, pem: issued.pem, order: issued.orderUrl, key: key.toPem() };
  }
}

async function send(
  node: Node,
  method: string,
  target: string,
  body = '',
  sender?: Sender,
): Promise<Reply> {
  const contentType = body === '' ? '' : 'application/jose+json';
  const response = await new Promise<WebResponse | undefined>((resolve) => {
    node.engine.answer({ method, target, contentType, body, ...senderMember(sender) }, resolve);
  });
  if (response === undefined) throw new Error('the node stopped');
  const headers = new Map(response.headers.map(([name, value]) => [name.toLowerCase(), value]));
  return {
    status: response.status,
    location: headers.get('location'),
    replayNonce: headers.get('replay-nonce'),
    isLast: false,
    body: Buffer.from(response.body as string).toString(),
  };
}
