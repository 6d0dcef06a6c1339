// Compares the CA with the model after each step, from outside, as its clients and hosts see it.
// Invariant: no restore excuses a violation. The model says what must hold after one.

import { ariId } from './certificate.ts';
import { isAccepted } from './credentials.ts';
import {
  expectAgreement,
  expectWarnings,
  listFindings,
  problemsIn,
  type Survey,
  survey,
} from './findings.ts';
import type { Holder } from './holders/holder.ts';
import type { Model, Path } from './model.ts';
import type { Node } from './node.ts';
import { checkConfig, closedSections, isForbidden } from './policy.ts';
import { ACCEPTED, issuerId, REVOKED, RelyingParty, type View, viewOf } from './relying-party.ts';
import { Renewals } from './renewals.ts';
import { clusterStatus, type Site } from './site.ts';
import { expectKnown } from './steps/advice.ts';
import type { Performed } from './steps/step.ts';
import { eventually, expect } from './violation.ts';

export class Judge {
  readonly #model: Model<Holder>;
  readonly #site: Site;
  readonly #party: RelyingParty;
  readonly #renewals: Renewals;
  /** OpenSSL's verdicts at the last check. */
  #survey: Survey | undefined;

  constructor(model: Model<Holder>, site: Site) {
    this.#model = model;
    this.#site = site;
    this.#party = new RelyingParty(site.safe);
    this.#renewals = new Renewals(model, site);
  }

  async check(step: Performed): Promise<void> {
    const before = this.#survey;
    const earlier = step.isHarmless ? this.#model.findings : undefined;
    await this.#checkNodes();
    await this.#checkCredentials();
    await this.#checkFindings(earlier);
    if (before && this.#survey && !step.isUnplanned)
      expectWarnings(before, this.#survey, step.output);
    if (this.#model.isHalted) {
      for (const node of this.#site.nodes) await eventually(() => expectError(node, 'ca-revoked'));
    }
    await this.#renewals.check(step);
    await this.#checkNodes();
    await this.#checkFindings(earlier);
  }

  /** `config check` opens what a start would. It also fails for a revoked issuer, which can start. */
  async checkStart(): Promise<void> {
    if (this.#model.isHalted) return;
    for (const node of this.#site.nodes) await checkConfig(node);
  }

  async #checkNodes(): Promise<void> {
    for (const node of this.#site.nodes) await eventually(() => this.#checkRemovals(node));
    await this.#site.converge();
    for (const node of this.#site.nodes) {
      await eventually(async () => {
        expect(await node.isReady(), 'every node is ready', node.name);
        await this.#checkPaths(viewOf(node));
      });
    }
  }

  async #checkRemovals(node: Node): Promise<void> {
    if (node.settings.gossip === undefined) return;
    const { revoked, stored } = this.#model;
    const status = await clusterStatus(node);
    stored.add(`node ${status.node}`);
    const removed = status.removed.map((id) => `node ${id}`);
    for (const id of removed) {
      expect(revoked.has(id), "only this cluster's operators remove a node", `${node.name}: ${id}`);
    }
    for (const id of [...revoked].filter((each) => each.startsWith('node '))) {
      expect(removed.includes(id), 'a removed node stays removed', `${node.name}: ${id}`);
    }
  }

  async #checkCredentials(): Promise<void> {
    for (const node of this.#site.nodes) {
      for (const credential of this.#model.credentials) {
        const isValid = this.#model.accepts(credential);
        const { type, id, holder } = credential;
        const rule = isValid ? `a valid ${type} works` : `a withdrawn or lost ${type} is refused`;
        const works = await isAccepted(credential, node);
        expect(works === isValid, rule, `${node.name}: ${id} of ${holder}`);
        if (!works) this.#model.noteDenial();
      }
    }
  }

  async #checkFindings(earlier: ReadonlySet<string> | undefined): Promise<void> {
    const codes = new Set<string>();
    const { provoked, isHalted } = this.#model;
    if (isHalted) provoked.add('requests-failing');
    for (const node of this.#site.nodes) {
      await eventually(async () => {
        const view = viewOf(node);
        const all = (await listFindings(view)).filter(({ code }) => !provoked.has(code));
        const findings = problemsIn(all, view);
        for (const [code, isExpected] of expectedFindings(this.#model, node)) {
          const rule = `akamu status reports ${isExpected ? '' : 'no '}${code}`;
          const others = `${node.name} reports only: ${all.map((each) => each.code)}`;
          expect(findings.has(code) === isExpected, rule, findings.get(code) ?? others);
          findings.delete(code);
        }
        this.#survey = await survey(this.#model, this.#party, view);
        expectAgreement(this.#survey, findings, earlier);
        all.forEach(expectKnown);
        for (const { code } of all) codes.add(code);
      });
    }
    this.#model.findings = codes;
  }

  async #checkPaths(view: View): Promise<void> {
    const model = this.#model;
    for (const path of model.paths.filter((each) => !model.hasDeadUrl(each))) {
      const isRevoked = model.revocationsOf([path.leaf, ...path.intermediates]).length > 0;
      await (isRevoked ? this.#checkRevoked(view, path) : this.#checkLive(view, path));
    }
  }

  async #checkLive(view: View, path: Path): Promise<void> {
    const verdict = await this.#party.verify(view, path);
    expect(verdict === ACCEPTED, 'a live certificate verifies', describe(view, path, verdict));
    const { serial } = path.leaf;
    const { revoked, stored } = this.#model;
    if (revoked.has(`recall of ${serial}`) && stored.has(`certificate ${serial}`))
      await expectDue(view, path, 'a recalled certificate');
  }

  async #checkRevoked(view: View, path: Path): Promise<void> {
    const { leaf } = path;
    const { revoked, stored } = this.#model;
    const verdict = await this.#party.verify(view, path);
    expect(verdict === REVOKED, 'the CRLs show a revocation', describe(view, path, verdict));
    if (path.isAlternate) return;
    if (stored.has(`certificate ${leaf.serial}`)) {
      await expectDue(view, path, 'a revoked chain');
      await expectListed(view, path);
    } else if (!revoked.has(leaf.serial)) return;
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

/** The findings of which the model knows exactly whether a node must report them. */
function expectedFindings(model: Model<Holder>, { settings }: Node): ReadonlyMap<string, boolean> {
  const expected = new Map([
    ['journal-held', false],
    ['data-loss', model.hasDataLoss],
  ]);
  if (model.isHalted) return expected;
  const devices = model.holders.filter(
    (each) => each.kind === 'EST device' && each.hasValidCertificate,
  );
  const isStranded = devices.some((each) => !each.isWithdrawn && isForbidden(settings, each));
  expected.set('config-blocks-clients', closedSections(settings).length > 0);
  return expected.set('devices-cannot-renew', isStranded);
}

async function expectDue(view: View, path: Path, description: string): Promise<void> {
  const renewal = `${(await view.get(`/acme/renewal-info/${ariId(path.leaf)}`)).body}`;
  const isDue = Date.parse(JSON.parse(renewal).suggestedWindow?.start) <= Date.now();
  expect(isDue, `ARI says to replace ${description}`, describe(view, path, renewal));
}

async function expectListed(view: View, path: Path): Promise<void> {
  const listing = await view.admin(`/admin/certs?serial=${path.leaf.serial}`);
  const { items } = (await listing.json()) as { items: { state: string }[] };
  const state = items[0]?.state ?? 'not listed';
  expect(
    ['revoked', 'untrusted'].includes(state),
    'operators can list a revoked chain',
    describe(view, path, state),
  );
}

async function expectError(node: Node, expected: string): Promise<void> {
  const { code, stdout } = await node.attempt('status --json');
  const findings: readonly { code: string; severity: string }[] = JSON.parse(stdout).findings ?? [];
  const isReported = findings.some((each) => each.severity === 'error' && each.code === expected);
  expect(code === 1 && isReported, `akamu status reports ${expected}`);
}

function describe({ name }: View, { leaf, intermediates, root }: Path, result: string): string {
  const serials = [leaf, ...intermediates, root.certificate].map(({ serial }) => serial);
  return `${name}, chain ${serials.join(' < ')}: ${result}`;
}
