// Release 0.8, as what it added to 0.7: commit d074994, protocol 5. The sources are the kinds and
// commands that core/modules.ts of that commit lists.

import { id, object, optional } from '../../core/crdt/shape.ts';
import { type AkamuRelease, extended, type FieldChanges, withFields } from './description.ts';
import { RELEASE_0_7 } from './release-0-7.ts';

const CHANGED_FIELDS: FieldChanges = {
  authorization: {
    made: extended(RELEASE_0_7, 'authorization', 'made', object({ partner: optional(id) })),
  },
};

export const PROTOCOL_5: AkamuRelease = {
  ...RELEASE_0_7,
  commit: 'd074994',
  protocol: 5,
  kinds: withFields(RELEASE_0_7, CHANGED_FIELDS),
  behaviours: [
    ...RELEASE_0_7.behaviours!,
    'listen-only-when-ready',
    // Some earlier releases have these too, but run without them, so that seeds keep their traces.
    'eab-listings',
    'host-moves',
    'presence',
  ],
};
