// Renewal with ARI (RFC 9773): a client fetches the renewal window, then orders with `replaces`.
// Some clients name a certificate that belongs to another account or is for other names, or send a
// malformed identifier.
// Invariant: a client whose `replaces` is rejected orders again without it.

import { fromBase64Url } from '../../../../core/lib/bytes.ts';
import type { Identifier } from '../../../../core/lib/names/identifier.ts';
import { readSerial, renewalId } from '../serial-number.ts';
import { done, type FlowContext, go, pick, type Stages } from './flow.ts';
import type { HeldCertificate } from './state.ts';

export const RENEWAL_STAGES: Stages = {
  renew: {
    request: (context) => {
      const { world, flow, client } = context;
      const held = pick(context, certificatesOf(context));
      if (held === undefined) return done('nothing to renew');
      const { keyId } = world.nodes[0]!.policy.cas[0]!;
      const serial = readSerial(fromBase64Url(held.der)!)!;
      const isKnown = flow.with['whose'] !== 'nobody';
      const id = renewalId(keyId, isKnown ? serial : serial.slice(2));
      flow.memory.replaces = isKnown ? id : id.replace('.', '-');
      const other: Identifier = { type: 'dns', value: `other-${client.index}.example` };
      flow.memory.identifiers = flow.with['moves'] === true ? [other] : held.identifiers;
      if (flow.with['keepsKey'] === true) flow.memory.leaf = held.key;
      return { target: `/acme/renewal-info/${id}` };
    },
    // Simulated certificates are never old enough, so renew whatever the window says.
    take: () => go('order'),
  },
};

function certificatesOf({ client, others, flow }: FlowContext): readonly HeldCertificate[] {
  if (flow.with['whose'] !== 'other') return client.certificates;
  return others.flatMap((other) => (other === client ? [] : other.certificates));
}
