// Completes a `[[ca]]` entry with what follows from the rest of the config file: its name and URLs.

import { passwordFileOf } from '../../../io/pki/signer/password.ts';
import { fitName } from '../../../io/pki/x509/name.ts';
import type { AuthorityConfig } from '../../ca/config.ts';
import { secretFileProtection } from '../../ca/files/cluster-secret-file.ts';
import type { Config } from '../../config/config.ts';
import { caAddresses, successorAddresses } from './addresses.ts';
import { type CaConfig, clusterSecretFile, DEFAULT_SUBJECT, defaultFirst } from './settings/cas.ts';
import { readSubject } from './settings/checks.ts';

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

/** The settings with which a CA is created. They include what it inherits from the default CA. */
export function newCaConfig(config: Config, id: string): AuthorityConfig {
  const first = defaultFirst(config.ca)[0]!;
  const actual = readSubject(first.certFile)?.['O'];
  const inherited = typeof actual === 'string' ? actual : first.organization;
  const isEncrypted =
    first.requireEncryptedKey || secretFileProtection(clusterSecretFile(config)) === 'password';
  const all = config.ca.map((ca) => ({
    ...ca,
    organization: ca.organization === DEFAULT_SUBJECT.O ? inherited : ca.organization,
    // With a password, new keys are encrypted anyway, and a plain root key may still sign.
    requireEncryptedKey: ca.requireEncryptedKey || (isEncrypted && !passwordFileOf(ca)),
  }));
  return plainConfig({ ...config, ca: all }, all.find((ca) => ca.id === id)!);
}

/** A CRL covers all certificates with its issuer name (RFC 5280 §5), so names must be unique. */
function ownName({ ca: all }: Config, { id, commonName, organization }: CaConfig): string {
  const alike = all.filter((one) => {
    return one.commonName === commonName && one.organization === organization;
  });
  const first = alike.find(({ isDefault }) => isDefault) ?? alike[0];
  return first === undefined || first.id === id ? commonName : fitName(commonName, ` ${id}`);
}
