// Tells the certificates that an operator imported from those that this cluster issued.

import { registerObject } from '../../crdt/fields.ts';
import type { Draft } from '../../crdt/record.ts';

/** Takes the place of the account and the order in an imported certificate. */
export const IMPORTED = 'imported';
/** Takes the place of the order in a certificate that Akamu issued and imported from an archive. */
export const ARCHIVED = 'archived';

export function isImported({ fields }: Pick<Draft, 'fields'>): boolean {
  return registerObject(fields['made'])['account'] === IMPORTED;
}
