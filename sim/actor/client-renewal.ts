// Renewal as RFC 9773 has it: a client asks when a certificate is best renewed, and says in its order
// which one that is to replace. Some name one that is not theirs, that there is not, or that is for
// other names.
// Invariant: who may not replace a certificate orders as if it had said nothing.

import type { Identifier } from '../../core/contract/identifier.ts';
import { fromBase64Url } from '../../core/lib/bytes.ts';
import { done, go, pick, type Scene, type Stages } from './client-flow.ts';
import type { HeldCertificate } from './client-state.ts';
import { renewalId, serialIn } from './serial-number.ts';

export const RENEWAL_STAGES: Stages = {
  renew: {
    ask: (scene) => {
      const { world, flow, client } = scene;
      const held = pick(scene, certificatesOf(scene));
      if (held === undefined) return done('nothing to renew');
      const { keyId } = world.nodes[0]!.policy.cas[0]!;
      const serial = serialIn(fromBase64Url(held.der)!)!;
      const isKnown = flow.with['whose'] !== 'nobody';
      flow.memory.replaces = renewalId(keyId, isKnown ? serial : serial.slice(2));
      const other: Identifier = { type: 'dns', value: `other-${client.index}.example` };
      flow.memory.identifiers = flow.with['moves'] === true ? [other] : held.identifiers;
      if (flow.with['keepsKey'] === true) flow.memory.leaf = held.key;
      return { target: `/acme/renewal-info/${flow.memory.replaces}` };
    },
    // Certificates of a simulation are young: whatever the answer is, it is time to renew.
    take: () => go('order'),
  },
};

function certificatesOf({ client, others, flow }: Scene): readonly HeldCertificate[] {
  if (flow.with['whose'] !== 'other') return client.certificates;
  return others.flatMap((other) => (other === client ? [] : other.certificates));
}
