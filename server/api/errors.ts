// The schema of every error response of the admin API, and what each error code means. The OpenAPI
// document and the table in docs/reference/api.md are generated from it.

import { type AdminErrorCode, ERROR_STATUS } from '../../core/admin/errors.ts';
import type { ConfigError } from '../config/error.ts';
import {
  choice,
  flag,
  integer,
  list,
  object,
  optional,
  type Schema,
  text,
  texts,
} from './schema.ts';

const MEANINGS: { readonly [code in AdminErrorCode]: string } = {
  invalid_request:
    'A path parameter, query parameter or body field is missing, unknown or invalid.',
  unauthenticated: 'The request has no token, session or registered client certificate.',
  invalid_credentials:
    'The token, session or login link is not valid, or the operator is disabled or deleted.',
  token_expired: 'The operator token has expired. Have it replaced.',
  session_expired: 'The session has timed out. Log in again.',
  permission_denied: "The operator's role or CA restriction does not allow this request.",
  https_required: 'The request came from another host over plain HTTP.',
  cross_site_request: 'A browser sent the request on behalf of another website.',
  not_found: 'The object does not exist, or belongs to a CA that the operator cannot access.',
  unknown_route: 'This version of Akamu has no such path.',
  method_not_allowed: 'The path does not support this method. See the `Allow` header.',
  already_exists: 'The operator name or EAB key ID is taken, or the first operator already exists.',
  not_enabled: 'The request needs a feature that is off on this node, such as clustering.',
  rotation_pending: 'The previous node key rotation has not finished. Retry shortly.',
  not_published: 'The revocation is stored, but this node has no CRL that lists it.',
  conflict: 'The current state does not allow the change, such as deleting the last administrator.',
  too_large: 'The request exceeds a size limit.',
  unsupported_media_type: '`Content-Type` is not `application/json`.',
  invalid_config: 'The config file has errors and was not reloaded. `mistakes` lists them.',
  issuance_denied: 'The name policy, the profile, CAA or the key does not allow this certificate.',
  locked_out: 'Too many wrong tokens were sent for this operator. The correct token still works.',
  internal_error: "An unexpected error occurred. See the node's log.",
  unavailable: 'The node is not ready or is overloaded, or a database query or DNS lookup failed.',
  peers_unreachable:
    'The node cannot tell whether the object exists, because other nodes are unreachable.',
  not_replicated:
    'The change is saved on this node, but no peer has confirmed it and `durability` is `strict`.',
};

export const ADMIN_ERRORS = Object.entries(MEANINGS).map(([code, meaning]) => {
  return { code, status: ERROR_STATUS[code as AdminErrorCode], meaning };
});

const CONFIG_ERROR = object<ConfigError>('ConfigError', 'An error in the config file.', {
  file: text('File path.'),
  line: integer('Line number, starting at 1. 0 if the error is not tied to a line.'),
  column: integer('Column number, starting at 1.'),
  message: text('What is wrong.'),
  fix: text('How to fix it.'),
  excerpt: texts('Always empty: the API does not reveal the contents of the file.'),
});

const CODES = ADMIN_ERRORS.map(({ code, status, meaning }) => {
  return `* \`${code}\` (${status}): ${meaning}`;
});

export const ERROR: Schema = object('Error', 'The request failed.', {
  code: choice(
    ADMIN_ERRORS.map(({ code }) => code),
    `Stable error code.\n\n${CODES.join('\n')}`,
  ),
  error: text('What is wrong. The wording can change between versions.'),
  fix: text('How to fix it. The wording can change between versions.'),
  advice: optional(
    object('Advice', 'The two parts of `fix`, if it ends in a command.', {
      fix: text('The text before the command.'),
      command: text('The command.'),
    }),
  ),
  field: optional(text('The invalid field or query parameter, if known.')),
  isDuplicate: optional(flag('True if this node has stopped because a copy of it is running.')),
  mistakes: optional(list(CONFIG_ERROR, 'Only with `invalid_config`.')),
});
