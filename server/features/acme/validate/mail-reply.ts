// Parses and authenticates a reply to an email-reply-00 challenge (RFC 8823 §3.2), as delivered by
// a mail server: which challenge it answers, who sent it and the response that it contains.
// Invariant: anything ambiguous is rejected, with a reason that says what to do.
// Never here: whether the response is correct (core/features/acme/authorizations/mail-reply.ts).

import type { MailReplyCommand } from '../../../../core/features/acme/authorizations/mail-reply.ts';
import { bad } from '../../../../core/lib/json.ts';
import { readIdentifier } from '../../../../core/lib/names/identifier.ts';
import { domainOf } from '../../../../core/lib/names/mail-address.ts';
import { trimEnd } from '../../../../core/lib/text.ts';
import type { Resolver } from '../../../../io/dns/resolver.ts';
import { reportsDkimPass } from './authentication-results.ts';
import { type DkimFailure, verifyDkim } from './dkim.ts';
import { messageIdOf } from './email-reply-00.ts';
import { type Entity, headerValues, readMail, textOf } from './mail-message.ts';

export type MailAnswer = Omit<MailReplyCommand, 'kind'>;

export interface ReplyCheckOptions {
  readonly resolver: Pick<Resolver, 'texts'>;
  /** The server whose Authentication-Results are trusted. If absent, DKIM is verified here. */
  readonly trusted?: string;
  /** The sender of our mails. */
  readonly from: string;
  readonly nowMs: number;
}

export type AnswerReading =
  | { readonly ok: true; readonly value: MailAnswer }
  /** `mayPass`: the same mail may be accepted later. */
  | { readonly ok: false; readonly reason: string; readonly mayPass?: true };

/** Fields allowed only once (RFC 5322 §3.6). Given two, programs disagree on which one counts. */
const SINGLE = ['from', 'subject', 'in-reply-to', 'content-type', 'content-transfer-encoding'];
const MAX_VALUE = 2_000;
const BEGIN = '-----BEGIN ACME RESPONSE-----';
const END = '-----END ACME RESPONSE-----';

export async function readAnswer(
  bytes: Uint8Array,
  options: ReplyCheckOptions,
): Promise<AnswerReading> {
  const mail = readMail(bytes);
  if (typeof mail === 'string') return bad(`not a valid email: ${mail}`);
  const twice = SINGLE.find((name) => headerValues(mail, name).length > 1);
  if (twice !== undefined) return bad(`the email has more than one "${twice}" header`);
  const long = SINGLE.find((name) => (headerValues(mail, name)[0] ?? '').length > MAX_VALUE);
  if (long !== undefined) return bad(`the email's "${long}" header is too long`);
  const token = await tokenIn(mail);
  if (token === undefined)
    return bad('the Subject header is not a reply to an ACME challenge from this CA');
  const from = senderOf(mail);
  if (from === undefined) return bad('the email must have exactly one sender');
  const answer = { token, from };
  const fault = replyError(mail, token, options.from);
  if (fault !== undefined) return { ok: true, value: { ...answer, fault } };
  const failure = await authenticateSender(mail, domainOf(from), options);
  if (failure?.mayPass) return { ok: false, ...failure };
  if (failure !== undefined) return { ok: true, value: { ...answer, fault: failure.reason } };
  const text = await textOf(mail);
  if (!text.ok) return { ok: true, value: { ...answer, fault: text.reason } };
  const response = responseIn(text.value);
  return { ok: true, value: { ...answer, ...(response !== undefined && { response }) } };
}

/** The token after the subject's label, however encoded or folded. Any prefix is ignored. */
async function tokenIn(mail: Entity): Promise<string | undefined> {
  const { decodeWords } = await import('postal-mime');
  const [subject = ''] = headerValues(mail, 'subject');
  return /ACME:([\w-]+)/.exec(decodeWords(subject).replace(/\s+/g, ''))?.[1];
}

/** The one address in From, in canonical form. */
function senderOf(mail: Entity): string | undefined {
  const [from = ''] = headerValues(mail, 'from');
  // A display name can contain anything, including text that looks like an address.
  const bare = from
    .replace(/"(?:[^"\\]|\\.)*("?)/g, (text, closing) => (closing ? ' ' : text))
    .replace(/\([^()]*\)/g, ' ')
    .trim();
  const [, address = bare] = /^[^<>,;:]*<([^<>]*)>$/.exec(bare) ?? [];
  const reading = readIdentifier({ type: 'email', value: address.trim() });
  return reading.ok ? reading.value.value : undefined;
}

/** A reason to reject the mail, regardless of who signed it. */
function replyError(mail: Entity, token: string, from: string): string | undefined {
  // §3.2, item 6: any subscriber could reply on behalf of a list.
  if (mail.fields.some(({ name }) => name.startsWith('list-')))
    return 'it was sent through a mailing list';
  const [answered = ''] = headerValues(mail, 'in-reply-to');
  // Some mail services rewrite the Message-ID in transit, so compare only ids from our domain.
  const ours = messageIdOf(token, from);
  const isOfOurs = answered.endsWith(ours.slice(ours.indexOf('@')));
  return isOfOurs && answered !== ours
    ? 'its In-Reply-To and Subject headers refer to different challenges'
    : undefined;
}

async function authenticateSender(
  mail: Entity,
  domain: string,
  { trusted, resolver, nowMs }: ReplyCheckOptions,
): Promise<DkimFailure | undefined> {
  if (trusted === undefined) return verifyDkim(mail, domain, resolver, nowMs);
  if (reportsDkimPass(mail, trusted, domain)) return undefined;
  return { reason: `${trusted} does not report a valid DKIM signature from ${domain}` };
}

/** §3.2, item 7: the digest between the two marker lines. It may be wrapped anywhere. */
function responseIn(text: string): string | undefined {
  const lines = text.split(/\r?\n/).map((line) => line.trim());
  const start = lines.indexOf(BEGIN);
  const end = lines.indexOf(END, start);
  if (start === -1 || end === -1) return undefined;
  // Some clients add padding, although this base64url has none.
  const response = lines
    .slice(start + 1, end)
    .join('')
    .replace(/\s+/g, '');
  return trimEnd(response.slice(0, 100), '=');
}
