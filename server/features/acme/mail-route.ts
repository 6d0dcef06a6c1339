// The route to which mail servers submit replies to challenge emails (RFC 8823). Invariant: nothing
// in an email is trusted unverified. Never here: verification (server/features/acme/validate/mail-reply.ts).

import { done, refusal } from '../../../core/runtime/result.ts';
import { route } from '../../api/route.ts';
import * as s from '../../api/schema.ts';
import { BadRequest } from '../../api/shape.ts';
import type { AnswerReading } from './validate/mail-reply.ts';

declare module '../../api/route.ts' {
  interface RouteLists {
    mail: typeof MAIL_ROUTES;
  }
  interface ServerSide {
    /** Parses and verifies a reply to a challenge email. */
    readonly readMailAnswer: (mail: Uint8Array) => Promise<AnswerReading>;
  }
}

/** Maximum email size. Many emails have an image in their signature. */
const MAX_MAIL = 1024 * 1024;
const MAX_BASE64 = 4 * Math.ceil(MAX_MAIL / 3);

const MAIL_REPLY_RESULT = s.object('MailReplyResult', 'The email was processed.', {
  proven: s.flag('True if the email address is now validated.'),
  detail: s.text('Explanation of the result.'),
});

export const MAIL_ROUTES = [
  route({
    method: 'POST',
    path: '/admin/mail-replies',
    minRole: 'ca_ra',
    description: 'Submit the reply to an email-reply-00 challenge email.',
    returns: MAIL_REPLY_RESULT,
    maxBytes: MAX_BASE64 + 1024,
    body: {
      mail: {
        type: 'text',
        maxLength: MAX_BASE64,
        example: 'RnJvbTogYWxpY2VAZXhhbXBsZS5jb20NCg==',
        doc: 'The raw email, including its headers, in base64.',
      },
    },
    run: async ({ node, server, body }) => {
      const bytes = Buffer.from(body.mail, 'base64');
      if (bytes.length === 0)
        throw new BadRequest('"mail" is empty or not base64', 'send the raw email in base64');
      const answer = await server.readMailAnswer(bytes);
      if (answer.ok) return node.command({ kind: 'mail-reply', ...answer.value });
      if (answer.mayPass)
        return refusal('unavailable', answer.reason, 'submit the email again later');
      return done({ proven: false, detail: answer.reason });
    },
  }),
];
