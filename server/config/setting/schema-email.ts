// The settings of [email_challenge]: certificates for email addresses (RFC 8823).
// Invariant: typed by the interfaces of config.ts; by default no address can get a certificate.

import type { EmailChallengeConfig } from './config.ts';
import type { Keys } from './setting.ts';

export const EMAIL_CHALLENGE: Keys<EmailChallengeConfig> = {
  domains: {
    type: 'texts',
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
    type: 'text',
    format: 'mail-address',
    optional: true,
    example: 'acme@example.com',
    doc: 'Sender of challenge emails. Your mail server must sign them with DKIM.',
    breaks:
      'Email clients ignore challenges from any sender other than the one announced over ACME.',
  },
  reply_to: {
    type: 'text',
    format: 'mail-address',
    optional: true,
    example: 'acme-answers@example.com',
    doc: 'Address for replies, if different from from_address.',
    breaks:
      'The receiving mail server must pass each reply to `akamu mail-reply`, or challenges ' +
      'never complete.',
  },
  smtp_url: {
    type: 'text',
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
    format: 'domain',
    optional: true,
    example: 'mx.example.com',
    doc:
      'Trust the Authentication-Results header from this mail server instead of verifying ' +
      'DKIM signatures.',
    breaks: 'The server must strip that header from incoming email, or anyone can forge a reply.',
  },
  mails_per_mailbox: {
    type: 'integer',
    unit: 'count',
    min: 1,
    max: 1000,
    default: 5,
    doc: 'Maximum challenge emails per recipient per hour, across all accounts.',
    breaks: 'This stops clients from flooding a mailbox.',
  },
  mails_per_account: {
    type: 'integer',
    unit: 'count',
    min: 1,
    max: 100000,
    default: 50,
    doc: 'Maximum challenge emails per account per hour.',
    breaks: 'Raise it for accounts that order on behalf of many people.',
  },
};
