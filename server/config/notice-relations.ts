// Constraints on [notices] and [email_challenge]: sending email needs an SMTP server, a sender and
// a recipient.

import type { Config } from './setting/config.ts';
import type { Violation } from './violation.ts';

export function noticeViolations({ notices }: Config): readonly Violation[] {
  const { smtpUrl, mailFrom, mailTo } = notices;
  if (mailTo.length === 0) return [];
  const given = { smtp_url: smtpUrl !== undefined, mail_from: mailFrom !== undefined };
  const missing = Object.entries(given).flatMap(([name, isGiven]) => (isGiven ? [] : [name]));
  if (missing.length === 0) return [];
  const names = missing.join(' and ');
  const paths = [['notices', 'mail_to'], ...missing.map((name) => ['notices', name])];
  return [
    { paths, message: `email notifications also need ${names}`, fix: `set ${names} in [notices]` },
  ];
}

export function emailViolations({ emailChallenge, notices }: Config): readonly Violation[] {
  const { domains, fromAddress, smtpUrl = notices.smtpUrl } = emailChallenge;
  if (domains.length === 0) return [];
  const given = { from_address: fromAddress !== undefined, smtp_url: smtpUrl !== undefined };
  const missing = Object.entries(given).flatMap(([name, isGiven]) => (isGiven ? [] : [name]));
  if (missing.length === 0) return [];
  const names = missing.join(' and ');
  const section = 'email_challenge';
  const paths = [[section, 'domains'], ...missing.map((name) => [section, name])];
  const message = `S/MIME certificates also need ${names}`;
  return [{ paths, message, fix: `set ${names} in [${section}]` }];
}
