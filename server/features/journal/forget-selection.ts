// The options with which `akamu journal forget` selects revocations that it would otherwise keep.
// Invariant: a serial number or a period that matches nothing is an error.

import {
  decideForgetting,
  hasPeriod,
  isInPeriod,
  type LostSelection,
  type Restored,
} from '../../../core/features/journal/forgetting.ts';
import { revokedSerialOf } from '../../../core/features/journal/lost-certificates.ts';
import { matchSerial, serialDigits, serialOf } from '../../../core/lib/serial.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { quote } from '../../../io/printable.ts';
import { listOption, type OptionValues, UsageError } from '../../cli/command.ts';
import { timeOption } from '../../cli/search-results.ts';

const LIST_THEM = { fix: 'list the revocations with', command: 'akamu journal forget --dry-run' };

/** The serial numbers are as the operator typed them. */
export function parseSelection(values: OptionValues): LostSelection {
  const serials = listOption(values, 'serial');
  const isEmpty = values.has('serial') && serials.length === 0;
  const invalid = isEmpty ? '' : serials.find((text) => serialOf(text) === undefined);
  if (invalid !== undefined) {
    throw new UsageError(`--serial must be a hexadecimal serial number, not ${quote(invalid)}`);
  }
  const sinceMs = timeOption(values, 'since');
  const untilMs = timeOption(values, 'until');
  if ((sinceMs ?? -Infinity) >= (untilMs ?? Infinity)) {
    throw new UsageError('--since must be earlier than --until');
  }
  return {
    serials,
    ...(sinceMs !== undefined && { sinceMs }),
    ...(untilMs !== undefined && { untilMs }),
  };
}

/** Returns the selection with full serial numbers. Those that are forgotten anyway match too. */
export function resolveSelection(typed: LostSelection, restored: Restored): LostSelection {
  const { lost, pending } = decideForgetting(SCHEMA, restored, {});
  if (hasPeriod(typed) && !lost.some((each) => isInPeriod(typed, each))) {
    throw new OperatorError({
      problem: 'no revocation that would be kept is in this period',
      ...LIST_THEM,
    });
  }
  const serials = new Set([
    ...lost.map(({ serial }) => serial),
    ...pending.flatMap(({ entry }) => revokedSerialOf(restored.entries.get(entry)!) ?? []),
  ]);
  const known = [...serials].map((serial) => ({ serial }));
  return { ...typed, serials: (typed.serials ?? []).map((text) => fullSerial(text, known)) };
}

function fullSerial(text: string, known: readonly { readonly serial: string }[]): string {
  const [only, other] = matchSerial(text, known);
  if (only === undefined) {
    throw new OperatorError({
      problem: `no revocation to forget matches --serial ${quote(text)}`,
      ...LIST_THEM,
    });
  }
  if (other === undefined) return only.serial;
  throw new OperatorError({
    problem: `more than one serial number starts with ${serialDigits(text)}`,
    fix: 'give more digits',
  });
}
