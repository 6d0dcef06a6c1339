// Has every holder renew after a step, and compares the results with the model and the step's output.
// Invariant: a holder that is refused keeps trying, so the judge also sees whether it is let in again.

import { setTimeout as sleep } from 'node:timers/promises';
import { TransientError } from '../rig/verdict.ts';
import type { AcmeHost } from './holders/acme-host.ts';
import type { Holder } from './holders/holder.ts';
import { VARIANTS } from './holders/variants.ts';
import type { Model } from './model.ts';
import type { Node } from './node.ts';
import { isForbidden, isPredicted } from './policy.ts';
import type { Site } from './site.ts';
import type { Performed } from './steps/step.ts';
import { expect, Violation } from './violation.ts';

const WARNING = /(\d+) (EST device|ACME client)s? [^(:]*could no longer renew \(([^)]*)\)/g;
const REFUSAL = /HTTP 4\d\d|exit code 1:/;

export class Renewals {
  readonly #model: Model<Holder>;
  readonly #site: Site;
  /** As of the last round. */
  #forbidden: readonly Holder[] = [];
  #round = 0;
  #renewedMs = 0;

  constructor(model: Model<Holder>, site: Site) {
    this.#model = model;
    this.#site = site;
  }

  async check({ output, isUnplanned }: Performed): Promise<void> {
    const { nodes } = this.#site;
    const { settings } = nodes[0]!;
    this.#replaceHolders();
    const holders = this.#model.holders.filter(({ isLost }) => !isLost);
    const forbidden = holders.filter((each) => !each.isWithdrawn && isForbidden(settings, each));
    const lockedOut = forbidden.filter((each) => !this.#forbidden.includes(each));
    this.#forbidden = forbidden;
    // A certificate counts as a renewal only if it starts in a later second than the last one.
    await sleep(Math.max(0, this.#renewedMs + 1000 - Date.now()));
    this.#round++;
    for (const [index, holder] of holders.entries()) {
      await this.#checkRenewal(holder, nodes[(index + this.#round) % nodes.length]!, output);
    }
    this.#renewedMs = Date.now();
    const predicted = lockedOut.filter((each) => !isUnplanned && isPredicted(settings, each));
    for (const kind of new Set(predicted.map((each) => each.kind))) {
      const { names, others } = warningsAbout(kind, output);
      const unnamed = predicted.filter((each) => each.kind === kind && !names.includes(each.name));
      const rule = `the output names or counts each ${kind} that cannot renew`;
      expect(unnamed.length <= others, rule, unnamed.map(({ name }) => name).join(', '));
    }
    await this.#checkCompromisedKeys();
  }

  /** The operator sets up a holder of each variant that has none, once the CA would admit it. */
  #replaceHolders(): void {
    const model = this.#model;
    if (model.isHalted) return;
    const { settings } = this.#site.nodes[0]!;
    for (const { traits, create } of VARIANTS) {
      if (model.holders.some((each) => each.traits === traits && !each.isWithdrawn && !each.isLost))
        continue;
      const holder = create(model, this.#site);
      if (!isForbidden(settings, holder)) model.holders.push(holder);
    }
  }

  async #checkRenewal(holder: Holder, node: Node, output: string): Promise<void> {
    const { kind, name, traits, isWithdrawn } = holder;
    // The EST listener's own certificate is from the revoked issuer.
    if (this.#model.isHalted && traits.usesSecondCa && kind === 'EST device') return;
    const isHalted = this.#model.isHalted && !traits.usesSecondCa;
    const result = await holder.renew(node).catch((error: Error) => error);
    if (result instanceof TransientError || (result instanceof Violation && !isHalted))
      throw result;
    const isRuledOut = this.#forbidden.includes(holder);
    const where = `${name} on ${node.name}`;
    if (result instanceof Error) {
      if (REFUSAL.test(result.message)) this.#model.noteDenial();
      if (isHalted) return;
      const evidence = `${where}: ${result.message}`;
      expect(isWithdrawn || isRuledOut, `every ${kind} can renew`, evidence);
      expect(REFUSAL.test(result.message), `a refused ${kind} gets a client error`, evidence);
      return;
    }
    holder.issued.push(result);
    expect(!isHalted, 'a revoked issuer signs nothing', where);
    expect(!isWithdrawn, `a withdrawn ${kind} is refused`, where);
    expect(!isRuledOut, `each ${kind} that the config forbids is refused`, where);
    const isNamedDevice = kind === 'EST device' && warningsAbout(kind, output).names.includes(name);
    expect(!isNamedDevice, 'a device that the output named is refused', where);
    const isCurrent = result.certificate.parentKeyId === this.#model.hierarchy.issuer.keyId;
    expect(isCurrent !== (traits.usesSecondCa ?? false), "its CA's current key signs", where);
  }

  /** Whichever holder had the key, an ACME client tries to get it certified. */
  async #checkCompromisedKeys(): Promise<void> {
    const { holders, isHalted, revoked } = this.#model;
    if (isHalted) return;
    for (const { certificate, key } of holders.flatMap(({ issued }) => issued)) {
      if (!revoked.has(`key of ${certificate.serial}`)) continue;
      for (const node of this.#site.nodes) {
        const outcome = await (holders[0] as AcmeHost).order(node, key).then(
          () => 'it was certified',
          (error: Error) => error.message,
        );
        const evidence = `${node.name}, the key of ${certificate.serial}: ${outcome}`;
        expect(outcome.includes('compromised'), 'a compromised key is refused', evidence);
        this.#model.noteDenial();
      }
    }
  }
}

/** A warning lists only the first few of the holders that it counts. */
function warningsAbout(kind: Holder['kind'], output: string): { names: string[]; others: number } {
  // Each node prints the same warnings.
  const warnings = new Map([...output.matchAll(WARNING)].map((match) => [match[0], match]));
  const groups = [...warnings.values()].filter(([, , each]) => each === kind);
  const names = groups.flatMap(([, , , list]) => list!.match(/\S+\.test/g) ?? []);
  return { names, others: groups.reduce((sum, [, count]) => sum + Number(count), -names.length) };
}
