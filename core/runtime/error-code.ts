// The error codes of the admin API, each with its HTTP status and meaning. The OpenAPI document is
// generated from this table, and a test compares it with docs/api.md.
// Invariant: programs rely on these, so a released code keeps its spelling and its status.

export const ADMIN_ERRORS = {
  invalid_request: {
    status: 400,
    meaning: 'A path parameter, query parameter or body field is missing, unknown or invalid.',
  },
  unauthenticated: {
    status: 401,
    meaning: 'The request has no token, session or registered client certificate.',
  },
  invalid_credentials: {
    status: 401,
    meaning:
      'The token, session or login link is not valid, or the operator is disabled or deleted.',
  },
  session_expired: { status: 401, meaning: 'The session has timed out. Log in again.' },
  permission_denied: {
    status: 403,
    meaning: "The operator's role or CA restriction does not allow this request.",
  },
  credentials_required: {
    status: 403,
    meaning: 'This request needs credentials even before the first operator exists.',
  },
  https_required: { status: 403, meaning: 'The request came from another host over plain HTTP.' },
  cross_site_request: {
    status: 403,
    meaning: 'A browser sent the request on behalf of another website.',
  },
  not_found: {
    status: 404,
    meaning: 'The object does not exist, or belongs to a CA that the operator cannot access.',
  },
  unknown_route: { status: 404, meaning: 'This version of Akamu has no such path.' },
  method_not_allowed: {
    status: 405,
    meaning: 'The path does not support this method. See the `Allow` header.',
  },
  already_exists: {
    status: 409,
    meaning: 'The operator name or EAB key ID is taken, or the first operator already exists.',
  },
  not_enabled: {
    status: 409,
    meaning: 'The request needs clustering or the issuance log, which is off on this node.',
  },
  rotation_pending: {
    status: 409,
    meaning: 'The previous node key rotation has not finished. Retry shortly.',
  },
  conflict: {
    status: 409,
    meaning:
      'The current state does not allow the change, such as deleting the last administrator.',
  },
  too_large: { status: 413, meaning: 'The request exceeds a size limit.' },
  unsupported_media_type: { status: 415, meaning: '`Content-Type` is not `application/json`.' },
  invalid_config: {
    status: 422,
    meaning: 'The config file has errors and was not reloaded. `mistakes` lists them.',
  },
  issuance_denied: {
    status: 422,
    meaning: 'The name policy, the profile, CAA or the key does not allow this certificate.',
  },
  locked_out: {
    status: 429,
    meaning: 'Too many wrong tokens were sent for this operator. The correct token still works.',
  },
  internal_error: { status: 500, meaning: "An unexpected error occurred. See the node's log." },
  unavailable: {
    status: 503,
    meaning: 'The node is not ready or is overloaded, or a database query or DNS lookup failed.',
  },
  peers_unreachable: {
    status: 503,
    meaning: 'The node cannot tell whether the object exists, because other nodes are unreachable.',
  },
  not_replicated: {
    status: 503,
    meaning:
      'The change is saved on this node, but no peer has confirmed it and `durability` is `strict`.',
  },
} as const;

export type AdminErrorCode = keyof typeof ADMIN_ERRORS;
