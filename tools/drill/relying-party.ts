// A client that checks chains with OpenSSL, and gets their CRLs and CA certificates from one node.
// Never here: what the verdict should be (judge.ts, findings.ts).

import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import type { OpensslPki } from '../rig/openssl-pki.ts';
import { type Certificate, isRoot, readCertificate } from './certificate.ts';
import type { Path } from './model.ts';
import type { Node } from './node.ts';

export const ACCEPTED = 'OK';
export const REVOKED = 'certificate revoked';

/** One look at a node. Many certificates share their CRLs, so it fetches each only once. */
export type View = Pick<Node, 'name' | 'origin' | 'caId' | 'get' | 'admin'>;

export class RelyingParty {
  readonly #openssl: OpensslPki;
  /** OpenSSL's verdicts, by the hash of its input. */
  readonly #verdicts = new Map<string, string>();

  constructor(openssl: OpensslPki) {
    this.#openssl = openssl;
  }

  /** The verdict on the chain that a certificate was issued with. */
  verify(view: View, { leaf, intermediates, root }: Path): Promise<string> {
    return this.#verify(view, [leaf, ...intermediates], root.certificate);
  }

  /** The same with only the leaf's own CRL. */
  verifyLeaf(view: View, { leaf, intermediates, root }: Path): Promise<string> {
    return this.#verify(view, [leaf, ...intermediates], root.certificate, true);
  }

  /** The verdict of a client that gets the chain and the root from the node today. */
  async verifyServed(view: View, leaf: Certificate): Promise<string> {
    const served: Certificate[] = [];
    for (const name of ['issuer', 'parent', 'root']) {
      const url = `/ca/${issuerId(view, leaf)}/${name}.cer`;
      const { status, body } = await view.get(url);
      if (status !== 200) return `HTTP ${status} from ${url}`;
      served.push(readCertificate(body));
    }
    const [issuer, parent, root] = served as [Certificate, Certificate, Certificate];
    const isDirect = isRoot(issuer) || issuer.parentKeyId === root.keyId;
    return this.#verify(view, isDirect ? [leaf, issuer] : [leaf, issuer, parent], root);
  }

  queryOcsp({ origin }: View, { leaf, intermediates, root }: Path): string {
    const openssl = this.#openssl;
    writeFileSync(openssl.path('ocsp-issuer.pem'), (intermediates[0] ?? root.certificate).pem);
    const query = `ocsp -noverify -issuer ocsp-issuer.pem -serial 0x${leaf.serial}`;
    const server = `-url ${origin}/ca/ocsp -no_proxy ${new URL(origin).hostname} -timeout 60`;
    return openssl.run(...query.split(' '), ...server.split(' '));
  }

  async #verify(
    view: View,
    chain: readonly Certificate[],
    root: Certificate,
    isLeafOnly = false,
  ): Promise<string> {
    const checked = isLeafOnly ? chain.slice(0, 1) : chain;
    let crls = '';
    for (const url of checked.flatMap(({ crlUrl }) => crlUrl ?? [])) {
      const { status, body } = await view.get(url);
      if (status !== 200) return `HTTP ${status} from ${url}`;
      const lines = body.toString('base64').match(/.{1,64}/g) ?? [];
      crls += `-----BEGIN X509 CRL-----\n${lines.join('\n')}\n-----END X509 CRL-----\n`;
    }
    // An import, or an intermediate under a self-signed CA, has no URL, so clients need the bundle.
    if (checked.some(({ crlUrl }) => !crlUrl)) crls += (await view.get('/ca/crl.pem')).body;
    const pem = chain.map((each) => each.pem).join('');
    const flags = [isLeafOnly ? '-crl_check' : '-crl_check_all', '-CRLfile', 'crls.pem'];
    const input = hash('sha256', pem + root.pem + crls + flags);
    if (!this.#verdicts.has(input)) {
      writeFileSync(this.#openssl.path('crls.pem'), crls);
      this.#verdicts.set(input, this.#openssl.rejection(pem, root.pem, ...flags) ?? ACCEPTED);
    }
    return this.#verdicts.get(input)!;
  }
}

/** Each later key has its own ID, which is in its CRL URL. */
export function issuerId({ caId }: View, { crlUrl = '' }: Certificate): string {
  return /\/ca\/([^/]+)\/crl$/.exec(crlUrl)?.[1] ?? caId;
}

export function viewOf(node: Node): View {
  const { name, origin, caId } = node;
  const responses = new Map<string, ReturnType<Node['get']>>();
  const get: Node['get'] = (url) => {
    if (!responses.has(url)) responses.set(url, node.get(url));
    return responses.get(url)!;
  };
  return { name, origin, caId, get, admin: (path) => node.admin(path) };
}
