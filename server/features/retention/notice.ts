// The console's notice about retention. It appears only when an operator has something to do.

import { type Html, html } from '../../console/html.ts';
import type { Retention } from './schemas.ts';
import { waitingText } from './waiting.ts';

export function retentionNotice({ waitsFor, isSuggested }: Retention): Html | undefined {
  if (waitsFor !== null) {
    return html`<p class="notice advice"><b>Expired certificates are not being pruned on schedule.</b>
<span class="detail">Pruning is ${waitingText(waitsFor)}</span></p>`;
  }
  if (!isSuggested) return undefined;
  return html`<p class="notice advice"><b>Expired certificates are piling up in the database.</b>
<span class="detail">Set <code>certificate_retention_days</code> to delete them. For a preview, run <code>akamu cert prune --dry-run</code>.</span></p>`;
}
