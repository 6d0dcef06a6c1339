// Validates the name filters of a search.
// Invariant: a blank is an error, because it would match every name that has a space.

import { isBlank } from '../../../../io/printable.ts';
import { badField } from '../../../api/shape.ts';
import { withoutType } from '../queries/names.ts';

const FILTERS = ['name', 'exactName'] as const;

type NameFilters = { readonly [filter in (typeof FILTERS)[number]]?: string | undefined };

export function isBlankName(text: string | undefined): boolean {
  return text !== undefined && isBlank(withoutType(text));
}

export function refuseBlankNames(query: NameFilters): void {
  const blank = FILTERS.find((filter) => isBlankName(query[filter]));
  if (blank) throw badField(blank, 'is blank', 'send a name, or leave the parameter out');
}
