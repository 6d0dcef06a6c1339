// The settings of [attestation] (device-attest-01) and [email_challenge] (RFC 8823).
// Invariant: by default no device and no email address can get a certificate.

import type { Config } from '../../../config/config.ts';
import { ALLOWLIST } from '../../../config/setting/restriction.ts';
import type { SettingTable, Values } from '../../../config/setting/setting.ts';
import { required, type Violation } from '../../../config/violation.ts';
import { COUNT } from './policy.ts';
import { MAIL_LIMIT } from './restrictions.ts';

/** The roots are compared between nodes by the certificates in the files, not by their paths. */
const ROOT_FILES = {
  type: 'texts',
  scope: 'cluster',
  format: 'path',
  min: 0,
  max: 100,
  default: [],
} as const;

const ATTESTATION = {
  devices: {
    type: 'texts',
    scope: 'cluster',
    reloadable: true,
    restricts: { ...ALLOWLIST, consequence: 'unlisted devices could get certificates' },
    format: 'text',
    min: 0,
    max: 20000,
    default: [],
    example: ['C02XK1ABCD', '9112233'],
    doc: 'Serial numbers of the devices that may get certificates.',
    breaks: "If empty, a device's account needs an EAB key, unless you trust only tpm_roots.",
  },
  any_device: {
    type: 'flag',
    scope: 'cluster',
    reloadable: true,
    optional: true,
    example: false,
    doc: "If devices is empty, let any genuine device get a certificate, even a stranger's.",
  },
  apple_roots: {
    ...ROOT_FILES,
    example: ['/etc/akamu/apple-enterprise-attestation-root.pem'],
    doc:
      'Apple attestation root certificates, for Macs, iPhones and other devices with an ACME ' +
      'payload.',
  },
  step_roots: {
    ...ROOT_FILES,
    example: ['/etc/akamu/yubico-piv-ca-1.pem'],
    doc: 'Root certificates for the "step" format, which Smallstep\'s client uses for YubiKeys.',
  },
  tpm_roots: {
    ...ROOT_FILES,
    example: ['/etc/akamu/attestation-ca.pem'],
    doc: 'Root certificates of the CA that certifies your TPM attestation keys.',
  },
} satisfies SettingTable;

const ADDRESS = { type: 'text', scope: 'cluster', format: 'mail-address', optional: true } as const;
const HOURLY_MAILS = { ...COUNT, restricts: MAIL_LIMIT } as const;

const EMAIL_CHALLENGE = {
  domains: {
    type: 'texts',
    scope: 'cluster',
    format: 'domain',
    min: 0,
    max: 1000,
    default: [],
    example: ['example.com'],
    doc:
      'Email domains that may get certificates, not including subdomains. If empty, S/MIME ' +
      'is disabled.',
    breaks:
      'Any account that may order can trigger a challenge email to any address in these domains.',
  },
  from_address: {
    ...ADDRESS,
    example: 'acme@example.com',
    doc: 'Sender of challenge emails. Your mail server must sign them with DKIM.',
    breaks:
      'Email clients ignore challenges from any sender other than the one announced over ACME.',
  },
  reply_to: {
    ...ADDRESS,
    example: 'acme-answers@example.com',
    doc: 'Address for replies, if different from from_address.',
    breaks:
      'The receiving mail server must pass each reply to `akamu mail-reply`, or challenges ' +
      'never complete.',
  },
  smtp_url: {
    type: 'text',
    scope: 'node',
    format: 'smtp-url',
    optional: true,
    example: 'smtp://akamu:password@mail.example.com:587',
    doc: 'SMTP server for challenge emails.',
    breaks:
      'No S/MIME certificates can be issued while it is down. If unset, smtp_url in ' +
      '[notices] is used.',
  },
  authserv_id: {
    type: 'text',
    scope: 'cluster',
    format: 'domain',
    optional: true,
    example: 'mx.example.com',
    doc:
      'Trust the Authentication-Results header from this mail server instead of verifying ' +
      'DKIM signatures.',
    breaks: 'The server must strip that header from incoming email, or anyone can forge a reply.',
  },
  mails_per_mailbox: {
    ...HOURLY_MAILS,
    max: 1000,
    default: 5,
    doc: 'Maximum challenge emails per recipient per hour, across all accounts.',
    breaks: 'This stops clients from flooding a mailbox.',
  },
  mails_per_account: {
    ...HOURLY_MAILS,
    max: 100000,
    default: 50,
    doc: 'Maximum challenge emails per account per hour.',
    breaks: 'Raise it for accounts that order on behalf of many people.',
  },
} satisfies SettingTable;

export const CHALLENGE_SECTIONS = {
  attestation: {
    type: 'section',
    doc:
      "Device attestation (device-attest-01). It is off until you list a vendor's root " +
      'certificates.',
    breaks: 'Anyone with the private key of a listed root can impersonate any device.',
    keys: ATTESTATION,
  },
  email_challenge: {
    type: 'section',
    reloadable: true,
    doc:
      'S/MIME certificates (email-reply-00). Anyone who can read a mailbox can get a ' +
      'certificate for its address.',
    breaks: 'In a cluster, add this section on every node.',
    keys: EMAIL_CHALLENGE,
  },
} satisfies SettingTable;

export interface AttestationConfig extends Values<typeof ATTESTATION> {}

declare module '../../../config/config.ts' {
  interface Config extends Values<typeof CHALLENGE_SECTIONS> {}
}

/** The mail server for challenges. Falls back to [notices], if the server has that feature. */
export function challengeSmtpUrl(
  config: Config & { readonly notices?: { readonly smtpUrl: string | undefined } },
): string | undefined {
  return config.emailChallenge.smtpUrl ?? config.notices?.smtpUrl;
}

export function emailErrors(config: Config): readonly Violation[] {
  const { domains, fromAddress } = config.emailChallenge;
  if (domains.length === 0) return [];
  const values = { from_address: fromAddress, smtp_url: challengeSmtpUrl(config) };
  return required('email_challenge', 'domains', 'S/MIME certificates', values);
}

export function emailWarnings({ emailChallenge }: Config): readonly Violation[] {
  const { domains, fromAddress } = emailChallenge;
  if (fromAddress === undefined || domains.length > 0) return [];
  const paths = [
    ['email_challenge', 'from_address'],
    ['email_challenge', 'domains'],
  ];
  const message = 'from_address is set, but no email domains are allowed';
  return [{ paths, message, fix: 'set domains = ["example.com"] in [email_challenge]' }];
}
