// The settings of [email_challenge]: certificates for mail addresses (RFC 8823). Invariant: typed by the
// interfaces of config.ts; by default no address has one.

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
    doc: 'Addresses at these domains can have certificates, at those below them not; empty means none.',
    breaks: 'Everybody who may order can have a mail sent to any address there.',
  },
  from_address: {
    type: 'text',
    format: 'mail-address',
    optional: true,
    example: 'acme@example.com',
    doc: 'Who asks: the sender of these mails. Your mail server has to sign them with DKIM.',
    breaks: 'Mail programs ignore mails of another sender than the ACME client tells them.',
  },
  reply_to: {
    type: 'text',
    format: 'mail-address',
    optional: true,
    example: 'acme-answers@example.com',
    doc: 'Where the answers go, if not to the sender; the mail server there runs `akamu mail-reply`.',
    breaks: 'Answers that nobody hands over prove nothing.',
  },
  smtp_url: {
    type: 'text',
    format: 'smtp-url',
    optional: true,
    example: 'smtp://akamu:password@mail.example.com:587',
    doc: 'The mail server that takes these mails; without it that of [notices].',
    breaks: 'While it takes none, nobody gets a certificate for mail.',
  },
  authserv_id: {
    type: 'text',
    format: 'domain',
    optional: true,
    example: 'mx.example.com',
    doc: 'Believe what this mail server writes into Authentication-Results, and check no DKIM signatures.',
    breaks: 'It must remove such lines of others, or anybody can pass for anybody.',
  },
  mails_per_mailbox: {
    type: 'integer',
    unit: 'count',
    min: 1,
    max: 1000,
    default: 5,
    doc: 'How many of these mails one mailbox gets within an hour, whoever orders.',
    breaks: 'With many, others can fill a mailbox.',
  },
  mails_per_account: {
    type: 'integer',
    unit: 'count',
    min: 1,
    max: 100000,
    default: 50,
    doc: 'How many one account has sent within an hour.',
    breaks: 'Too few for an account that orders for many people.',
  },
};
