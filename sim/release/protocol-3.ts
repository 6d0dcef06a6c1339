// Release 0.5, as what it added to 0.4: commit 2d32f56, protocol 3. The sources are
// core/features/acme/records/revoked-serial.ts and core/modules.ts of that commit.

import { field } from '../../core/crdt/kind.ts';
import type { AkamuRelease } from './description.ts';
import { releasedKind } from './description.ts';
import { serial } from './format-2.ts';
import { PROTOCOL_2 } from './protocol-2.ts';

const REVOKED_SERIAL = releasedKind('revoked-serial', {
  fields: { entries: field.set, added: field.max },
  required: ['entries', 'added'],
  isValid: ({ id }) => serial(id),
  isUrgent: true,
});

export const PROTOCOL_3: AkamuRelease = {
  ...PROTOCOL_2,
  commit: '2d32f56',
  protocol: 3,
  kinds: [...PROTOCOL_2.kinds, REVOKED_SERIAL],
  commands: [...PROTOCOL_2.commands, 'import', 'oidc-login'],
  settings: [...PROTOCOL_2.settings, 'issuers'],
};
