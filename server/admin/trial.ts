// The query by which somebody asks whether he may do what a path does, before he is asked whether he is
// sure. Invariant: nothing is done then, and a refusal counts as one of the act itself.
// Never here: who may do what (routes.ts).

import { done, type Result } from '../../core/runtime/result.ts';

/** Servers that do not know it look at the role first as well, and then refuse the query with 400. */
export const TRIAL = 'trial=true';
export const ALLOWED: Result = done({ allowed: true });
