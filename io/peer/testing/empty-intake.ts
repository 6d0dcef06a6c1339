// Checks from the outside that an intake counts no request and no byte.

import * as assert from 'uvu/assert';
import type { Intake, IntakeLimits } from '../intake.ts';

/** Each address must get exactly its limits. Any two of them must be able to reach the total. */
export function assertEmpty(
  intake: Intake,
  { bytes, bytesOfOne, requestsOfOne }: IntakeLimits,
  addresses: readonly string[],
): void {
  for (const address of addresses) {
    const tickets = Array.from({ length: requestsOfOne }, () => intake.admit(address));
    assert.not(tickets.includes(undefined), 'an address must have all its requests');
    assert.is(intake.admit(address), undefined, 'an address must have no further request');
    const other = intake.admit(addresses.find((each) => each !== address))!;
    for (const [ticket, free] of [
      [tickets[0]!, bytesOfOne],
      [other, bytes - bytesOfOne],
    ] as const) {
      assert.ok(ticket.reserve(free), 'all bytes must be free');
      assert.not(ticket.reserve(1), 'no further byte may be free');
      assert.ok(ticket.reserve(-1));
    }
    for (const ticket of [...tickets, other]) ticket!.release();
  }
}
