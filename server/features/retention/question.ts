// The question about retention that `akamu init` asks.

import { parseDays } from '../../../core/lib/time.ts';
import { SUGGESTED_RETENTION_DAYS } from '../../config/starter.ts';
import type { Question } from '../cluster/cli/questions.ts';
import { DAYS_HINT, RETENTION_DAYS } from './limits.ts';

const FOREVER = 'forever';

export const RETENTION_QUESTION: Question<number | undefined> = {
  text:
    'For how many days should certificates be kept after they expire? Each takes\n' +
    `about 2.6 kB on every node. With short-lived certificates, try ${SUGGESTED_RETENTION_DAYS}.`,
  proposal: FOREVER,
  read: (answer) => {
    const value = parseDays(answer, RETENTION_DAYS);
    if (value !== undefined || answer.toLowerCase() === FOREVER) return { value };
    return { message: 'that is not a valid retention', fix: `enter ${DAYS_HINT}, or ${FOREVER}` };
  },
};
