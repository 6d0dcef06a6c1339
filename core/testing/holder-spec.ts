// Builds the members of a certificate's record that say who holds it, as an import or a signer would.

import { type Identifier, readIdentifier } from '../lib/names/identifier.ts';
import { primaryNames } from '../lib/names/imported-names.ts';
import { type HolderSample, holderDer } from './holder-der.ts';

export interface IssuedSample extends HolderSample {
  readonly cn?: string;
  readonly key?: string;
  readonly renews?: readonly string[];
  /** Akamu issued it before 0.7. */
  readonly isLegacy?: boolean;
}

export const WEB = { cn: 'web.test', dnsName: 'web.test' };
// Two people who share a SAN.
export const CAROL = { cn: 'carol', dnsName: 'localhost' };
export const DAVE = { cn: 'dave', dnsName: 'localhost' };

export function holderSpec(account: string, sample: IssuedSample) {
  const { cn, dnsName: dns, mailbox: email, uri, upn, key = 'k', renews = [], isLegacy } = sample;
  const names = Object.entries({
    cn: cn === dns || cn === email ? undefined : cn,
    dns,
    email,
    upn,
    uri,
  })
    .filter(([, value]) => value !== undefined)
    .map(([type, value]) => ({ type, value }) as Identifier);
  const isImported = account === 'imported';
  return {
    account,
    identifiers: isImported ? primaryNames(names).map(asStored) : names,
    der: holderDer({ commonNames: cn === undefined ? [] : [cn], ...sample }),
    spkiHash: key,
    ...(account === 'manual' && { operator: 'olga' }),
    ...(!isImported && !isLegacy && { renews }),
  };
}

function asStored({ type, value }: Identifier): Identifier {
  const reading = readIdentifier({ type: type === 'cn' ? 'dns' : type, value });
  return reading.ok ? reading.value : { type: 'other' as Identifier['type'], value };
}
