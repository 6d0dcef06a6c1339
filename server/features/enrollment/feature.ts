// Enrollment over EST (RFC 7030). It has only a listener, which the composition root adds.

import type { Feature } from '../../feature.ts';

export const enrollmentFeature: Feature = { name: 'enrollment' };
