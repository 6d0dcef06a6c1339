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
  /** A node has rightly refused one of these requests. */
  wasDenied = false;
  readonly #model: Model;
  readonly #site: Site;
  /** As of the last round. */
  #forbidden: readonly Holder[] = [];
  #round = 0;
  #renewedMs = 0;

  constructor(model: Model, site: Site) {
    this.#model = model;
    this.#site = site;
  }

  async check({ output, isUnplanned }: Performed): Promise<void> {
    const { nodes } = this.#site;
    const { settings } = nodes[0]!;
    this.#replaceHolders();
    const holders = this.#model.holders.filter(({ isLost }) => !isLost);
    const forbidden = holders.filter((each) => !each.isWithdrawn && isForbidden(settings, each));
    for (const holder of forbidden.filter((each) => !this.#forbidden.includes(each))) {
      const isExcused = isUnplanned || !isPredicted(settings, holder);
      const isWarned = isExcused || mentionOf(holder, output) !== undefined;
      expect(
        isWarned,
        `the output names or counts each ${holder.kind} that cannot renew`,
        holder.name,
      );
    }
    this.#forbidden = forbidden;
    // A certificate counts as a renewal only if it starts in a later second than the last one.
    await sleep(Math.max(0, this.#renewedMs + 1000 - Date.now()));
    this.#round++;
    for (const [index, holder] of holders.entries()) {
      await this.#checkRenewal(holder, nodes[(index + this.#round) % nodes.length]!, output);
    }
    this.#renewedMs = Date.now();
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
    const { isHalted, hierarchy } = this.#model;
    const { kind, name, traits, isWithdrawn } = holder;
    // The EST listener's own certificate is from the revoked issuer.
    if (isHalted && traits.usesSecondCa) return;
    const result = await holder.renew(node).catch((error: Error) => error);
    if (result instanceof TransientError || (result instanceof Violation && !isHalted))
      throw result;
    const where = `${name} on ${node.name}`;
    if (result instanceof Error) {
      if (isHalted) return;
      const evidence = `${where}: ${result.message}`;
      expect(isWithdrawn || this.#forbidden.includes(holder), `every ${kind} can renew`, evidence);
      expect(REFUSAL.test(result.message), `a refused ${kind} gets a client error`, evidence);
      this.wasDenied = true;
      return;
    }
    holder.issued.push(result);
    expect(!isHalted, 'a revoked issuer signs nothing', where);
    expect(!isWithdrawn, `a withdrawn ${kind} is refused`, where);
    expect(!this.#forbidden.includes(holder), `the config file can refuse each ${kind}`, where);
    const isNamedDevice = kind === 'EST device' && mentionOf(holder, output) === 'named';
    expect(!isNamedDevice, 'a device that the output named is refused', where);
    const isCurrent = result.certificate.parentKeyId === hierarchy.issuer.keyId;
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
        this.wasDenied = true;
      }
    }
  }
}

/** A warning lists only the first few of the holders that it counts. */
function mentionOf({ kind, name }: Holder, output: string): 'named' | 'counted' | undefined {
  const groups = [...output.matchAll(WARNING)]
    .filter(([, , each]) => each === kind)
    .map(([, count, , list]) => ({
      count: Number(count),
      names: list!.match(/\S+\.test/g) ?? ([] as string[]),
    }));
  if (groups.some(({ names }) => names.includes(name))) return 'named';
  return groups.some(({ count, names }) => count > names.length) ? 'counted' : undefined;
}
