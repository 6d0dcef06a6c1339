// The dry-run query, with which a client checks its permission before prompting for confirmation.
// Invariant: the handler does not run, and a denial counts as a denial of the real request. Never
// here: permissions (route.ts).

import { done, type Result } from '../../core/runtime/result.ts';

export const DRY_RUN = 'trial=true';
export const ALLOWED: Result = done({ allowed: true });
