// The commands that show and renew a CA, replace and protect its keys, and sign subordinate CAs.

import { withDetails } from '../../../core/lib/explanation.ts';
import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { type Command, EXIT, lazy, type Option, textOption } from '../../cli/command.ts';
import { DRY_RUN, JSON_OPTION, SERVER_CONFIG, SERVER_OPTIONS, YES } from '../../cli/options.ts';

export const CA_OPTION: Option = {
  name: 'ca',
  value: 'ID',
  doc: 'ID of the [[ca]] to use. Default: the default CA.',
};
const ROOT_KEY: Option = {
  name: 'root-key',
  value: 'FILE',
  doc: 'Root CA private key, or its pkcs11: URI. Default: the root_key_file setting.',
};
const ROOT_PASSWORD: Option = {
  name: 'root-password-file',
  value: 'FILE',
  isKeyPassword: true,
  doc: 'File with the password of the root key. Default: key_password_file, or a prompt.',
};
export const PASSWORD: Option = {
  name: 'password-file',
  value: 'FILE',
  isKeyPassword: true,
  doc: 'File with the password of that key. Default: key_password_file, or a prompt.',
};
const DELAY: Option = {
  name: 'delay',
  value: 'SECONDS',
  doc: 'Time until a new key issues. Default: 120, or 0 for one in next_key_files.',
};
const OUTPUT: Option = {
  name: 'output',
  value: 'FILE',
  writes: 'always',
  doc: 'Only write the new chain to FILE, for use as cert_file.',
};

export const CHAIN_OUT: Option = {
  name: 'out',
  short: 'o',
  value: 'FILE',
  writes: 'always',
  doc: 'Write the certificate chain to FILE.',
};
const SIGNING_OPTIONS = [SERVER_CONFIG, CA_OPTION, ROOT_KEY, ROOT_PASSWORD];
const PLAN_OPTIONS = [JSON_OPTION, DRY_RUN, YES];

export const CA_COMMANDS: readonly Command[] = [
  {
    words: ['ca', 'show'],
    summary: "Show a CA's chain, fingerprints, expiry and URLs.",
    details: ['The output of --json also has each certificate of the chain as PEM.'],
    options: [
      { name: 'ca', value: 'ID', doc: 'The CA to show (default: the default CA).' },
      ...SERVER_OPTIONS,
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./cli/show.ts')).showCa),
  },
  {
    words: ['ca', 'renew'],
    summary: 'Renew the intermediate CA certificate without downtime.',
    details: [
      'Signs a new intermediate certificate with the root key and uploads it to the running',
      'server, which replicates it to the other nodes. The root key never leaves this process.',
      'Existing certificates stay valid. If the server is not running, the local certificate file',
      'is updated instead.',
    ],
    options: [
      ...SIGNING_OPTIONS,
      {
        name: 'new-key',
        doc: 'Also change the key: to the last of next_key_files, or else to one that replicates.',
      },
      DELAY,
      {
        name: 'renew-root',
        doc: 'Also extend the root certificate, even if another tool created it.',
      },
      OUTPUT,
      ...PLAN_OPTIONS,
    ],
    run: forOneCa(async () => (await import('./cli/renewal.ts')).renewCa),
  },
  {
    words: ['ca', 'csr'],
    summary: 'Print a CSR for a parent CA to sign.',
    details: [
      'The request is for the current intermediate key and name. For a new CA, this',
      'generates key_file. Install the signed certificate with `akamu ca import`.',
    ],
    options: [
      SERVER_CONFIG,
      CA_OPTION,
      {
        name: 'new-key',
        doc: 'Use a new key: the last of next_key_files, or else one that replicates.',
      },
      JSON_OPTION,
      DRY_RUN,
    ],
    run: forOneCa(async () => (await import('./cli/import.ts')).writeRequest),
  },
  {
    words: ['ca', 'import'],
    summary: 'Install an intermediate or a CRL signed by a parent CA.',
    details: [
      'Verifies the chain against the root that clients already trust, then installs it on all',
      'nodes while they run. If the server is not running, cert_file is updated instead.',
    ],
    argument: { name: 'FILE', doc: 'The signed certificate, with or without its chain, or a CRL.' },
    options: [
      SERVER_CONFIG,
      CA_OPTION,
      {
        name: 'chain',
        value: 'FILE',
        doc: 'Parent certificates and CRLs that the CA does not have yet.',
      },
      { name: 'key', value: 'FILE', doc: 'The private key, if it is not from `akamu ca csr`.' },
      PASSWORD,
      { name: 'new-root', doc: 'Accept a chain to another root, which all clients must trust.' },
      DELAY,
      OUTPUT,
      ...PLAN_OPTIONS,
    ],
    run: forOneCa(async () => (await import('./cli/import.ts')).importCa),
  },
  {
    words: ['ca', 'new-root'],
    summary: 'Create a new root CA, cross-signed by the old one.',
    details: [
      'Also creates an intermediate under the new root, and prints the root certificate. Clients',
      'that trust either root accept the new certificates. Once all trust the new root, run',
      '`akamu ca switch-root`.',
    ],
    options: [
      ...SIGNING_OPTIONS,
      {
        name: 'new-root-key',
        value: 'FILE',
        writes: 'if-missing',
        doc: 'Required. File or pkcs11: URI of the new root key, which is generated if missing.',
      },
      {
        name: 'new-root-password-file',
        value: 'FILE',
        isKeyPassword: true,
        doc: 'File with the password of the new root key. Default: that of the old one.',
      },
      DELAY,
      ...PLAN_OPTIONS,
    ],
    run: forOneCa(async () => (await import('./cli/renewal.ts')).createRoot),
  },
  {
    words: ['ca', 'switch-root'],
    summary: 'Make the chain to the new root the default.',
    details: [
      'The cross-signed chain remains as an alternate until the old root expires. Clients that',
      'trust only the old root reject the default chain, including that of this server.',
    ],
    options: [
      SERVER_CONFIG,
      CA_OPTION,
      { name: 'back', doc: 'Make the cross-signed chain the default again.' },
      ...PLAN_OPTIONS,
    ],
    run: forOneCa(async () => (await import('./cli/renewal.ts')).changeRoot),
  },
  {
    words: ['ca', 'retire-root'],
    summary: 'Stop trusting and offering an earlier root CA.',
    details: [
      "Run it after `akamu ca switch-root`, with the old root's key. That root permanently revokes",
      'itself and its intermediates, and ARI tells clients to renew their certificates.',
    ],
    options: [...SIGNING_OPTIONS, ...PLAN_OPTIONS],
    run: forOneCa(async () => (await import('./cli/root-crl.ts')).retireRoot),
  },
  {
    words: ['ca', 'sign'],
    summary: 'Sign a subordinate CA with the root key.',
    details: [
      'Records the certificate on every node, and then prints it with its chain up to the root.',
      'Only the subject and the key of the CSR are used. The root key never leaves this process.',
      'List subordinate CAs with `akamu ca show`, and revoke one with `akamu ca root-list`.',
    ],
    argument: { name: 'CSR', doc: 'File with the CSR in PEM or DER, or - for standard input.' },
    options: [
      ...SIGNING_OPTIONS,
      {
        name: 'name-constraints',
        value: 'LIST',
        doc: 'The only domains and networks that it can certify, or "none". Required, unless the name_constraints setting or the root has a list.',
      },
      {
        name: 'any-uri',
        doc: 'Do not constrain URIs, so that rustls accepts its SPIFFE certificates. It can then certify the SPIFFE IDs of any trust domain.',
      },
      {
        name: 'replaces',
        value: 'SERIAL',
        doc: 'The subordinate CA that it renews, if the key or subject is new. Akamu then stops warning that the old one expires.',
      },
      {
        name: 'days',
        value: 'DAYS',
        doc: 'Its lifetime. Default: 1825, or until the root expires.',
      },
      {
        name: 'path-length',
        value: 'COUNT',
        doc: 'How many CAs may follow it in a chain. Default: 0.',
      },
      CHAIN_OUT,
      { name: 'force', doc: 'Overwrite an existing file.' },
      ...PLAN_OPTIONS,
    ],
    run: forOneCa(async () => (await import('./cli/sign.ts')).signSubordinate),
  },
  {
    words: ['ca', 'mark-replaced'],
    summary: 'Record that one subordinate CA has replaced another.',
    details: [
      'Use this if you left out --replaces in `akamu ca sign`, or named the wrong CA. Akamu does not',
      'warn when a replaced CA expires. Nothing is revoked, and the root key is not needed.',
    ],
    argument: { name: 'SERIAL', doc: 'Serial number of the old subordinate CA.' },
    options: [
      {
        name: 'by',
        value: 'SERIAL',
        doc: 'Serial number of the new one, or "none" if the old one is still in use.',
      },
      CA_OPTION,
      ...SERVER_OPTIONS,
      JSON_OPTION,
    ],
    run: forOneCa(async () => (await import('./cli/sign.ts')).markReplaced),
  },
  {
    words: ['ca', 'root-list'],
    summary: 'Sign a new CRL for the root CA.',
    details: [
      'The root CRL lists only intermediates and subordinate CAs; to revoke a leaf certificate,',
      'use `akamu revoke`. The root key never leaves this process. All nodes serve the new CRL.',
    ],
    options: [
      ...SIGNING_OPTIONS,
      {
        name: 'revoke',
        value: 'SERIAL',
        doc: 'Revoke the intermediate or subordinate CA with this serial number (hex), and its key.',
      },
      {
        name: 'reason',
        value: 'REASON',
        choices: Object.keys(REVOCATION_REASONS),
        doc: 'Revocation reason, as for `akamu revoke`. Default: cACompromise.',
      },
      { name: 'force', doc: 'Accept an unknown serial number that looks like a mistake.' },
      { name: 'json', doc: 'Print the revoked serial numbers as JSON.' },
      DRY_RUN,
      YES,
    ],
    run: forOneCa(async () => (await import('./cli/root-crl.ts')).renewRootCrl),
  },
];

/** The advice in a `CaError` leaves out --ca, so on its own it would lead to the default CA. */
function forOneCa(load: () => Promise<Command['run']>): Command['run'] {
  return async (values, context, rest) => {
    const id = textOption(values, 'ca');
    try {
      return (await lazy(load)(values, context, rest)) ?? EXIT.ok;
    } catch (error) {
      const hasAdvice = error instanceof OperatorError && error.name === 'CaError' && error.fix;
      if (id === undefined || !hasAdvice) throw error;
      throw new OperatorError(withDetails(error, `For this CA, pass --ca ${id} to each command.`));
    }
  };
}
