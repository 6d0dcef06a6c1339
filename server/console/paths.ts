// The console's base path. The session cookie is limited to /admin, since other applications may be
// served under the same host name.

export const UI = '/admin/ui';
