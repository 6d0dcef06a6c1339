// Compares the CA with the model after each step, from outside, as its clients and hosts see it.
// Invariant: harm is excused only if the model expects it and `akamu status` reports it.

import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { TransientError } from '../rig/verdict.ts';
import { ariId } from './certificate.ts';
import type { Host } from './host.ts';
import type { Model, Path } from './model.ts';
import type { Node } from './node.ts';
import type { Site } from './site.ts';
import { eventually, expect, Violation } from './violation.ts';

/** One look at a node. Many certificates share their CRLs, so it fetches each only once. */
type View = Pick<Node, 'name' | 'origin' | 'get' | 'admin'>;

export class Judge {
  readonly #model: Model;
  readonly #site: Site;
  /** OpenSSL's verdicts, by the hash of its input. */
  readonly #verdicts = new Map<string, string>();

  constructor(model: Model, site: Site) {
    this.#model = model;
    this.#site = site;
  }

  async check(): Promise<void> {
    const { nodes, hosts } = this.#site;
    await this.#checkNodes();
    // Every host renews, and every node issues.
    for (let turn = 0; turn < Math.max(nodes.length, hosts.length); turn++) {
      await this.#checkRenewal(hosts[turn % hosts.length]!, nodes[turn % nodes.length]!);
    }
    await this.#checkNodes(true);
  }

  /** `config check` opens what a start would. It also fails for a revoked issuer, which can start. */
  async checkStart(): Promise<void> {
    if (this.#model.isHalted) return;
    for (const node of this.#site.nodes) await node.run('config check');
  }

  async #checkRenewal(host: Host, node: Node): Promise<void> {
    const model = this.#model;
    if (model.isHalted) await eventually(() => expectError(node, ['ca-revoked']));
    const result = await host.renew(model, node).catch((error: Error) => error);
    if (result instanceof TransientError) throw result;
    if (result instanceof Error) {
      return expect(model.isHalted, 'every host can renew', `${node.name}: ${result.message}`);
    }
    expect(!model.isHalted, 'a revoked issuer signs nothing', node.name);
    const { certificate, outages } = result;
    expect(
      certificate.parentKeyId === model.hierarchy.issuer.keyId,
      'the current key signs',
      node.name,
    );
    if (outages.length > 0)
      throw new TransientError(`a renewal was retried\n${outages.join('\n')}`);
  }

  async #checkNodes(checksStatus = false): Promise<void> {
    await this.#site.converge();
    for (const node of this.#site.nodes) {
      await eventually(async () => {
        expect(await node.isReady(), 'every node is ready', node.name);
        const excused = await this.#checkPaths(viewOf(node));
        if (excused && checksStatus)
          await expectError(node, ['data-loss', 'root-crl-incomplete'], excused.message);
      });
    }
  }

  /** Returns a violation that a restore explains, and throws any other. */
  async #checkPaths(view: View): Promise<Violation | undefined> {
    const model = this.#model;
    let excused: Violation | undefined;
    for (const path of model.paths) {
      const isRevoked = model.revocationsOf([path.leaf, ...path.intermediates]).length > 0;
      try {
        await (isRevoked ? this.#checkRevoked(view, path) : this.#checkLive(view, path));
      } catch (error) {
        if (!(error instanceof Violation && model.dependsOnLostData(path))) throw error;
        excused = error;
      }
    }
    return excused;
  }

  async #checkLive(view: View, path: Path): Promise<void> {
    const verdict = await this.#verify(view, path);
    expect(verdict === 'OK', 'a live certificate verifies', describe(view, path, verdict));
  }

  async #checkRevoked(view: View, path: Path): Promise<void> {
    const { leaf } = path;
    const { revoked, stored } = this.#model;
    const verdict = await this.#verify(view, path);
    expect(
      verdict === 'certificate revoked',
      'the CRLs show a revocation',
      describe(view, path, verdict),
    );
    if (path.isAlternate || !stored.has(`certificate ${leaf.serial}`)) return;
    const renewal = `${(await view.get(`/acme/renewal-info/${ariId(leaf)}`)).body}`;
    const isDue = Date.parse(JSON.parse(renewal).suggestedWindow?.start) <= Date.now();
    expect(isDue, 'ARI says to replace a revoked chain', describe(view, path, renewal));
    const listing = await view.admin(`/admin/certs?serial=${leaf.serial}`);
    const { items } = (await listing.json()) as { items: { state: string }[] };
    const state = items[0]?.state ?? 'not listed';
    expect(
      ['revoked', 'untrusted'].includes(state),
      'operators can list a revoked chain',
      describe(view, path, state),
    );
    // The status URL and OCSP ignore a superseded intermediate, whose key is not revoked.
    if (!revoked.has(leaf.serial) && !revoked.has(leaf.parentKeyId)) return;
    // Each later key has its own ID, which is in its CRL URL.
    const id = /\/ca\/([^/]+)\/crl$/.exec(leaf.crlUrl!)?.[1] ?? 'default';
    const status = `${(await view.get(`/ca/${id}/status/${leaf.serial}`)).body}`;
    expect(
      JSON.parse(status).status === 'revoked',
      'the status URL shows a revocation',
      describe(view, path, status),
    );
    const ocsp = this.#queryOcsp(view, path);
    expect(ocsp.includes(': revoked'), 'OCSP shows a revocation', describe(view, path, ocsp));
  }

  /** Verifies a chain with the CRLs that this node serves at its URLs. */
  async #verify(view: View, { leaf, intermediates, root }: Path): Promise<string> {
    const { safe } = this.#site;
    const chain = [leaf, ...intermediates];
    let crls = '';
    for (const url of chain.flatMap(({ crlUrl }) => crlUrl ?? [])) {
      const { status, body } = await view.get(url);
      if (status !== 200) return `HTTP ${status} from ${url}`;
      const lines = body.toString('base64').match(/.{1,64}/g) ?? [];
      crls += `-----BEGIN X509 CRL-----\n${lines.join('\n')}\n-----END X509 CRL-----\n`;
    }
    // An intermediate under a self-signed CA has no URL, so clients need the bundle.
    if (chain.some(({ crlUrl }) => !crlUrl)) crls += (await view.get('/ca/crl.pem')).body;
    const pem = chain.map((each) => each.pem).join('');
    const input = hash('sha256', pem + root.certificate.pem + crls);
    if (!this.#verdicts.has(input)) {
      writeFileSync(safe.path('crls.pem'), crls);
      const flags = ['-crl_check_all', '-CRLfile', 'crls.pem'];
      this.#verdicts.set(input, safe.rejection(pem, root.certificate.pem, ...flags) ?? 'OK');
    }
    return this.#verdicts.get(input)!;
  }

  #queryOcsp({ origin }: View, { leaf, intermediates, root }: Path): string {
    const { safe } = this.#site;
    writeFileSync(safe.path('ocsp-issuer.pem'), (intermediates[0] ?? root.certificate).pem);
    const query = `ocsp -noverify -issuer ocsp-issuer.pem -serial 0x${leaf.serial}`;
    const server = `-url ${origin}/ca/ocsp -no_proxy ${new URL(origin).hostname} -timeout 60`;
    return safe.run(...query.split(' '), ...server.split(' '));
  }
}

async function expectError(node: Node, codes: readonly string[], harm = ''): Promise<void> {
  const { code, stdout } = await node.attempt('status --json');
  const findings: readonly { code: string; severity: string }[] = JSON.parse(stdout).findings ?? [];
  const isReported = findings.some(
    (each) => each.severity === 'error' && codes.includes(each.code),
  );
  expect(code === 1 && isReported, `akamu status reports ${codes.join(' or ')}`, harm);
}

function viewOf(node: Node): View {
  const responses = new Map<string, ReturnType<Node['get']>>();
  const get: Node['get'] = (url) => {
    if (!responses.has(url)) responses.set(url, node.get(url));
    return responses.get(url)!;
  };
  return { name: node.name, origin: node.origin, get, admin: (path) => node.admin(path) };
}

function describe({ name }: View, { leaf, intermediates, root }: Path, result: string): string {
  const serials = [leaf, ...intermediates, root.certificate].map(({ serial }) => serial);
  return `${name}, chain ${serials.join(' < ')}: ${result}`;
}
