// Compares the CA with the model after each step, from outside, as its clients and hosts see it.
// Invariant: harm is excused only if the model expects it and `akamu status` reports it.

import { setTimeout as sleep } from 'node:timers/promises';
import { TransientError } from '../rig/verdict.ts';
import { ariId } from './certificate.ts';
import { expectAgreement, expectWarnings, fetchFindings, type Survey, survey } from './findings.ts';
import type { Host } from './host.ts';
import type { Model, Path } from './model.ts';
import type { Node } from './node.ts';
import { ACCEPTED, issuerId, REVOKED, RelyingParty, type View, viewOf } from './relying-party.ts';
import type { Site } from './site.ts';
import type { Step } from './steps/step.ts';
import { eventually, expect, Violation } from './violation.ts';

/** A step that has just run, and what its commands printed. */
export interface Performed extends Pick<Step, 'isHarmless' | 'isUnplanned'> {
  readonly output: string;
}

export class Judge {
  readonly #model: Model;
  readonly #site: Site;
  readonly #party: RelyingParty;
  /** As of the last check: OpenSSL's verdicts, and the codes of the findings on any node. */
  #survey: Survey | undefined;
  #findings: ReadonlySet<string> = new Set();
  #renewedMs = 0;

  constructor(model: Model, site: Site) {
    this.#model = model;
    this.#site = site;
    this.#party = new RelyingParty(site.safe);
  }

  async check(step: Performed): Promise<void> {
    const { nodes, hosts } = this.#site;
    const before = this.#survey;
    const earlier = step.isHarmless ? this.#findings : undefined;
    await this.#checkNodes();
    await this.#checkFindings(earlier);
    if (before && this.#survey && !step.isUnplanned)
      expectWarnings(before, this.#survey, step.output);
    // A certificate counts as a renewal only if it starts in a later second than the last one.
    await sleep(Math.max(0, this.#renewedMs + 1000 - Date.now()));
    // Every host renews, and every node issues.
    for (let turn = 0; turn < Math.max(nodes.length, hosts.length); turn++) {
      await this.#checkRenewal(hosts[turn % hosts.length]!, nodes[turn % nodes.length]!);
    }
    this.#renewedMs = Date.now();
    await this.#checkNodes(true);
    await this.#checkFindings(earlier);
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

  async #checkFindings(earlier: ReadonlySet<string> | undefined): Promise<void> {
    const codes = new Set<string>();
    for (const node of this.#site.nodes) {
      await eventually(async () => {
        const view = viewOf(node);
        const findings = await fetchFindings(view);
        // A node cannot verify what it has lost. `#checkNodes` has it report the loss.
        const { hasLosses } = this.#model;
        this.#survey = hasLosses ? undefined : await survey(this.#model, this.#party, view);
        if (this.#survey) expectAgreement(this.#survey, findings, earlier);
        for (const code of findings.keys()) codes.add(code);
      });
    }
    this.#findings = codes;
  }

  /** Returns a violation that a restore explains, and throws any other. */
  async #checkPaths(view: View): Promise<Violation | undefined> {
    const model = this.#model;
    let excused: Violation | undefined;
    for (const path of model.paths.filter((each) => !model.hasDeadUrl(each))) {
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
    const verdict = await this.#party.verify(view, path);
    expect(verdict === ACCEPTED, 'a live certificate verifies', describe(view, path, verdict));
  }

  async #checkRevoked(view: View, path: Path): Promise<void> {
    const { leaf } = path;
    const { revoked, stored } = this.#model;
    const verdict = await this.#party.verify(view, path);
    expect(verdict === REVOKED, 'the CRLs show a revocation', describe(view, path, verdict));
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
    const id = issuerId(view, leaf);
    const status = `${(await view.get(`/ca/${id}/status/${leaf.serial}`)).body}`;
    expect(
      JSON.parse(status).status === 'revoked',
      'the status URL shows a revocation',
      describe(view, path, status),
    );
    const ocsp = this.#party.queryOcsp(view, path);
    expect(ocsp.includes(': revoked'), 'OCSP shows a revocation', describe(view, path, ocsp));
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

function describe({ name }: View, { leaf, intermediates, root }: Path, result: string): string {
  const serials = [leaf, ...intermediates, root.certificate].map(({ serial }) => serial);
  return `${name}, chain ${serials.join(' < ')}: ${result}`;
}
