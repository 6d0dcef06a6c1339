// What `akamu revoke` says about the holder's other certificates, and whether it can come back.
// Invariant: a failure here never fails the command, because the revocation is already stored.

import { withContext } from '../../../../core/lib/explanation.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import { formatMinute } from '../../../../io/printable.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import type { Context } from '../../../cli/command.ts';
import { warn } from '../../../cli/server-command.ts';
import { accessLines } from '../../certificates/enrollment-text.ts';
import { exactNameOption } from '../../certificates/queries/names.ts';
import type { SameHolder } from '../../certificates/queries/same-holder.ts';

export async function fetchSameHolder(
  server: AdminServer,
  serial: string,
  context: Context,
): Promise<SameHolder | undefined> {
  try {
    const found = await callRoute(
      server,
      'GET /admin/certs/{serial}/same-holder',
      { serial },
      'items',
    );
    // The revocation's own response has that member.
    const { sameKey: _, ...sameHolder } = found;
    return sameHolder;
  } catch (error) {
    if (!(error instanceof AdminFailure)) throw error;
    warn(context, withContext("cannot list the holder's other certificates", error));
    return undefined;
  }
}

export function sameHolderText(others: SameHolder): string {
  return [...listedLines(others), ...sharedNameLines(others), ...accessLines(others)].join('\n');
}

/** The commands have no reason, because these certificates may have other keys. */
function listedLines({ items, isCapped }: SameHolder): readonly string[] {
  if (items.length === 0) return [];
  const count = `${isCapped ? 'over ' : ''}${pluralize(items.length, 'other valid certificate')}`;
  return [
    `Its holder still has ${count}:`,
    ...items.map(({ serial, isNewer, notAfterMs }) => {
      return `  ${serial}  ${isNewer ? 'newer' : 'older'}, expires ${formatMinute(notAfterMs)} UTC`;
    }),
    `If the holder should lose access, revoke ${items.length === 1 ? 'it' : 'them'} too:`,
    ...items.map(({ serial }) => `  akamu revoke ${serial}`),
  ];
}

function sharedNameLines({ sharedName }: SameHolder): readonly string[] {
  if (sharedName === undefined) return [];
  return [
    'Another valid certificate has the same name. Check who holds it:',
    `  akamu cert list ${exactNameOption(sharedName)} --state valid`,
  ];
}
