// Completes a `[[ca]]` entry with what follows from the rest of the config file: its name and URLs.

import { MAX_NAME_PART } from '../../../io/pki/x509/name.ts';
import type { Config } from '../../config/config.ts';
import { caAddresses, successorAddresses } from './addresses.ts';
import type { AuthorityConfig } from './authority/config.ts';
import type { CaConfig } from './settings/cas.ts';

/** The settings with which a CA's files are opened. */
export function plainConfig(config: Config, ca: CaConfig): AuthorityConfig {
  const { crlUrl: _, ocspUrl, ...rest } = ca;
  return {
    ...rest,
    commonName: ownName(config, ca),
    ...caAddresses(config, ca),
    ...(ocspUrl !== undefined && { ocspUrl }),
    successorAddresses: (id) => successorAddresses(config, ca, id),
  };
}

/** A CRL covers all certificates with its issuer name (RFC 5280 §5), so names must be unique. */
function ownName({ ca: all }: Config, { id, commonName, organization }: CaConfig): string {
  const alike = all.filter((one) => {
    return one.commonName === commonName && one.organization === organization;
  });
  const first = alike.find(({ isDefault }) => isDefault) ?? alike[0];
  if (first === undefined || first.id === id) return commonName;
  const remaining = Math.max(0, MAX_NAME_PART - id.length - 1);
  return `${commonName.slice(0, remaining)} ${id}`.trim().slice(0, MAX_NAME_PART);
}
