// The codes with which a command can fail, and the HTTP status of each. server/api/errors.ts explains them.
// Invariant: programs rely on these, so a released code keeps its spelling and its status.

export const ERROR_STATUS = {
  invalid_request: 400,
  unauthenticated: 401,
  invalid_credentials: 401,
  session_expired: 401,
  permission_denied: 403,
  credentials_required: 403,
  https_required: 403,
  cross_site_request: 403,
  not_found: 404,
  unknown_route: 404,
  method_not_allowed: 405,
  already_exists: 409,
  not_enabled: 409,
  rotation_pending: 409,
  conflict: 409,
  too_large: 413,
  unsupported_media_type: 415,
  invalid_config: 422,
  issuance_denied: 422,
  locked_out: 429,
  internal_error: 500,
  unavailable: 503,
  peers_unreachable: 503,
  not_replicated: 503,
} as const;

export type AdminErrorCode = keyof typeof ERROR_STATUS;
